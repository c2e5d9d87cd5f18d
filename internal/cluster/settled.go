package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"raftrig/loadgen"
)

// A cluster "has settled" in one of the senses below. They differ because their callers wait for
// different things. TestVariantsOfSettled shows them all on the same states.
//
//	variant       used                       a node that  followers      applied
//	                                         is down      agree on
//	LeaderAgreed  after an election          is ignored   leader         -
//	CaughtUpTo    after a preload            is ignored   -              at least a given index
//	ReadyForLoad  between a plan's runs      fails it*    leader         one index
//	SteadyState   between a script's steps   fails it     leader, term   near the leader's
//	InService     for one node after a fault fails it     leader, term   near a given target
//	Converged     before the safety check    is ignored   -              the leader's index
//	SameIndex     before verify              fails it     -              one index
//	Restarted     after a power failure      fails it     -              -
//
// * unless the plan is degraded
//
// With several Raft groups, all but CaughtUpTo and InService test each group; see groups.go.

// ErrNoLeader is the reason of SteadyState and InService when no node leads.
var ErrNoLeader = errors.New("the cluster has no leader")

// LeaderAgreed reports whether there is a leader that every answering node follows.
func LeaderAgreed(nodes []loadgen.NodeStatus) bool {
	if Grouped(nodes) {
		return everyGroup(nodes, LeaderAgreed)
	}
	l := loadgen.Leading(nodes)
	return l != nil && !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return n.Err == nil && (!names(n, l) || n.Leads && n.Node != l.Node)
	})
}

// CaughtUpTo reports whether every answering node has applied the log up to index.
func CaughtUpTo(nodes []loadgen.NodeStatus, index uint64) bool {
	return !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil && n.Applied < index })
}

// ReadyForLoad returns nil if all nodes follow leader and are at one index, and otherwise the
// reason. leader is 0 if there is none. With degraded, nodes that do not answer are ignored.
func ReadyForLoad(nodes []loadgen.NodeStatus, leader int, degraded bool) error {
	if Grouped(nodes) && (degraded || AllAnswer(nodes)) {
		return inEveryGroup(nodes, func(_ int, view []loadgen.NodeStatus) error {
			own, _ := Leader(view)
			return ReadyForLoad(view, own, degraded)
		})
	}
	var first *loadgen.NodeStatus
	leading := loadgen.Leading(nodes)
	for i, n := range nodes {
		switch {
		case n.Err != nil && degraded:
			continue
		case n.Err != nil:
			return n.Err
		}
		if leader == 0 {
			break
		}
		if n.Leader != leader && (leading == nil || leading.Node != leader || !names(n, leading)) {
			return fmt.Errorf("node %d does not follow the leader, node %d", n.Node, leader)
		}
		first = cmp.Or(first, &nodes[i])
		if n.Applied != first.Applied && !n.Foreign { // other clients keep writing to an existing cluster
			return fmt.Errorf("node %d has applied up to %d, node %d up to %d", first.Node, first.Applied, n.Node, n.Applied)
		}
	}
	if leader == 0 {
		return errors.New("there is no leader")
	}
	return nil
}

// SteadyState returns nil if all nodes follow leader in its term, and are at most slack behind
// it in Progress. Otherwise it returns the reason. leader may be nil, and need not be in nodes.
func SteadyState(nodes []loadgen.NodeStatus, leader *loadgen.NodeStatus, slack uint64) error {
	if leader == nil {
		return ErrNoLeader
	}
	if Grouped(nodes) && AllAnswer(nodes) {
		return inEveryGroup(nodes, func(group int, view []loadgen.NodeStatus) error {
			return SteadyState(view, cmp.Or(loadgen.Leading(view), new(leader.InGroup(group))), slack)
		})
	}
	for _, n := range nodes {
		switch {
		case n.Err != nil:
			return n.Err
		case n.Foreign: // it may not report the rest
		case !follows(n, leader):
			return fmt.Errorf("node %d does not follow node %d", n.Node, leader.Node)
		case Progress(n)+slack < Progress(*leader):
			return fmt.Errorf("node %d has not caught up", n.Node)
		}
	}
	return nil
}

// InService returns nil if a node follows leader in its term, and is at most slack behind target.
// Otherwise it returns the reason. target is the leader's Progress when the fault was undone, so
// that a node need not keep pace with the load since then. leader may be nil.
func InService(n loadgen.NodeStatus, leader *loadgen.NodeStatus, target, slack uint64) error {
	switch {
	case n.Err != nil:
		return n.Err
	case leader == nil:
		return ErrNoLeader
	case n.Foreign: // it may not report the rest
	case !follows(n, leader):
		return fmt.Errorf("it does not follow the leader, node %d", leader.Node)
	case Progress(n)+slack < min(target, Progress(*leader)):
		return fmt.Errorf("it has applied %d of the leader's %d", Progress(n), Progress(*leader))
	}
	return nil
}

// Converged reports whether every answering node is at the leader's index, and divides those
// nodes into the ones that have reached it and the ones that are behind. floor is the leader's
// index when it was first seen in its term. If other clients keep writing, the index never stands
// still, and it is enough to have reached floor.
func Converged(nodes []loadgen.NodeStatus, leader loadgen.NodeStatus, floor uint64, othersWrite bool) (current, behind []loadgen.NodeStatus, ok bool) {
	if Grouped(nodes) {
		return convergedGroups(nodes)
	}
	ok = true
	for _, n := range nodes {
		switch {
		case n.Err != nil:
		case n.Applied < floor || n.Applied < leader.Applied && !othersWrite:
			behind, ok = append(behind, n), false
		default:
			current, ok = append(current, n), ok && (othersWrite || n.Applied == leader.Applied)
		}
	}
	return current, behind, ok
}

// SameIndex reports whether all nodes answer and have applied the log up to the same index.
func SameIndex(nodes []loadgen.NodeStatus) bool {
	if Grouped(nodes) {
		return everyGroup(nodes, SameIndex)
	}
	return !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err != nil || n.Applied != nodes[0].Applied })
}

// Restarted returns nil if all nodes answer and one leads, and otherwise the reason. Whether they
// still have their data is for the safety check to decide.
func Restarted(nodes []loadgen.NodeStatus) error {
	if err := FirstError(nodes); err != nil || HasLeader(nodes) {
		return err
	}
	return errors.New("no node leads")
}

// HighestIndex returns the highest index that a node has applied.
func HighestIndex(nodes []loadgen.NodeStatus) (index uint64) {
	for _, n := range nodes {
		index = max(index, n.Applied)
	}
	return index
}

// ReportsState reports whether a node has a count or a digest. Other servers are not written for
// raftrig, and may append to their log while they are idle.
func ReportsState(n loadgen.NodeStatus) bool { return n.Count > 0 || n.Digest != "" }

// Progress is the number of requests that a node has applied, or its log index if it reports no
// count. The count is preferred because some products count the index in bytes.
func Progress(n loadgen.NodeStatus) uint64 { return cmp.Or(n.Count, n.Applied) }

func follows(n loadgen.NodeStatus, leader *loadgen.NodeStatus) bool {
	return names(n, leader) && n.Term == leader.Term && n.Leads == (n.Node == leader.Node)
}

// names reports whether a node names the leader. If not even the leader does, the status only says
// which node leads, and the other nodes of its term count as its followers.
func names(n loadgen.NodeStatus, leader *loadgen.NodeStatus) bool {
	unreported := leader.Leads && leader.Leader == 0 && n.Leader == 0
	return n.Leader == leader.Node || unreported && n.Term == leader.Term && n.Leads == (n.Node == leader.Node)
}
