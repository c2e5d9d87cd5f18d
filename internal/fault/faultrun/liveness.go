package faultrun

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// minIdle is the share of idle CPU time below which a host counts as busy.
const minIdle = 0.1

// CheckLiveness stores the liveness properties in the Proof of the record, which must have its
// Hosts. Call it after Check.
func (r *Run) CheckLiveness(run *record.Run, res *loadgen.Result) {
	<-r.ended
	custom := run.Cluster.Setting(record.Profile) == record.Custom
	switch {
	case run.Rig.Interrupted || run.Rig.Fault != "":
		liveness.Skip(&run.Proof, "the run ended early")
	case run.Cluster.Foreign:
		liveness.Skip(&run.Proof, "an existing cluster may have faults of its own")
	case r.last() != nil || len(r.exits) > 0:
		liveness.Check(r.evidence(run, res), &run.Proof)
		if custom && run.Cluster.Setting(liveness.PreVote) != "true" {
			run.Proof.KeepsLeader = record.Property{Result: record.NotChecked, Text: "the servers' own configuration may turn off pre-vote"}
		}
	}
}

// note keeps the result of a poll for the liveness check.
func (s *service) note(asked, answered time.Duration, n loadgen.NodeStatus) {
	if s.revived && s.revivedAt == 0 {
		s.revivedAt, s.hung = asked, s.hangs
	}
	timeout, ok := errors.AsType[net.Error](n.Err)
	s.hangs = ok && timeout.Timeout()
	if setting := n.Settings[record.ElectionTimeout]; setting != "" && s.electionTimeout == 0 {
		s.electionTimeout = liveness.ElectionTimeout(setting)
	}
	// Not every client library wraps the errno.
	s.refusing = n.Err != nil && strings.Contains(n.Err.Error(), syscall.ECONNREFUSED.Error())
	state := liveness.State{Responds: n.Err == nil, Empty: errors.Is(n.Err, liveness.ErrVanished), Leads: n.Leads, Term: n.Term, Voters: liveness.SetOf(n.Voters)}
	s.polls.Add(liveness.Poll{Span: liveness.Span{From: asked, To: answered}, State: state, Applied: cluster.Progress(n)})
	if n.Groups != nil {
		s.groups.note(s.polls, n)
	}
}

// timing returns the part of the evidence that determines the check's time limits.
func (r *Run) timing() *liveness.Evidence {
	e := &liveness.Evidence{Timeout: r.Phase, Transfer: r.Delays.transfer(r.StateBytes), Margin: r.margin(), Polls: map[int]liveness.Polls{}, CPU: r.cpu(), Voters: r.Roster.Members()}
	if r.synced {
		e.Durable = record.Synced
	}
	for i, s := range r.service {
		e.Polls[i+1], e.Timeout = s.polls, max(e.Timeout, s.electionTimeout)
		if s.refusing {
			e.Refusing |= liveness.SetOf([]int{i + 1})
		}
	}
	for _, m := range r.made {
		if s, ok := r.asStep(m); ok {
			e.Steps = append(e.Steps, s)
		}
	}
	return e
}

func (r *Run) cpu() liveness.CPU {
	if r.CPU == nil {
		return nil
	}
	return r.CPU()
}

// starved returns how much time the nodes have lost to other processes since a time.
func (r *Run) starved(nodes []int, since time.Duration) time.Duration {
	return r.cpu().Starved(nodes, liveness.Span{From: since, To: r.now()})
}

