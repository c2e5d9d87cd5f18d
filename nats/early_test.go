package nats

import (
	"testing"

	"raftrig/loadgen"
)

func TestDeposedLeaderWithoutTerms(t *testing.T) {
	x := server{Version: "2.10.0"}
	x.stream.Config.Replicas = 3
	nodes := []loadgen.NodeStatus{{Leader: 1}, {Leader: 3}, {Leader: 3}}
	if inferRoles(nodes, []server{x, x, x}); nodes[0].Leads || nodes[1].Leads || !nodes[2].Leads {
		t.Errorf("only node 3 leads: %+v", nodes)
	}
}
