package nats

import (
	"fmt"
	"slices"
	"testing"

	"raftrig/internal/dev/replacetest"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// The removed server also leaves the meta group, and the stream keeps its settings.
func TestReplaceLeader(t *testing.T) {
	p := product(t)
	t.Parallel() // it mostly waits for elections
	c := clustertest.Start(t, p)
	removed := replacetest.Leader(t, c, Product(), 1500)
	c.Until("the meta group", func() string {
		nodes, servers := loadgen.Underlying(c.Sys).(*system).look(t.Context())
		meta := slices.IndexFunc(servers, func(x server) bool { return x.Name != "" && x.Name == x.first })
		if meta < 0 || len(servers[meta].peers) != 2 || slices.Contains(servers[meta].peers, peerID(removed)) {
			return fmt.Sprintf("%+v", servers)
		}
		if s := nodes[meta].Settings; s["num_replicas"] != "3" || s["storage"] != "memory" {
			return fmt.Sprint(s)
		}
		return ""
	})
}

func TestStrangersFollowTheHosts(t *testing.T) {
	// The second ID is the one that a server named n1 logs.
	if got := nodesOf([]string{"stranger", "fjFyEjc1", peerID(3)}, 4); !slices.Equal(got, []int{1, 3, 5}) {
		t.Error(got)
	}
}
