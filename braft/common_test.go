package braft

import (
	"fmt"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"raftrig/gateway/gatewaytest"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/loadgen/nodehttp"
)

func commonGroup(server string) clustertest.Product {
	p := realGroup(server)
	p.Argv[slices.Index(p.Argv, "{peers:8300}")] = "{peers:8301}"
	p.Argv = append(p.Argv, "-shared")
	p.PeerPort = 8301
	return gatewaytest.CommonProduct(p, defaultPort, Product().Reads...)
}

func TestCommonProduct(t *testing.T) { clustertest.Run(t, commonGroup(realServer(t, ""))) }

func TestApply(t *testing.T) {
	p := commonGroup(realServer(t, ""))
	t.Run("one", func(t *testing.T) { gatewaytest.RunApply(t, p) })
	t.Run("groups", func(t *testing.T) { gatewaytest.RunApply(t, p, "--raft-groups", "4") })
}

func TestCommonFrontEnd(t *testing.T) { gatewaytest.RunCommon(t, commonGroup(realServer(t, ""))) }

func TestCommonStock(t *testing.T) {
	c := clustertest.Start(t, commonGroup(realServer(t, "")), "-profile", "stock", "-lease=false")
	gatewaytest.Conform(t, c.Hosts, defaultPort, gatewaytest.ConformOptions{})
	if s := c.Agreed().Settings; s["profile"] != "stock" || s["pipeline"] != "1" || s["memory_log"] != "" {
		t.Errorf("settings %v", s)
	}
}

// One submitting thread makes braft append entries one by one, unless server/batch.h works.
func TestCommonAppendsInBatches(t *testing.T) {
	c := clustertest.Start(t, commonGroup(realServer(t, "")))
	c.Load(100, 64)
	c.Until("a batch", func() string {
		var text string
		addr := netip.AddrPortFrom(netip.MustParseAddr(c.Hosts[c.Leader()-1]), 8301)
		err := nodehttp.Get(t.Context(), addr, "/vars/raft_apply_tasks_batch_max_counter?console=1", &text)
		if !strings.HasSuffix(strings.TrimSpace(text), " 32") {
			return fmt.Sprint(text, err)
		}
		return ""
	})
}

// With the log in memory, a snapshot has no file until a follower needs it, by when the state has changed.
func TestCommonSendsADeferredSnapshot(t *testing.T) {
	c := clustertest.Start(t, commonGroup(realServer(t, "")))
	before, leader := c.Agreed().Count, c.Leader()
	follower := leader%clustertest.Nodes + 1
	c.Kill(follower)
	end := c.Load(100, 16<<10)
	c.Await("the leader to compact its log", func(nodes []loadgen.NodeStatus) bool { return nodes[leader-1].First > 1000 })
	c.StartNode(follower)
	c.Await("the follower to install a snapshot", func(nodes []loadgen.NodeStatus) bool { return nodes[follower-1].SnapshotsInstalled > 0 })
	c.Holds(before, end())
}

// The front ends have different log entries, so neither opens the other's data.
func TestDataOfOtherFrontEnd(t *testing.T) {
	server, data := realServer(t, ""), t.TempDir()
	c := clustertest.New(t, realGroup(server))
	c.StartNode(1, "--durable", "written", "--data", data)
	c.Until("node 1 to answer", func() string {
		if err := c.Status()[0].Err; err != nil {
			return err.Error()
		}
		return ""
	})
	if err := c.Local.StopAll(); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), server, "-id", "1", "-addr", c.Hosts[0], "-frontend", "common", "-port", "8301", "-raft-port", "8300",
		"-peers", strings.Join(c.Hosts, ":8300,")+":8300", "-durable", "written", "-data", data).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "FRONTEND=common: choose another directory") || strings.Count(string(out), "\n") != 1 {
		t.Errorf("%v: %s", err, out)
	}
}
