package faultrun

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/groupprobe"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// minIdle is the share of idle CPU time below which a host counts as busy.
const minIdle = 0.1

// cpuUsage is Options.CPU, and may be nil. It is safe for concurrent use.
type cpuUsage func() liveness.CPU

func (c cpuUsage) read() liveness.CPU {
	if c == nil {
		return nil
	}
	return c()
}

// starved returns how much time the nodes have lost to other processes between two times.
func (c cpuUsage) starved(nodes []int, from, to time.Duration) time.Duration {
	return c.read().Starved(nodes, liveness.Span{From: from, To: to})
}

// evidenceSource translates what the run knows into the input of the liveness check. It changes nothing.
type evidenceSource struct {
	timeline *timeline
	limits   *limits
	roster   *Roster
	view     *clusterView
	exits    *exitLog
	cpu      cpuUsage
	probe    *groupprobe.Probe // nil with one Raft group

	noPreVote, unmodified bool // according to the product's capabilities
}

// timing returns the part of the evidence that determines the check's time limits. It is available
// during the script.
func (s *evidenceSource) timing() *liveness.Evidence {
	e := &liveness.Evidence{
		Timeout: s.limits.electionTimeout, Transfer: s.limits.declared.transfer(s.limits.stateBytes), Margin: s.limits.margin(),
		Polls: map[int]liveness.Polls{}, CPU: s.cpu.read(), Voters: s.roster.Members(),
	}
	if s.view.synced {
		e.Durable = record.Synced
	}
	for i, node := range s.view.nodes {
		e.Polls[i+1] = node.polls
		e.Timeout = max(e.Timeout, node.electionTimeout)
		if node.refusing {
			e.Refusing |= liveness.SetOf([]int{i + 1})
		}
	}
	for _, execution := range s.timeline.executions {
		if step, ok := execution.asEvidence(s.timeline.windowStart); ok {
			e.Steps = append(e.Steps, step)
		}
	}
	return e
}

// complete returns all the evidence, once the load has ended.
func (s *evidenceSource) complete(run *record.Run, res *loadgen.Result) *liveness.Evidence {
	e := s.timing()
	e.NoPreVote, e.Unmodified = s.noPreVote, s.unmodified
	e.Exits, e.Absences = s.exits.records, s.absences()
	reportsTimeout := slices.ContainsFunc(s.view.nodes, func(node nodeHistory) bool { return node.electionTimeout > 0 })
	e.AssumedTimeout = liveness.ElectionTimeout(run.Cluster.Setting(record.ElectionTimeout)) == 0 && !reportsTimeout
	if s.probe != nil {
		e.Groups = s.groups(run.Knobs.Groups)
	}
	addRecord(e, run)
	addLoad(e, res)
	return e
}

// addRecord adds what the run's record says of the cluster and its hosts.
func addRecord(e *liveness.Evidence, run *record.Run) {
	e.Durable, e.Voters = run.Cluster.Durable, run.Cluster.Voters()
	e.End = seconds(run.Knobs.WarmupS + run.MeasuredS)
	e.Throttled = slices.ContainsFunc(run.Hosts, func(h record.HostShare) bool { return h.Throttled >= minIdle })
	e.SlowIO = run.Conditions != nil || e.Durable == record.Synced && !run.Cluster.SyncsInMemory
	e.BusyHost = len(run.Hosts) == 0 || slices.ContainsFunc(run.Hosts, func(h record.HostShare) bool { return h.Idle-h.Throttled < minIdle })
	for _, n := range run.Cluster.All() {
		if n.Behind != "" {
			e.Behind = append(e.Behind, n.Behind)
		}
	}
	for _, n := range run.Cluster.Nodes {
		e.NoPreVote = e.NoPreVote || n.Settings[liveness.PreVote] == "false"
		e.Timeout = max(e.Timeout, liveness.ElectionTimeout(n.Settings[record.ElectionTimeout]))
		if n.Err != "" { // it was down before the run, which the check treats as a pause without an end
			always := liveness.Span{To: liveness.Forever}
			e.Steps = slices.Insert(e.Steps, 0, liveness.Step{Fault: fault.Fault{Kind: fault.Pause, Nodes: []int{n.ID}}, Span: always, Certain: always})
		}
	}
}

// addLoad adds the load's writes, and the stalls of its client.
func addLoad(e *liveness.Evidence, res *loadgen.Result) {
	e.Writes = func(yield func(liveness.Write) bool) {
		for _, request := range res.Endings {
			write := liveness.Write{Span: liveness.Span{From: request.Due(), To: request.At()}, Acknowledged: request.OK()}
			if request.Kind() == loadgen.Write && !yield(write) {
				return
			}
		}
	}
	for _, stall := range res.Aways {
		e.Stalls = append(e.Stalls, liveness.Span{From: stall.From, To: stall.To})
	}
}

// absences lists the nodes that had to be restarted, or did not recover.
func (s *evidenceSource) absences() (all []liveness.Absence) {
	for _, e := range s.timeline.executions {
		for _, id := range e.Restarted {
			node := s.view.node(id)
			text := fmt.Sprintf("node %d did not respond after %q until it was restarted", id, e.Name())
			if node.hungBeforeRestart {
				text = fmt.Sprintf("node %d hung after %q: it neither answered nor refused connections until it was restarted", id, e.Name())
			}
			all = append(all, liveness.Absence{Node: id, At: node.firstRestartAt, Text: text, Hung: node.hungBeforeRestart})
		}
		for _, failure := range e.Unrecovered {
			all = append(all, liveness.Absence{Node: failure.Node, At: s.view.lastAnswerAt(), Text: failure.Describe(e.Fault), Log: failure.Log})
		}
	}
	return all
}

// groups yields the evidence for each of so many Raft groups.
func (s *evidenceSource) groups(count int) iter.Seq2[int, liveness.Group] {
	return func(yield func(int, liveness.Group) bool) {
		for group := range count {
			g := liveness.Group{Polls: map[int]liveness.Polls{}, Writes: slices.Values(s.probe.Writes(group)), Idle: s.probe.Rests(group)}
			for i, node := range s.view.nodes {
				g.Polls[i+1] = node.groups.of(group, node.polls)
			}
			if !yield(group, g) {
				return
			}
		}
	}
}

// asEvidence describes a step, unless it cannot have had an effect. One that failed may have had some.
func (e *execution) asEvidence(windowStart time.Duration) (s liveness.Step, ok bool) {
	s = liveness.Step{Fault: e.step.Fault, Line: e.Line, Span: liveness.Span{From: seconds(e.BegunAtS[0]), To: seconds(e.BegunAtS[1])}}
	s.Nodes, s.Others = e.Nodes, e.others
	switch change := e.Membership; {
	case s.Kind == fault.Spike:
		s.From, s.To = windowStart+e.step.At, windowStart+e.step.At+e.step.For
	case !e.isFault() || e.Err != "" && len(e.Nodes) == 0:
		return s, false
	case change != nil && change.Failure == "":
		s.Added, s.Removed = change.Added, change.Removed
	case s.Kind.IsRequest():
	case e.UndoneAtS == nil:
		s.To = liveness.Forever
	default:
		s.Certain, s.To = liveness.Span{From: s.To, To: seconds(e.UndoneAtS[0])}, seconds(e.UndoneAtS[1])
		if e.Err != "" && !s.Kind.Kills() { // it was not undone, whereas a node that does not start is to blame
			s.To = liveness.Forever
		}
	}
	return s, true
}
