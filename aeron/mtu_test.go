package aeron

import (
	"testing"

	"raftrig/loadgen"
)

func TestMTUFollowsTheNodesOnlyIfAuto(t *testing.T) {
	for _, c := range []struct{ flag, nodes, want string }{
		{"auto", "1408", "1408"},
		{"auto", "16384", "8192"},
		{"auto", "", "8192"},
		{"8192", "1408", "8192"},
	} {
		m := newMTU()
		if err := m.Set(c.flag); err != nil {
			t.Fatal(err)
		}
		m.follow([]loadgen.NodeStatus{{}, {Settings: map[string]string{"mtu": c.nodes}}})
		if m.String() != c.want {
			t.Errorf("-mtu %s, nodes with %q: %v, want %s", c.flag, c.nodes, m, c.want)
		}
	}
}
