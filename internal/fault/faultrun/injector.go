package faultrun

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/groupprobe"
	"raftrig/loadgen"
	"raftrig/record"
)

// transferWait is how long later steps wait for a transfer that gives up early. They never wait for maintenance.
const transferWait = time.Second

// injector injects and undoes the steps that are faults or requests to the product.
type injector struct {
	// Workers may use these.
	loop        *eventLoop
	hosts       *hosts
	requests    *requester
	targets     *targetFinder
	destructive *destructiveFaults
	limits      *limits
	roster      *Roster

	timeline         *timeline
	view             *clusterView
	loss             *dataLoss
	exits            *exitLog
	snapshots        *snapshotLog
	supervisor       *supervisor
	probe            *groupprobe.Probe // nil with one Raft group
	disturb          func()            // poller.disturb
	durable, untimed bool
}

// injection is what a worker needs to know to inject one step.
type injection struct {
	step      fault.Step
	situation situation
	ordinal   int   // how many steps of its kind were injected before
	corrupted []int // by those of kind corrupt
	// giveUpEarly is for a transfer that is not measured, or that a fault may keep from ever completing.
	giveUpEarly bool
}

// target is whom a step hits.
type target struct {
	fault        fault.Fault
	leader       loadgen.NodeStatus // the zero value if none answered
	missesLeader bool               // there is a leader, and the fault does not hit it
	foundAt      time.Duration
	searchTook   time.Duration
}

// outcome is the result of an attempt to inject a step.
type outcome struct {
	undo   undoFunc // nil if there is nothing to undo
	damage []string
	err    error
	// noTarget means that the cluster has no node in the step's role, through no fault of its own.
	noTarget bool
	at       time.Duration
}

// begin starts to inject a step.
func (in *injector) begin(e *execution) {
	// A power failure may destroy whatever was not synced.
	if in.durable && (e.kind() != fault.PowerOff || in.view.synced) {
		e.appliedBefore = in.view.leaderApplied
	}
	job := injection{
		step: e.step, situation: situationOf(in.timeline, in.view.lastLeader), corrupted: in.loss.corrupted,
		giveUpEarly: in.timeline.isExploratory() || in.timeline.faultInEffect(),
	}
	for _, earlier := range in.timeline.executions {
		if earlier != e && earlier.kind() == e.kind() && earlier.Err == "" {
			job.ordinal++
		}
	}
	in.loop.spawn(func() func() {
		if mayEndProcess(job.step.Fault.Kind) { // otherwise it is not worth the seconds that it takes on a busy host
			in.hosts.prepareFault()
		}
		in.loop.post(in.exits.fetch(e))
		result := in.inject(job, func(t target) { in.noteTarget(e, t, job.giveUpEarly) })
		return func() { in.noteOutcome(e, result) }
	})
}

func mayEndProcess(kind fault.Kind) bool {
	return !kind.IsRequest() && !slices.Contains([]fault.Kind{fault.Cut, fault.Lose, fault.Delay, fault.Pause}, kind)
}

// inject runs on a worker. It has the loop call found before the fault takes effect, so that the
// election is timed from the start.
func (in *injector) inject(job injection, found func(target)) (result outcome) {
	ctx, cancel := in.limits.operationContext()
	defer cancel()
	began := in.loop.now()
	f, leader, err := in.targets.find(job.step, job.situation)
	t := target{fault: f, leader: leader, foundAt: in.loop.now()}
	t.searchTook = t.foundAt - began
	t.missesLeader = err == nil && leader.Node > 0 && !f.Hits(leader.Node, in.roster.Voters())
	in.loop.post(func() { found(t) })

	switch kind := job.step.Fault.Kind; {
	case err != nil:
		result.err, result.noTarget = err, leader.Node > 0 || mayLackLeader(job.step)
	case kind.IsRequest():
		result.err = in.requests.send(f, leader.Node, job.giveUpEarly)
	case kind == fault.PowerOff:
		result.undo, result.err = in.destructive.powerOff(ctx, f, job.ordinal, leader.Node)
	case kind == fault.Corrupt:
		announce := func() { in.loop.post(func() { in.loss.noteCorrupted(f.Nodes) }) }
		result.undo, result.damage, result.err = in.destructive.corrupt(ctx, f, job.ordinal, job.corrupted, announce)
	default:
		result.undo, result.err = in.hosts.maker.Begin(ctx, f)
	}
	result.at = in.loop.now()
	return result
}

// noteTarget records what a step is about to hit.
func (in *injector) noteTarget(e *execution, t target, giveUpEarly bool) {
	f, leader := t.fault, t.leader
	in.view.synced = in.view.synced || leader.Durable == record.Synced
	in.view.lastLeader = cmp.Or(leader.Node, in.view.lastLeader)

	e.Nodes, e.others = f.Nodes, f.Others
	e.BegunAtS[0] = t.foundAt.Seconds()
	e.LeaderNotHit = t.missesLeader && e.step.ByPosition()
	hitsLeader := f.Kind == fault.Transfer || leader.Node > 0 && slices.Contains(slices.Concat(f.Nodes, f.Others), leader.Node)
	e.election = election{
		hitsLeader: hitsLeader, expected: hitsLeader && deposes(f) && !t.missesLeader, leader: leader.Node, term: leader.Term,
		pollTimeout: min(max(electionPollTimeout, 2*t.searchTook), in.limits.extend(pollTimeout)),
	}
	if in.probe != nil {
		in.noteGroupTargets(e, f)
	}
	if f.Kind == fault.Transfer && giveUpEarly {
		e.detachAt = t.foundAt + transferWait
	} else if f.Kind != fault.Transfer && f.Kind.IsRequest() {
		e.detachAt = t.foundAt
	}
	in.disturb()
}

