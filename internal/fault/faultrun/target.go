package faultrun

import (
	"context"
	"errors"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/loadgen"
)

// situation is a copy, for a worker, of what is known of the nodes when a step begins.
type situation struct {
	// The faults in effect have killed some nodes, and keep others from answering the client.
	killed, unreachable     []int
	lastLeader, lastRemoved int
	dense                   bool // see timeline.isDense
}

func situationOf(t *timeline, lastLeader int) situation {
	s := situation{lastLeader: lastLeader, dense: t.isDense()}
	for _, e := range t.executions {
		if c := e.Membership; c != nil && c.RemovedS != nil {
			s.lastRemoved = c.Removed
		}
		cutFromClient := e.kind() == fault.Cut && (e.others == nil || slices.Contains(e.others, 0))
		switch {
		case !e.inEffect():
		case e.kind().Kills():
			s.killed = append(s.killed, e.Nodes...)
		case e.kind() == fault.Pause || cutFromClient:
			s.unreachable = append(s.unreachable, e.Nodes...)
		}
	}
	return s
}

// isUnexplained reports whether a node did not answer although no fault keeps it from that.
func (s situation) isUnexplained(n loadgen.NodeStatus) bool {
	return n.Err != nil && !slices.Contains(s.killed, n.Node) && !slices.Contains(s.unreachable, n.Node)
}

// targetFinder turns a step's roles, such as "leader", into node numbers. It is safe for concurrent
// use, and its methods block.
type targetFinder struct {
	loop   *eventLoop
	status *statusClient
	limits *limits
	roster *Roster
}

// find returns the step's fault with its nodes, and the leader, which is the zero value if none answered.
func (t *targetFinder) find(step fault.Step, s situation) (f fault.Fault, leader loadgen.NodeStatus, err error) {
	f, leader, err = t.byPolling(step, s)
	if err != nil && leader.Node == 0 && step.Fault.Kind != fault.Transfer {
		// The last leader's followers still are followers, and it may still lead if it cannot be asked.
		last, lastErr := step.Resolve(t.roster.Members(), t.roster.NonVoters(), s.lastLeader)
		if lastErr == nil && (!slices.Contains(last.Nodes, s.lastLeader) || slices.Contains(s.unreachable, s.lastLeader)) {
			f, err = last, nil
		}
	}
	if step.Fault.Kind == fault.Return {
		if s.lastRemoved == 0 {
			f.Nodes, err = nil, errors.New("no node has been removed")
		} else {
			f.Nodes, err = []int{s.lastRemoved}, nil
		}
	}
	f.For = timedByHost(step)
	return f, leader, err
}

// byPolling polls with growing timeouts, so that it waits for a slow leader, but not for nodes that
// cannot answer.
func (t *targetFinder) byPolling(step fault.Step, s situation) (f fault.Fault, leader loadgen.NodeStatus, err error) {
	timeouts := []time.Duration{2 * electionPollTimeout, t.limits.extend(pollTimeout), t.limits.extend(longPollTimeout)}
	if s.dense {
		timeouts = timeouts[:2]
	} else if s.unreachable == nil { // no poll has to time out, so the shortest saves nothing
		timeouts = timeouts[1:]
	}
	needsLeader := step.Fault.Kind == fault.PowerOff || step.Fault.Kind == fault.Transfer
	for _, timeout := range timeouts {
		began := t.loop.now()
		nodes := t.status.pollWithin(context.Background(), timeout)
		if l := cluster.LeadingMost(nodes); l != nil {
			leader = *l
		}
		f, err = step.Resolve(t.roster.Members(), t.roster.NonVoters(), leader.Node)
		missedAnswers := t.loop.now()-began >= timeout && slices.ContainsFunc(nodes, s.isUnexplained)
		waitedEnough := timeout >= pollTimeout || s.dense && (leader.Node > 0 || !needsLeader)
		if !missedAnswers || err == nil && waitedEnough {
			break
		}
	}
	return f, leader, err
}

// timedByHost returns the length of a step that the node's host ends by itself, or 0.
func timedByHost(step fault.Step) time.Duration {
	if step.Fault.Kind != fault.Pause || step.Held || step.UntilServed {
		return 0
	}
	return step.For
}
