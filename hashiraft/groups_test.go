package hashiraft

import (
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/gateway/gatewaytest"
	"raftrig/gateway/serve"
	"raftrig/internal/cluster"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

func TestCommitTimeoutGrowsWithTheGroups(t *testing.T) {
	for _, c := range []struct {
		groups int
		flags  []string
		want   time.Duration
	}{
		{2, nil, 10 * time.Millisecond},
		{256, nil, 256 * time.Millisecond},
		{4096, nil, maxGroupCommitTimeout},
		{256, []string{"-commit-timeout", "10ms"}, 10 * time.Millisecond},
	} {
		var s settings
		gatewaytest.Options(t, s.program(), 1, nil, c.flags...)
		s.fitTo(c.groups)
		if reported := s.flags.Lookup(commitTimeoutFlag).Value.String(); s.commitTimeout != c.want || reported != c.want.String() {
			t.Errorf("%+v: %v, reported as %s", c, s.commitTimeout, reported)
		}
	}
}

// A node is down until its groups need snapshots. Then all nodes crash.
func TestGroups(t *testing.T) {
	const groups = 6
	p := product.Servers()
	c := clustertest.New(t, p, slices.Concat(p.Durable(t, record.Synced, "{dir}/data"), p.QuickElections,
		[]string{"-" + serve.GroupsFlag, "6", "-snapshot-threshold", "40", "-snapshot-trailing", "10"})...)
	led := func(nodes []loadgen.NodeStatus) bool {
		return loadgen.GroupCount(nodes) == groups && cluster.Leaderless(nodes) == ""
	}
	caughtUp := func(nodes []loadgen.NodeStatus) bool {
		return led(nodes) && !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
			return n.Err != nil || cluster.Reached(n, cluster.Furthest(nodes)) != nil
		})
	}
	c.Must(c.Local.StartAll())
	c.Await("leaders", caughtUp)
	c.Kill(3)
	c.Await("new leaders", led)
	end := c.Load(20, 64)
	c.Await("compactions", func(nodes []loadgen.NodeStatus) bool {
		return nodes[0].Err == nil && !slices.ContainsFunc(nodes[0].Groups, func(g loadgen.GroupStatus) bool { return g.Count < 200 })
	})
	end()
	c.StartNode(3, "-verbose")
	c.Await("node 3 to catch up", caughtUp)
	if log, err := c.Local.Log(3, -1); err != nil || strings.Count(string(log), "Installed remote snapshot") < groups {
		t.Errorf("node 3 has not installed a snapshot in each group: %v\n%s", err, log)
	}

	r, path, stdout := c.Begin("-threads", "20", "-keys", "200", "-reads", "0.3", "-measure", "500ms", "-drain-timeout", "60s").End()
	if proof.Safety(r).Result() != check.Passed || r.Measured.OK == 0 {
		t.Error(stdout)
	}
	for id := 1; id <= clustertest.Nodes; id++ {
		c.Kill(id)
	}
	c.Must(c.Local.StartAll())
	c.Await("the restart", caughtUp)
	c.Verify(path)
}
