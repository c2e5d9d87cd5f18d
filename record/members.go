package record

import (
	"fmt"
	"slices"
	"strings"
)

// Membership is the result of an add, remove or replace step. Times are in seconds from the
// start of the step; nil is a stage that the step does not have or did not reach.
type Membership struct {
	// Added and Removed are the nodes that the step was to add and remove; 0 is none.
	Added   int `json:"added,omitempty"`
	Removed int `json:"removed,omitempty"`
	// CaughtUpS is until the new member had caught up with the leader, PromotedS until the
	// leader listed it as a voter, and RemovedS until it no longer listed the old member.
	CaughtUpS *float64 `json:"caught_up_s,omitempty"`
	PromotedS *float64 `json:"promoted_s,omitempty"`
	RemovedS  *float64 `json:"removed_s,omitempty"`
	// RedundantS is the time until full redundancy: the leader listed the intended voters,
	// and each of them but Exempt had caught up. It is nil if the step failed.
	RedundantS *float64 `json:"redundant_s,omitempty"`
	// Exempt are the voters that had not caught up then, because a fault was in force on
	// them or they were down before the run.
	Exempt []int `json:"exempt,omitempty"`
	// Applied is the leader's index at full redundancy; 0 in older records.
	Applied uint64 `json:"applied,omitempty"`
	// LimitS is how long the step was allowed to take.
	LimitS float64 `json:"limit_s"`
	// ReceivedBytes is all that the new member received during the step: snapshots, log
	// entries and status requests. ReceivedBy is ByInterface or BySockets, or empty if it
	// was not measured.
	ReceivedBytes int64  `json:"received_bytes,omitempty"`
	ReceivedBy    string `json:"received_by,omitempty"`
	// Failure is why the step did not complete, and TimedOut means that it reached LimitS.
	Failure  string `json:"failure,omitempty"`
	TimedOut bool   `json:"timed_out,omitempty"`
}

// Values of Membership.ReceivedBy.
const (
	// ByInterface is the counter of the node's own network interface, with packet headers.
	ByInterface = "interface"
	// BySockets is the payload of the node's TCP connections. They are sampled, so it is a
	// lower bound.
	BySockets = "sockets"
)

// SnapshotLoop is a node that installed snapshot after snapshot without catching up.
type SnapshotLoop struct {
	Node      int     `json:"node"`
	Snapshots int     `json:"snapshots"`
	SpanS     float64 `json:"span_s"` // from the first to the last
}

func (l SnapshotLoop) String() string {
	return fmt.Sprintf("snapshot loop: node %d installed %d snapshots in %.1f s without catching up", l.Node, l.Snapshots, l.SpanS)
}

// Roles of a node in a MemberChange.
const (
	Voter     = "voter"
	Learner   = "learner"
	NonMember = "non-member"
)

// MemberChange is a change of a node's role in the leader's configuration.
type MemberChange struct {
	// AtS is when it was first seen, from the run's first instant; 0 is before the run.
	AtS  float64 `json:"at_s"`
	Node int     `json:"node"`
	From string  `json:"from"`
	To   string  `json:"to"`
}

func (c MemberChange) String() string {
	when := "before the run"
	if c.AtS > 0 {
		when = fmt.Sprintf("%.1f s into the run", c.AtS)
	}
	return fmt.Sprintf("node %d changed from %s to %s %s", c.Node, c.From, c.To, when)
}

// Describe the nodes of the step: "node 2 by node 4".
func (m *Membership) Describe() string {
	var nodes []string
	for _, id := range []int{m.Removed, m.Added} {
		if id > 0 {
			nodes = append(nodes, fmt.Sprint("node ", id))
		}
	}
	return strings.Join(nodes, " by ")
}

// All returns the nodes that were members at any time of the run.
func (c Cluster) All() []Node { return slices.Concat(c.Nodes, c.Joined) }

// Node returns the node with that number, or nil if it was no member during the run.
func (c Cluster) Node(id int) *Node {
	for _, nodes := range [][]Node{c.Nodes, c.Joined} {
		if i := slices.IndexFunc(nodes, func(n Node) bool { return n.ID == id }); i >= 0 {
			return &nodes[i]
		}
	}
	return nil
}

// PeakMemory is the largest peak resident size of a node, in bytes; 0 if it is unknown.
func (r *Run) PeakMemory() (most int64) {
	for _, n := range r.Cluster.All() {
		most = max(most, n.PeakMemoryBytes)
	}
	return most
}