func (r *Run) evidence(run *record.Run, res *loadgen.Result) *liveness.Evidence {
	e := r.timing()
	e.Durable, e.Voters = run.Cluster.Durable, run.Cluster.Voters()
	e.End, e.Exits = seconds(run.Knobs.WarmupS+run.MeasuredS), r.exits
	e.Throttled = slices.ContainsFunc(run.Hosts, func(h record.HostShare) bool { return h.Throttled >= minIdle })
	e.SlowIO = run.Conditions != nil || e.Durable == record.Synced && !run.Cluster.SyncsInMemory
	e.BusyHost = len(run.Hosts) == 0 || slices.ContainsFunc(run.Hosts, func(h record.HostShare) bool { return h.Idle-h.Throttled < minIdle })
	for _, n := range run.Cluster.All() {
		if n.Behind != "" {
			e.Behind = append(e.Behind, n.Behind)
		}
	}
	if s := loadgen.CapabilitiesOf(r.System).PreVote; s != nil {
		e.NoPreVote = !*s
	}
	for _, n := range run.Cluster.Nodes {
		e.NoPreVote = e.NoPreVote || n.Settings[liveness.PreVote] == "false"
		e.Timeout = max(e.Timeout, liveness.ElectionTimeout(n.Settings[record.ElectionTimeout]))
		if n.Err != "" { // down before the run
			always := liveness.Span{To: liveness.Forever}
			e.Steps = slices.Insert(e.Steps, 0, liveness.Step{Fault: fault.Fault{Kind: fault.Pause, Nodes: []int{n.ID}}, Span: always, Certain: always})
		}
	}
	reports := func(s service) bool { return s.electionTimeout > 0 }
	e.AssumedTimeout = liveness.ElectionTimeout(run.Cluster.Setting(record.ElectionTimeout)) == 0 && !slices.ContainsFunc(r.service, reports)
	e.Unmodified = loadgen.CapabilitiesOf(r.System).Safety.Inspector == nil
	e.Writes = func(yield func(liveness.Write) bool) {
		for _, x := range res.Endings {
			if x.Kind() == loadgen.Write && !yield(liveness.Write{Span: liveness.Span{From: x.Due(), To: x.At()}, Acknowledged: x.OK()}) {
				return
			}
		}
	}
	if r.Probe != nil {
		e.Groups = r.groupEvidence(run.Knobs.Groups)
	}
	for _, a := range res.Aways {
		e.Stalls = append(e.Stalls, liveness.Span{From: a.From, To: a.To})
	}
	for _, m := range r.made {
		for _, id := range m.Restarted {
			text := fmt.Sprintf("node %d did not respond after %q until it was restarted", id, m.Name())
			if r.service[id-1].hung {
				text = fmt.Sprintf("node %d hung after %q: it neither answered nor refused connections until it was restarted", id, m.Name())
			}
			e.Absences = append(e.Absences, liveness.Absence{Node: id, At: r.service[id-1].revivedAt, Text: text, Hung: r.service[id-1].hung})
		}
		for _, n := range m.Unrecovered {
			e.Absences = append(e.Absences, liveness.Absence{Node: n.Node, At: r.lastPoll(), Text: n.Describe(m.Fault), Log: n.Log})
		}
	}
	return e
}

// lastPoll returns when the last poll ended.
func (r *Run) lastPoll() (at time.Duration) {
	for _, s := range r.service {
		if len(s.polls) > 0 {
			at = max(at, s.polls[len(s.polls)-1].To)
		}
	}
	return at
}

// asStep describes a step, unless it cannot have had an effect. One that failed may have had some.
func (r *Run) asStep(m *made) (s liveness.Step, ok bool) {
	s = liveness.Step{Fault: m.step.Fault, Line: m.Line, Span: liveness.Span{From: seconds(m.BegunAtS[0]), To: seconds(m.BegunAtS[1])}}
	s.Nodes, s.Others = m.Nodes, m.others
	switch c := m.Membership; {
	case s.Kind == fault.Spike:
		s.From, s.To = r.opens+m.step.At, r.opens+m.step.At+m.step.For
	case !m.isFault() || m.Err != "" && len(m.Nodes) == 0:
		return s, false
	case c != nil && c.Failure == "":
		s.Added, s.Removed = c.Added, c.Removed
	case s.Kind.IsRequest():
	case m.UndoneAtS == nil:
		s.To = liveness.Forever
	default:
		s.Certain, s.To = liveness.Span{From: s.To, To: seconds(m.UndoneAtS[0])}, seconds(m.UndoneAtS[1])
		if m.Err != "" && !s.Kind.Kills() { // it was not undone, whereas a node that does not start is to blame
			s.To = liveness.Forever
		}
	}
	return s, true
}
