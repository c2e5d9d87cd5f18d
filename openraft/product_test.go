package openraft

import (
	"strings"
	"testing"

	"raftrig/gateway/gatewaytest"
	"raftrig/loadgen/clustertest"
)

// quick are the server's arguments with which a follower stands for election
// within a second or so.
var quick = []string{"--election-timeout", "1s"}

func product(tb testing.TB) clustertest.Product {
	clustertest.Build(tb, "openraft")
	return with(clustertest.Bin(tb, "openraft-server"))
}

// with is the product with this server.
func with(server string) clustertest.Product {
	return clustertest.Product{
		Client:         Product,
		Argv:           []string{server, "--id", "{id}", "--addr", "{addr}", "--peers", "{peers:22001}"},
		QuickElections: quick,
		Overlap:        true,
		Knob:           []string{"--workers", "2"},
		Settings:       map[string]string{"workers": "2", "heartbeat": "200ms", "election-timeout": "2s", "purge_batch_size": "1024"},
		Form:           func(c *clustertest.Cluster) { form(c) },
		Cannot:         map[string]string{"LargeValues": "a request is 1 MiB at most, with its JSON"},
	}
}

// form runs init-cluster and returns what it printed.
func form(c *clustertest.Cluster) string {
	c.TB.Helper()
	status, out, errs := c.Client("init-cluster", "-wait", "60s")
	if status != 0 {
		c.TB.Fatalf("init-cluster: exit status %d: %s%s", status, out, errs)
	}
	return out
}

func TestProduct(t *testing.T) { clustertest.Run(t, product(t)) }

func common(p clustertest.Product) clustertest.Product {
	return gatewaytest.CommonProduct(p, defaultPort, p.Client().Reads...)
}

func TestCommonFrontend(t *testing.T) { gatewaytest.RunCommon(t, common(product(t))) }

func TestApply(t *testing.T) { gatewaytest.RunApply(t, common(product(t))) }

func TestNull(t *testing.T) {
	clustertest.BuildTarget(t, "openraft", "null")
	p := common(product(t))
	p.Argv = []string{clustertest.Bin(t, "openraft-null"), "--addr", "{addr}", "--apply"}
	c := clustertest.New(t, p)
	c.StartNode(1)
	c.Reaches(1, 0)
	gatewaytest.Conform(t, c.Hosts[:1], defaultPort, gatewaytest.ConformOptions{})
}

// Of servers that have been started, node 1 leads; init-cluster may be run
// again; a node that lost its log with its process joins anew.
func TestInitRealCluster(t *testing.T) {
	c := clustertest.Start(t, product(t), quick...)
	if leader := c.Leader(); leader != 1 {
		t.Errorf("node %d leads", leader)
	}
	if text := form(c); strings.Count(text, "\n") != 1 || !strings.Contains(text, "nodes 1,2,3 vote") {
		t.Errorf("the second time: %s", text)
	}
	for _, to := range []int{1, 2, 1} {
		if err := c.Sys.TransferLeader(t.Context(), to); err != nil || c.Leader() != to {
			t.Errorf("transfer to node %d: %v", to, err)
		}
	}
	c.Kill(3)
	c.StartNode(3)
	c.Agreed()
	c.Kill(1)
	c.Until("another leader", func() string {
		if l := c.Leader(); l == 1 {
			return "node 1"
		}
		return ""
	})
	c.StartNode(1)
	if st := c.Agreed(); st.Leader == 1 {
		t.Errorf("%+v", st)
	}
}
