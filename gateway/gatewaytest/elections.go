package gatewaytest

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"raftrig/gateway/serve"
	"raftrig/internal/cluster"
	"raftrig/internal/results"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// withGroups returns the product's servers with so many Raft groups, or skips the test.
func (p Product) withGroups(tb testing.TB, groups int) clustertest.Product {
	tb.Helper()
	if p.Server().StartGroups == nil {
		tb.Skip("serve.Program.StartGroups is nil")
	}
	servers := p.Servers()
	servers.Argv = append(servers.Argv, "-"+serve.GroupsFlag, strconv.Itoa(groups))
	return servers
}

// testGroupsElect is clustertest.FirstElection for several groups.
func testGroupsElect(t *testing.T, p Product) {
	servers := p.withGroups(t, 7)
	if !p.Campaigns {
		t.Skip("the product does not campaign on request")
	}
	t.Run(record.Tuned, func(t *testing.T) { clustertest.FirstElection(t, servers) })
	t.Run(record.Memory, func(t *testing.T) { testEmptyNodeDoesNotCampaign(t, servers) })
	if p.Server().Stock != nil {
		t.Run(record.Stock, func(t *testing.T) {
			stock := servers
			stock.Keeps = func(_, dir string) []string { // every library can sync
				return []string{"-profile", record.Stock, "--durable", record.Synced, "--data", dir}
			}
			clustertest.FirstElection(t, stock)
		})
	}
}

// A node that restarts with its logs in memory is as empty as a new one, and its start also
// waits for the leaders. The other nodes must not notice that.
func testEmptyNodeDoesNotCampaign(t *testing.T, p clustertest.Product) {
	c := clustertest.New(t, p, "-election-timeout", "60s")
	c.Must(c.Local.StartAll())
	awaitLeaders(c, "50s")
	before := c.Await("equal replicas of each group", level)
	c.Kill(2)
	c.StartNode(2)
	c.Await("node 2 to answer", cluster.AllAnswer)
	c.Client("leader", "-wait", "300ms") // it fails, because the groups that node 2 led wait for their timeout
	after := c.Await("all nodes to answer", cluster.AllAnswer)
	for _, other := range []int{0, 2} {
		if !slices.Equal(after[other].Groups, before[other].Groups) {
			t.Errorf("node %d had %+v, and now has %+v", other+1, before[other].Groups, after[other].Groups)
		}
	}
	if slices.ContainsFunc(after[1].Groups, func(g loadgen.GroupStatus) bool { return g.Leader == 2 || g.Term > before[0].Groups[0].Term }) {
		t.Errorf("node 2 has campaigned: %+v", after[1].Groups)
	}
}

// awaitLeaders does what up does after it has started the nodes.
func awaitLeaders(c *clustertest.Cluster, limit string) {
	c.TB.Helper()
	if status, _, stderr := c.Client("leader", "-wait", limit); status != 0 {
		c.TB.Fatal(stderr)
	}
}

// baselineEnv names the bin folder of another release.
const baselineEnv = "RAFTRIG_BASELINE"

// benchmarkStart reports the median time from the start of three servers with their logs in memory
// until all groups have leaders and those are balanced. With baselineEnv, the starts alternate with
// those of that release's server.
func benchmarkStart(b *testing.B, p Product, groups int) {
	sides := []side{{unit: "s-to-balanced", servers: p.withGroups(b, groups)}}
	if bin := os.Getenv(baselineEnv); bin != "" {
		baseline := p.withGroups(b, groups)
		baseline.Argv[0] = filepath.Join(bin, p.Server().Name+"-server")
		sides = append(sides, side{unit: "baseline-s-to-balanced", servers: baseline})
	}
	for b.Loop() {
		for i := range sides {
			sides[i].seconds = append(sides[i].seconds, timeStart(b, sides[i].servers).Seconds())
		}
	}
	for _, s := range sides {
		b.Logf("%s: %.2f", s.unit, s.seconds)
		b.ReportMetric(results.Median(s.seconds), s.unit)
	}
	b.ReportMetric(0, "ns/op")
}

type side struct {
	unit    string
	servers clustertest.Product
	seconds []float64
}

func timeStart(b *testing.B, p clustertest.Product) time.Duration {
	c := clustertest.New(b, p)
	began := time.Now()
	c.Must(c.Local.StartAll())
	awaitLeaders(c, "60s")
	_, err := (&cluster.Cluster{System: c.Sys}).Balance(b.Context())
	took := time.Since(began)
	c.Must(err)
	for id := 1; id <= clustertest.Nodes; id++ {
		c.Kill(id)
	}
	return took
}
