package dragonboat

import (
	"context"
	"slices"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// A node that starts long before the others has timed out, and waits for pre-votes when it is asked
// to campaign. Here the others never start, so only the request can raise a term.
func TestCampaignAfterATimeout(t *testing.T) {
	const timeout = 300 * time.Millisecond
	c := clustertest.New(t, product(t).Servers(), "-raft-groups", "3", "-election-timeout", timeout.String())
	c.StartNode(1)
	c.Await("node 1 to answer", func(nodes []loadgen.NodeStatus) bool { return nodes[0].Err == nil })
	time.Sleep(3 * timeout) // the status does not show a pre-vote
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	defer cancel()
	c.Must(loadgen.CapabilitiesOf(c.Sys).Leadership.CampaignGroups(ctx, 1, []int{0, 2}))
	groups := c.Await("node 1 to answer", func(nodes []loadgen.NodeStatus) bool { return nodes[0].Err == nil })[0].Groups
	campaigned := make([]bool, len(groups))
	for group, g := range groups {
		campaigned[group] = g.Term > bootstrapTerm
	}
	if !slices.Equal(campaigned, []bool{true, false, true}) {
		t.Errorf("groups 0 and 2 were asked to campaign: %+v", groups)
	}
}
