package clustertest

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"raftrig/internal/cluster"
	"raftrig/loadgen"
	"raftrig/record"
)

// FirstElection tests that a new cluster campaigns on request, and that no other does. No timeout
// expires during it, so every election is one that was asked for. The servers may have several
// Raft groups. Run includes it.
func FirstElection(t *testing.T, p Product) {
	if !p.Campaigns {
		t.Skip("the product does not campaign on request")
	}
	const first = 2
	data := t.TempDir()
	c := New(t, p, append(p.Durable(t, record.Written, filepath.Join(data, "{id}")), "--election-timeout", "60s")...)

	// The client already waits when the last node starts, as on a fleet.
	c.StartNode(1)
	c.StartNode(2)
	c.Await("two nodes to answer", func(nodes []loadgen.NodeStatus) bool { return allAnswer(nodes[:2]) })
	failure := make(chan string, 1)
	go func() {
		_, _, stderr := c.Client("leader", "-wait", "50s", "-leader", strconv.Itoa(first))
		failure <- stderr
	}()
	c.StartNode(3)
	if stderr := <-failure; stderr != "" {
		t.Fatal(stderr)
	}
	nodes := c.Await("all nodes to answer", allAnswer)
	for group, reign := range cluster.Reigns(nodes) {
		want := first
		if cluster.Grouped(nodes) {
			want = group%Nodes + 1
		}
		if reign.Leader != want {
			t.Errorf("node %d leads group %d, and node %d was to campaign", reign.Leader, group, want)
		}
	}
	c.mustRefuseToCampaign("under a leader")

	for id := 1; id <= Nodes; id++ {
		c.Kill(id)
	}
	c.Must(c.Local.StartAll())
	c.mustRefuseToCampaign("after a restart")

	c.Kill(first)
	c.Must(os.RemoveAll(filepath.Join(data, strconv.Itoa(first))))
	c.StartNode(first)
	nodes = c.Await("all nodes to answer", allAnswer)
	if (&cluster.Cluster{System: c.Sys}).FirstElections(first).Start(t.Context(), nodes) {
		t.Errorf("a node that has lost its data was asked to campaign: %+v", nodes)
	}
}

func (c *Cluster) mustRefuseToCampaign(when string) {
	c.TB.Helper()
	ctx, can := c.TB.Context(), loadgen.CapabilitiesOf(c.Sys).Leadership
	groups := loadgen.GroupCount(c.Await("all nodes to answer", allAnswer))
	for id := 1; id <= Nodes; id++ {
		if groups == 0 && can.Campaign(ctx, id) == nil {
			c.TB.Errorf("node %d has campaigned %s", id, when)
		}
		for group := range groups {
			if can.CampaignGroups(ctx, id, []int{group}) == nil {
				c.TB.Errorf("node %d has campaigned in group %d %s", id, group, when)
			}
		}
	}
}
