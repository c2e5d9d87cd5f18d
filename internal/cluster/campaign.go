package cluster

import (
	"context"
	"slices"

	"raftrig/loadgen"
)

// highestInitialTerm is the highest term with which a library starts an empty log.
const highestInitialTerm = 1

// mayBeNew reports whether all nodes answer and none shows a trace of an election. Their terms must be
// equal, because a node that has lost its data differs from the others in nothing else.
func mayBeNew(nodes []loadgen.NodeStatus) bool {
	return len(nodes) > 0 && !Grouped(nodes) && !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return n.Err != nil || n.Foreign || n.Leads || n.Leader != 0 || n.Count > 0 || n.Term > highestInitialTerm || n.Term != nodes[0].Term
	})
}

// CampaignIfNew has node start a new cluster's first election, and reports whether it has asked for that.
//
// No server campaigns early by itself, because it cannot tell a new cluster from the loss of its own
// data, and would change the failover that is measured. So the statuses show that all nodes are
// in one term, and the node refuses unless that is its library's initial one.
func (c *Cluster) CampaignIfNew(ctx context.Context, nodes []loadgen.NodeStatus, node int) bool {
	campaign := loadgen.CapabilitiesOf(c.System).Leadership.Campaign
	if campaign == nil || !mayBeNew(nodes) || !slices.Contains(Numbers(nodes), node) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()
	_ = campaign(ctx, node) // otherwise the election follows a timeout
	return true
}
