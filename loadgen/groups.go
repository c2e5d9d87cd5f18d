package loadgen

import (
	"context"
	"iter"
	"slices"

	"raftrig/internal/text/about"
)

// MaxGroups bounds the Raft groups of a cluster.
const MaxGroups = 4096

// GroupOf returns the Raft group that holds a key, from 0.
func GroupOf(key uint64, groups int) int { return int(key % uint64(groups)) }

// GroupStatus is what a node says of one of several Raft groups. Its fields are as in [NodeStatus].
type GroupStatus struct {
	Leader               int
	Term, Applied, Count uint64
	Digest               string
}

// GroupRouter is a Client that knows a leader per Raft group. Its Ready stays true once every group
// has had one, and its Submit should not refuse a request because of another group.
type GroupRouter interface {
	// LeaderFor returns the node that gets a key's requests, or 0 while its group has no leader.
	LeaderFor(key uint64) int
}

// GroupTransferrer is a System with several Raft groups, whose leaders the rig can balance.
type GroupTransferrer interface {
	// TransferGroup asks a group's leader to hand over. Calls for different groups overlap.
	TransferGroup(ctx context.Context, group, leader, to int) error
}

// GroupCount is how many groups the nodes report; 0 for a cluster with one.
func GroupCount(nodes []NodeStatus) (count int) {
	for i := range nodes {
		count = max(count, len(nodes[i].Groups))
	}
	return count
}

// InGroup returns the node's status as if it hosted only that group. A group that it does not list has no state.
func (n NodeStatus) InGroup(group int) NodeStatus {
	var g GroupStatus
	if group < len(n.Groups) {
		g = n.Groups[group]
	}
	n.Leads, n.Leader, n.Term, n.Applied, n.Count, n.Digest = g.Leader == n.Node, g.Leader, g.Term, g.Applied, g.Count, g.Digest
	n.Groups = nil
	return n
}

// ByGroup yields the nodes' status in each group, or as it is if they have one. The slice is reused.
func ByGroup(nodes []NodeStatus) iter.Seq2[int, []NodeStatus] {
	return func(yield func(int, []NodeStatus) bool) {
		count := GroupCount(nodes)
		if count == 0 {
			yield(0, nodes)
			return
		}
		view := slices.Clone(nodes)
		for group := range count {
			for i := range nodes {
				view[i] = nodes[i].InGroup(group)
			}
			if !yield(group, view) {
				return
			}
		}
	}
}

// activeGroups is how many groups get requests: those from 0 on.
func (c Config) activeGroups() int {
	if c.ActiveGroups == 0 {
		return max(1, c.Groups)
	}
	return c.ActiveGroups
}

func (c Config) validateGroups() error {
	switch groups := max(1, c.Groups); {
	case c.Groups < 0 || c.Groups > MaxGroups:
		return about.Option("RAFT_GROUPS", Usagef("RAFT_GROUPS=%d: expected 1 to %d", c.Groups, MaxGroups))
	case c.ActiveGroups < 0 || c.ActiveGroups > groups:
		return about.Option("ACTIVE_GROUPS", Usagef("ACTIVE_GROUPS=%d: expected 1 to %d, the value of RAFT_GROUPS", c.ActiveGroups, groups))
	case groups == 1:
	case c.Keys > 0 && c.Keys < int64(groups):
		return about.Option("KEYS", Usagef("KEYS=%d: each of %d groups requires a key: raise KEYS, or lower SIZE or RAFT_GROUPS", c.Keys, groups))
	case c.ReadFrom != FromLeader:
		return about.Option("READ_FROM", Usagef("READ_FROM=%v: with RAFT_GROUPS, each group's leader serves its reads: omit READ_FROM", c.ReadFrom))
	case c.Workload != "":
		return about.Option("WORKLOAD", Usagef("WORKLOAD=%s: it requires one group: omit RAFT_GROUPS", c.Workload))
	}
	return nil
}
