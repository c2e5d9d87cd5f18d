package faultrun

import (
	"context"
	"errors"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/loadgen"
)

// election is what a step knows of the election that it may cause.
type election struct {
	hitsLeader bool
	expected   bool // the fault should depose the leader, so it is worth frequent polls

	// The leader when the step began, and when it was first known to have lost that role.
	leader    int
	term      uint64
	deposedAt time.Duration

	// pollTimeout is how long the nodes take to report their status, with a margin.
	pollTimeout time.Duration
}

// deposes reports whether a fault that hits a leader should cause an election. A leader that is only
// partitioned from the client, which is node 0, keeps its role.
func deposes(f fault.Fault) bool {
	disables := f.Kind.Kills() || slices.Contains([]fault.Kind{fault.Transfer, fault.Pause, fault.Cut, fault.StallDisk, fault.FillDisk}, f.Kind)
	return disables && !slices.Equal(f.Others, []int{0})
}

// electionCauses yields the faults to which an election would now be attributed, the latest first.
// An earlier fault is one of them if it was in effect when the latest began, unless a step at a
// later time has hit the leader, or steady state has returned.
func (t *timeline) electionCauses(yield func(*execution) bool) {
	last := t.lastFault()
	var later *execution
	laterHitLeader := false
	for _, e := range slices.Backward(t.executions) {
		if !e.isInjected() {
			continue
		}
		if e.CalmAtS != nil || laterHitLeader && !simultaneous(e.step, later.step) {
			return
		}
		notUndone := e.overAt == 0 || e.step.Held && e.UndoneAtS == nil
		undoneAfterLastBegan := e.UndoneAtS != nil && last.BegunAtS[0] > 0 && e.UndoneAtS[0] > last.BegunAtS[0]
		isCause := e == last || e.election.expected && (notUndone || undoneAfterLastBegan)
		if e.election.hitsLeader && isCause && !yield(e) {
			return
		}
		later, laterHitLeader = e, laterHitLeader || e.election.hitsLeader
	}
}

// awaitingElection returns the latest fault whose election has not been seen yet, or nil.
func (t *timeline) awaitingElection() *execution {
	for e := range t.electionCauses {
		if e.ElectedS == nil {
			return e
		}
	}
	return nil
}

// noteElection takes a poll that began at a time. It keeps the earliest time at which a new leader
// was seen, because overlapping polls return in any order.
func (e *execution) noteElection(at time.Duration, nodes []loadgen.NodeStatus) {
	elapsedS := at.Seconds() - e.BegunAtS[0]
	if e.election.hitsLeader && e.CalmAtS == nil && e.hasSuccessor(at, nodes) && (e.ElectedS == nil || elapsedS < *e.ElectedS) {
		e.ElectedS = &elapsedS
	}
}

// hasSuccessor reports whether a node was elected after the step began. Without terms, the former
// leader's claim counts only once it was killed or has stepped down.
func (e *execution) hasSuccessor(at time.Duration, nodes []loadgen.NodeStatus) bool {
	if e.groups.before != nil {
		return e.groups.allReelected(nodes)
	}
	former := &e.election
	if leader := loadgen.Leading(nodes); leader != nil && (leader.Term > 0 || former.term > 0) {
		return leader.Term > former.term
	}
	status := loadgen.StatusOf(nodes, former.leader)
	steppedDown := status.Err == nil && !status.Leads
	killed := e.kind().Kills() && slices.Contains(e.Nodes, former.leader) && e.BegunAtS[1] > 0 && at.Seconds() > e.BegunAtS[1]
	if former.deposedAt == 0 && (killed || steppedDown) {
		former.deposedAt = at
	}
	deposed := former.deposedAt > 0 && at >= former.deposedAt
	return at.Seconds() >= e.BegunAtS[0] && slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return n.Err == nil && n.Leads && (n.Node != former.leader || deposed)
	})
}

// adaptPollTimeout doubles the timeout, up to longest, if a node that the fault has not hit was too
// slow for it. Otherwise the new leader would not be seen until the fault is undone.
func (e *execution) adaptPollTimeout(nodes []loadgen.NodeStatus, longest time.Duration) {
	tooSlow := func(n loadgen.NodeStatus) bool {
		return errors.Is(n.Err, context.DeadlineExceeded) && !slices.Contains(e.Nodes, n.Node)
	}
	if slices.ContainsFunc(nodes, tooSlow) {
		e.election.pollTimeout = min(2*e.election.pollTimeout, longest)
	}
}
