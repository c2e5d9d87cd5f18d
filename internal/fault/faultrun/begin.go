package faultrun

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/loadgen"
	"raftrig/record"
)

// newMade starts the record of a step.
func newMade(step fault.Step) *made {
	return &made{step: step, Fault: record.Fault{Line: step.Text, StoredKind: string(step.Fault.Kind)}}
}

// notInjected records why a step did not begin.
func (m *made) notInjected(why string) {
	m.StoredStatus, m.Err = record.FaultNotInjected, "not made: "+why
}

// inject begins a step that is a fault or a request.
func (r *Run) inject(m *made) {
	step, kind := m.step, m.step.Fault.Kind
	if r.Durable && (kind != fault.PowerOff || r.synced) {
		m.floor = r.highest
	}
	known, corrupted, n := r.outlook(), r.corrupted, 0
	// A fault in force can keep a transfer from ever completing.
	impatient := r.hurried() || r.active() > 0
	for _, x := range r.made {
		if x != m && x.step.Fault.Kind == kind && x.Err == "" {
			n++
		}
	}
	r.beside(func() func() {
		// These end no process, and Before can take seconds on a busy host.
		if !slices.Contains([]fault.Kind{fault.Cut, fault.Lose, fault.Delay, fault.Pause}, kind) && !kind.IsRequest() {
			r.before()
		}
		r.news <- r.readExits(m)
		ctx, cancel := context.WithTimeout(context.Background(), r.making())
		defer cancel()
		asked := r.now()
		f, leader, err := r.resolve(step, known)
		if kind == fault.Return {
			f.Nodes, err = known.returning()
		}
		f.For = timedByHost(step)
		from := r.now()
		noTarget := err != nil && (leader.Node > 0 || mayLackLeader(step))
		missed := err == nil && leader.Node > 0 && !f.Hits(leader.Node, r.Roster.Voters())
		r.news <- func() {
			r.synced = r.synced || leader.Durable == record.Synced
			r.lastLeader = cmp.Or(leader.Node, r.lastLeader)
			m.aim(f, leader, from, impatient)
			m.LeaderNotHit, m.elects = missed && step.ByPosition(), m.elects && !missed
			r.aimAtGroups(m, f)
			m.prompt = min(max(leaderTimeout, 2*(from-asked)), r.within(calmTimeout))
			r.stir()
		}
		var undo func(context.Context) error
		var damage []string
		switch {
		case err != nil:
		case kind.IsRequest():
			err = r.send(f, leader.Node, impatient)
		case kind == fault.PowerOff:
			undo, err = r.powerOff(ctx, f, n, leader.Node)
		case kind == fault.Corrupt:
			undo, damage, err = r.corrupt(ctx, f, n, corrupted)
		default:
			undo, err = r.Maker.Begin(ctx, f)
		}
		to := r.now()
		return func() {
			// The default script's figures are those of completed transfers.
			if m.Damage = damage; errors.As(err, new(abandoned)) && !r.Script.IsDefault() {
				m.Abandoned, m.leader, m.elects = err.Error(), false, false
			} else if err != nil && !r.interrupted(m) {
				m.notInjected(err.Error())
				m.Skipped = (noTarget || errors.Is(err, errors.ErrUnsupported) || mayFail(step)) && r.Script.IsDefault()
			}
			r.begun(m, undo, to)
		}
	})
}

// aim notes what a step hits, as it begins.
func (m *made) aim(f fault.Fault, leader loadgen.NodeStatus, at time.Duration, impatient bool) {
	m.Nodes, m.others, m.term, m.led = f.Nodes, f.Others, leader.Term, leader.Node
	m.BegunAtS[0] = at.Seconds()
	m.leader = f.Kind == fault.Transfer || leader.Node > 0 && slices.Contains(slices.Concat(f.Nodes, f.Others), leader.Node)
	m.elects = m.leader && deposes(f)
	if f.Kind == fault.Transfer && impatient {
		m.yields = at + transferWait
	} else if f.Kind != fault.Transfer && f.Kind.IsRequest() {
		m.yields = at
	}
}

// deposes reports whether a fault that hits a leader should cause an election.
func deposes(f fault.Fault) bool {
	gone := f.Kind.Kills() || slices.Contains([]fault.Kind{fault.Transfer, fault.Pause, fault.Cut, fault.StallDisk, fault.FillDisk}, f.Kind)
	return gone && !slices.Equal(f.Others, []int{0})
}

// begun notes that a step is in force, or over if it has no undo.
func (r *Run) begun(m *made, undo func(context.Context) error, at time.Duration) {
	m.BegunAtS[1] = at.Seconds()
	if r.Probe != nil {
		r.Probe.Ask(m.groups.led)
	}
	switch m.undo = undo; {
	case r.stopped:
		m.ends = 0
	case m.step.Held:
		m.ends = never
	case m.step.UntilServed:
		m.ends = at + r.limit()
	default:
		m.ends = at + m.step.For
	}
	if undo == nil || m.step.Held {
		m.since = at
	}
	if m.step.Fault.Kind == fault.PowerOff && undo != nil && !r.synced {
		r.excuse(r.Roster.Members()) // one that has forgotten its vote can also break the others
	}
	r.stir()
}

// mayFail reports whether a step of the default script is a transfer from a leader whose
// packets are delayed, which a product may give up.
func mayFail(step fault.Step) bool {
	return step.Begins == fault.After && step.Fault.Kind == fault.Transfer
}
