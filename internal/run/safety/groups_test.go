package safety

import (
	"strings"
	"testing"
	"testing/synctest"

	"raftrig/loadgen"
	"raftrig/record"
)

func TestCheckNamesTheGroup(t *testing.T) {
	for name, c := range map[string]struct {
		edit        func(third []loadgen.GroupStatus)
		state, text string
	}{
		"correct":   {func([]loadgen.GroupStatus) {}, record.Held, "3 of 3 nodes have the same digest in each of 50 groups"},
		"divergent": {func(g []loadgen.GroupStatus) { g[37].Digest = "e" }, record.Violated, "in group 37, nodes 1 and 3 differ at index 10"},
		"lagging":   {func(g []loadgen.GroupStatus) { g[37].Applied = 7 }, record.Unchecked, "node 3 did not catch up in group 37, where it is at index 7 of 10"},
		"divergent while another lags": {
			func(g []loadgen.GroupStatus) { g[5].Applied, g[37].Digest = 7, "e" }, record.Violated, "in group 37, nodes 1 and 3 differ",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			sys := &double{status: func(_ int, nodes []loadgen.NodeStatus) {
				for i := range nodes {
					for group := range 50 {
						nodes[i].Groups = append(nodes[i].Groups, loadgen.GroupStatus{Leader: group%3 + 1, Term: 5, Applied: 10, Digest: "d"})
					}
				}
				c.edit(nodes[2].Groups)
			}}
			run := newRun()
			run.Knobs.Groups, run.Cluster.TermBefore = 50, 50*5
			if p := Check(t.Context(), declared(sys), writes(), run, Options{}); p.State != c.state || !strings.Contains(p.Text, c.text) {
				t.Errorf("%s: %s: %s, want %s: %s", name, p.State, p.Text, c.state, c.text)
			}
		})
	}
}
