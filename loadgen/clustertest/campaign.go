package clustertest

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/cluster"
	"raftrig/loadgen"
	"raftrig/record"
)

// FirstElection tests that a new cluster campaigns on request, and that no other does. No timeout
// expires during it, so every election is one that was asked for. Run includes it.
func FirstElection(t *testing.T, p Product) {
	if !p.Campaigns {
		t.Skip("the product does not campaign on request")
	}
	const first = 2
	data := t.TempDir()
	c := New(t, p, append(p.Durable(t, record.Written, filepath.Join(data, "{id}")), "--election-timeout", "60s")...)
	campaign := loadgen.CapabilitiesOf(c.Sys).Leadership.Campaign
	mustRefuse := func(when string) {
		t.Helper()
		for id := 1; id <= Nodes; id++ {
			if campaign(t.Context(), id) == nil {
				t.Errorf("node %d has campaigned %s", id, when)
			}
		}
	}
	c.Must(c.Local.StartAll())
	c.Await("all nodes to answer", allAnswer)
	if _, stdout, stderr := c.Client("leader", "-wait", "50s", "-leader", strconv.Itoa(first)); !strings.HasPrefix(stdout, "node 2 leads") {
		t.Fatalf("node %d was asked to campaign: %s%s", first, stdout, stderr)
	}
	mustRefuse("under a leader")

	for id := 1; id <= Nodes; id++ {
		c.Kill(id)
	}
	c.Must(c.Local.StartAll())
	c.Await("all nodes to answer", allAnswer)
	mustRefuse("after a restart")

	c.Kill(first)
	c.Must(os.RemoveAll(filepath.Join(data, strconv.Itoa(first))))
	c.StartNode(first)
	nodes := c.Await("all nodes to answer", allAnswer)
	if (&cluster.Cluster{System: c.Sys}).CampaignIfNew(t.Context(), nodes, first) {
		t.Errorf("a node that has lost its data was asked to campaign: %+v", nodes)
	}
}
