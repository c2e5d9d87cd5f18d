package braft

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/cluster"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// awaitGroups waits until so many nodes answer, and agree on a leader for every group.
func awaitGroups(c *clustertest.Cluster, up int) []loadgen.NodeStatus {
	c.TB.Helper()
	return c.Await("a leader for every group", func(nodes []loadgen.NodeStatus) bool {
		return cluster.AllAnswer(nodes[:up]) && cluster.LeaderAgreed(nodes) && cluster.Leaderless(nodes) == ""
	})
}

// loadGroups makes a short run that must pass the safety check, and returns its record's path.
func loadGroups(c *clustertest.Cluster, args ...string) string {
	c.TB.Helper()
	r, path, stdout := c.Begin(append(args, "-keys", "256", "-threads", "32", "-measure", "500ms", "-drain-timeout", "60s")...).End()
	if r.Measured.OK == 0 || proof.Safety(r).Result() != check.Passed {
		c.TB.Fatal(stdout)
	}
	return path
}

// With more groups than workers, the elections also test server/merged_meta.h.
func TestGroups(t *testing.T) {
	for _, durable := range []string{record.Memory, record.Synced} {
		t.Run(durable, func(t *testing.T) {
			p := commonGroup(realServer(t, ""))
			c := clustertest.New(t, p, slices.Concat(p.Durable(t, durable, "{dir}/data"), p.QuickElections, []string{"--raft-groups", "128"})...)
			c.Must(c.Local.StartAll())
			awaitGroups(c, 3)
			loadGroups(c, "-reads", "0.3")

			c.Kill(3)
			for awaitGroups(c, 2); slices.ContainsFunc(c.Status()[:2], func(n loadgen.NodeStatus) bool { return n.First < 100 }); {
				loadGroups(c, "-degraded", "-active-groups", "1", "-size", "16k") // First is that of group 0
			}
			c.StartNode(3)
			c.Await("node 3 to install a snapshot", func(nodes []loadgen.NodeStatus) bool { return nodes[2].SnapshotsInstalled > 0 })
			if durable == record.Memory {
				return // its idle groups catch up only with their next write
			}
			awaitGroups(c, 3)
			path := loadGroups(c)

			for id := 1; id <= clustertest.Nodes; id++ {
				c.Kill(id)
			}
			c.Must(c.Local.StartAll())
			awaitGroups(c, 3)
			c.Verify(path)
		})
	}
}

func TestGroupsElect(t *testing.T) {
	p := commonGroup(realServer(t, ""))
	p.Argv = append(p.Argv, "--raft-groups", "7")
	clustertest.FirstElection(t, p)
}

func TestDataOfOtherGroups(t *testing.T) {
	p := commonGroup(realServer(t, ""))
	data := p.Durable(t, record.Written, t.TempDir())
	c := clustertest.New(t, p)
	c.StartNode(1, append(data, "--raft-groups", "2")...)
	c.Reaches(1, 0)
	c.Must(c.Local.StopAll())
	for _, groups := range []string{"1", "3"} {
		out, err := exec.CommandContext(t.Context(), p.Argv[0], append(data, "-id", "1", "-addr", c.Hosts[0], "-frontend", "common",
			"-peers", strings.Join(c.Hosts, ":8301,")+":8301", "--raft-groups", groups)...).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "RAFT_GROUPS=2, this is") || strings.Count(string(out), "\n") != 1 {
			t.Errorf("%s groups: %v: %s", groups, err, out)
		}
	}
}