// noteGroupTargets corrects noteTarget for several Raft groups, where a fault on any node may cause elections.
func (in *injector) noteGroupTargets(e *execution, f fault.Fault) {
	leaders := in.view.groups.leaders
	e.groups.before, e.groups.after = leaders, leaders
	for group, l := range leaders {
		if slices.Contains(f.Nodes, l.Leader) {
			e.groups.led = append(e.groups.led, group)
		}
	}
	e.election.hitsLeader = e.groups.led != nil
	e.election.expected = e.election.hitsLeader && deposes(f)
	e.LeaderNotHit = e.LeaderNotHit && !slices.ContainsFunc(leaders, func(l cluster.Reign) bool { return f.Hits(l.Leader, in.roster.Voters()) })
	if e.appliedBefore > 0 {
		e.groups.appliedBefore = in.view.groups.applied
	}
}

// noteOutcome records that a step is in effect, or that it is over if there is nothing to undo.
func (in *injector) noteOutcome(e *execution, result outcome) {
	e.BegunAtS[1], e.Damage, e.undo = result.at.Seconds(), result.damage, result.undo
	if result.err != nil {
		in.noteFailure(e, result)
	}
	if in.probe != nil {
		in.probe.Ask(e.groups.led)
	}
	switch {
	case in.timeline.stopped:
		e.undoAt = 0
	case e.step.Held:
		e.undoAt = never
	case e.step.UntilServed:
		e.undoAt = result.at + in.limits.recovery()
	default:
		e.undoAt = result.at + e.step.For
	}
	if !e.inEffect() || e.step.Held {
		e.overAt = result.at
	}
	if e.kind() == fault.PowerOff && e.inEffect() && !in.view.synced {
		in.loss.noteDamaged(in.roster.Members()) // a node that has forgotten its vote can also break the others
	}
	in.disturb()
}

func (in *injector) noteFailure(e *execution, result outcome) {
	err, isDefault := result.err, in.timeline.script.IsDefault()
	switch {
	case errors.As(err, new(abandoned)) && !isDefault: // the default script's figures are those of completed transfers
		e.Abandoned = err.Error()
		e.election.hitsLeader, e.election.expected = false, false
	case in.killedDuringMaintenance(e): // the request fails then, although the step was injected
	default:
		e.notInjected(err.Error())
		// The default script is the same for all products and clusters, so some of its steps do not apply.
		e.Skipped = isDefault && (result.noTarget || errors.Is(err, errors.ErrUnsupported) || mayBeGivenUp(e.step))
	}
}

// killedDuringMaintenance reports whether a later step has killed a node that e was maintaining.
func (in *injector) killedDuringMaintenance(e *execution) bool {
	later := in.timeline.executions[slices.Index(in.timeline.executions, e)+1:]
	return supports(in.requests.can.Storage, e.kind()) && slices.ContainsFunc(later, func(kill *execution) bool {
		sharesNode := slices.ContainsFunc(kill.Nodes, func(id int) bool { return slices.Contains(e.Nodes, id) })
		hits := e.kind() == fault.Compact || e.kind() == fault.Defragment && sharesNode
		return hits && kill.kind().Kills() && kill.Err == "" && kill.Nodes != nil
	})
}

// mayLackLeader reports whether a step of the default script follows a partition that is
// still in effect, in which a correct leader may have stepped down.
func mayLackLeader(step fault.Step) bool {
	return step.Begins == fault.After && step.Fault.Kind == fault.Pause
}

// mayBeGivenUp reports whether a step of the default script is a transfer from a leader whose
// packets are delayed, which a product may give up.
func mayBeGivenUp(step fault.Step) bool {
	return step.Begins == fault.After && step.Fault.Kind == fault.Transfer
}

// undo starts to end a step that is in effect.
func (in *injector) undo(e *execution) {
	undo, startsNodes := e.undo, e.kind().Kills()
	e.undo = nil
	if startsNodes {
		for _, id := range e.Nodes {
			in.snapshots.noteStart(id)
		}
	}
	// Forming the cluster again is normally part of the undoing. But it waits for the nodes that other
	// faults hold, and must not delay the steps that end those. On a broken cluster it waits in vain,
	// which an untimed run does not count as part of the fault.
	formsAtOnce := !in.timeline.faultInEffect() && in.loss.damaged == nil && !in.untimed
	in.loop.spawn(func() func() {
		ctx, cancel := in.limits.operationContext()
		defer cancel()
		from := in.loop.now()
		err := undo(ctx)
		storeExits := in.exits.fetch(nil)
		needsForming := err == nil && startsNodes
		if needsForming && formsAtOnce {
			in.hosts.form(ctx)
		}
		to := in.loop.now()
		return func() {
			storeExits()
			if needsForming && !formsAtOnce {
				in.supervisor.form()
			}
			e.noteUndone(from, to, err)
			in.disturb()
		}
	})
}

// noteUndone records the undoing of a step, which lasted from one time to another.
func (e *execution) noteUndone(from, to time.Duration, err error) {
	e.UndoneAtS, e.overAt = &[2]float64{from.Seconds(), to.Seconds()}, to
	if length := timedByHost(e.step); length > 0 {
		e.UndoneAtS[0] = min(e.UndoneAtS[0], e.BegunAtS[0]+length.Seconds())
	}
	e.unmet = errors.Is(err, fault.ErrUnmet)
	if err != nil && !e.unmet && e.Err == "" {
		e.StoredStatus, e.Err = record.FaultNotUndone, err.Error()
	}
}
