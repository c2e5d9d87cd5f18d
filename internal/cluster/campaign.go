package cluster

import (
	"context"
	"maps"
	"slices"

	"raftrig/internal/system/parallel"
	"raftrig/loadgen"
)

// highestInitialTerm is the highest term with which a library starts an empty log.
const highestInitialTerm = 1

// mayBeNew reports whether all nodes of one group answer and none shows a trace of an election. Their
// terms must be equal, because a node that has lost its data differs from the others in nothing else.
func mayBeNew(nodes []loadgen.NodeStatus) bool {
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return n.Err != nil || n.Foreign || n.Leads || n.Leader != 0 || n.Count > 0 || n.Term > highestInitialTerm || n.Term != nodes[0].Term
	})
}

// FirstElections saves each Raft group of a new cluster the wait for an election timeout.
//
// No server campaigns early by itself, because it cannot tell a new cluster from the loss of its own
// data, and would change the failover that is measured. So the statuses show that all nodes of a group
// are in one term, and the node refuses unless that is its library's initial one.
type FirstElections struct {
	can   loadgen.Leadership
	sole  int
	asked map[int]bool // by group; a second request could restart the election
}

// FirstElections lets node campaign if the cluster has one Raft group. Several groups get the
// leaders that Balance would give them.
func (c *Cluster) FirstElections(node int) *FirstElections {
	return &FirstElections{can: loadgen.CapabilitiesOf(c.System).Leadership, sole: node, asked: map[int]bool{}}
}

// Start requests an election in each group that nodes show to be new, unless an earlier call has.
// It reports whether it has requested any. A group whose request fails elects after a timeout.
func (e *FirstElections) Start(ctx context.Context, nodes []loadgen.NodeStatus) bool {
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	groups, members := e.claimNew(nodes), Numbers(nodes)
	switch {
	case len(groups) == 0:
	case Grouped(nodes) && e.can.CampaignGroups != nil:
		byNode := map[int][]int{}
		for _, group := range groups {
			node := inTurn(members, group)
			byNode[node] = append(byNode[node], group)
		}
		parallel.Map(slices.Collect(maps.Keys(byNode)), func(node int) error { return e.can.CampaignGroups(ctx, node, byNode[node]) })
		return true
	case !Grouped(nodes) && e.can.Campaign != nil && slices.Contains(members, e.sole):
		_ = e.can.Campaign(ctx, e.sole)
		return true
	}
	return false
}

// claimNew returns the new groups that it has not returned before. Each is judged alone, because
// some may have timed out and elected while the nodes were still starting.
func (e *FirstElections) claimNew(nodes []loadgen.NodeStatus) (groups []int) {
	for group, view := range loadgen.ByGroup(nodes) {
		if !e.asked[group] && mayBeNew(view) {
			e.asked[group], groups = true, append(groups, group)
		}
	}
	return groups
}
