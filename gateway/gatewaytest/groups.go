package gatewaytest

import (
	"path/filepath"
	"slices"
	"testing"

	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// testGroups has a node miss more than the groups' logs keep, so that it comes back through
// snapshots. In memory it comes back empty. On disk, all nodes then restart.
func testGroups(t *testing.T, product Product) {
	const groups = 8
	p := product.withGroups(t, groups)
	for _, durable := range []string{record.Memory, record.Written, record.Synced} {
		t.Run(durable, func(t *testing.T) {
			flags := append([]string{"-snapshot-threshold", "20", "-snapshot-trailing", "10"}, p.QuickElections...)
			c := clustertest.New(t, p, append(flags, p.Durable(t, durable, filepath.Join(t.TempDir(), "{id}"))...)...)
			start := func(nodes ...int) {
				for _, id := range nodes {
					c.StartNode(id)
				}
				c.Await("equal replicas of each group", level)
			}
			run := func() string {
				r, path, stdout := c.Begin("-threads", "20", "-reads", "0.3", "-measure", "300ms").End()
				if r.Measured.OK == 0 {
					t.Fatalf("nothing was acknowledged: %s", stdout)
				}
				c.Verify(path)
				return path
			}
			start(1, 2, 3)
			run()
			c.Kill(3)
			before, end := c.Status()[0].Groups, c.Load(20, 32)
			c.Await("100 writes to each group", func(nodes []loadgen.NodeStatus) bool {
				for group, now := range nodes[0].Groups {
					if now.Count < before[group].Count+100 {
						return false
					}
				}
				return nodes[0].Err == nil
			})
			end()
			start(3)
			if installed := c.Status()[2].SnapshotsInstalled; installed < groups {
				t.Errorf("node 3 has installed %d snapshots in %d groups", installed, groups)
			}
			if path := run(); durable != record.Memory {
				for id := 1; id <= clustertest.Nodes; id++ {
					c.Kill(id)
				}
				start(1, 2, 3)
				c.Verify(path)
			}
		})
	}
}

// level reports whether all nodes follow the same leader and have the same state in each group.
func level(nodes []loadgen.NodeStatus) bool {
	return !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return n.Err != nil || !slices.Equal(n.Groups, nodes[0].Groups) ||
			slices.ContainsFunc(n.Groups, func(g loadgen.GroupStatus) bool { return g.Leader == 0 })
	})
}
