package loadgen

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"raftrig/record"
)

// Change is one step of a membership change. A node is added by Join, starting it, waiting
// until it has caught up if Join made it a learner, and Promote.
type Change uint8

// Steps of a membership change.
const (
	// Join adds a node, which is not running yet, as a learner. A product without learners
	// does nothing.
	Join Change = iota + 1
	// Promote makes a running node a voter. A product without learners returns only after
	// the node has caught up.
	Promote
	// Remove removes a voter or a learner, which may be the leader.
	Remove
)

// Reconfigurer is a System whose members can change while it runs. Its hosts include the
// spare nodes, and a node's number is never used twice.
type Reconfigurer interface {
	// ChangeMembers returns when the change is committed. Repeating a change succeeds, so
	// the caller retries after any error that does not wrap errors.ErrUnsupported.
	ChangeMembers(ctx context.Context, change Change, node int) error
}

// VoterLimiter states Membership.MaxVoters for a System without a declaration.
type VoterLimiter interface {
	MaxVoters() int
}

// MemberSetter is a System that needs to know which of its hosts are members, for example
// to form a cluster without the spares.
type MemberSetter interface {
	// SetMembers is called after Open if some hosts are not members, and again before a
	// spare is started and after a node was removed. Other calls may be under way.
	SetMembers(nodes []int)
}

// NonVoterSetter is a MemberSetter that must not promote the cluster's permanent learners.
type NonVoterSetter interface {
	// SetNonVoters is called once, after Open.
	SetNonVoters(nodes []int)
}

// Among returns the status of the given nodes, or of all if members is nil.
func Among(nodes []NodeStatus, members []int) []NodeStatus {
	if members == nil {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n NodeStatus) bool { return !slices.Contains(members, n.Node) })
}

// StatusOf returns the status of a node, which has Err set if nodes lacks it.
func StatusOf(nodes []NodeStatus, node int) NodeStatus {
	if i := slices.IndexFunc(nodes, func(n NodeStatus) bool { return n.Node == node }); i >= 0 {
		return nodes[i]
	}
	return NodeStatus{Node: node, Err: fmt.Errorf("node %d is not a member", node)}
}

// judgeMembers invalidates a run whose members changed without a script step, and returns a
// note for each snapshot loop.
func judgeMembers(run *record.Run, fail func(code string, value, limit float64, format string, args ...any)) (notes []string) {
	var changes []string
	for _, c := range run.Cluster.Unscripted {
		changes = append(changes, c.String())
	}
	if changes != nil {
		fail("members", float64(len(changes)), 0, "membership changed without a script step: %s: find out who changed it, and run again", strings.Join(changes, "; "))
	}
	for _, f := range run.Faults {
		if f.SnapshotLoop != nil && len(f.Unrecovered) == 0 {
			notes = append(notes, fmt.Sprintf("%v after %q: the leader compacts its log faster than it transfers a snapshot", f.SnapshotLoop, f.Name()))
		}
	}
	return notes
}
