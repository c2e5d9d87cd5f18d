package clustertest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"raftrig/fault"
	"raftrig/internal/load/safety"
	"raftrig/internal/system/capability"
	"raftrig/internal/testutil/short"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// roundsEnv is how many faults a soak has; make soak sets it.
const roundsEnv = "RAFTRIG_SOAK_ROUNDS"

// reportSnapshots is the key in Product.Cannot of a product whose status omits its snapshots.
const reportSnapshots = "ReportSnapshots"

// rounds are as many as make soak wants, or the usual ones.
func rounds(t *testing.T, usual int) int {
	t.Helper()
	s := os.Getenv(roundsEnv)
	if s == "" {
		return usual
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < 1 {
		t.Fatalf("ROUNDS=%s: want a number from 1", s)
	}
	return n
}

// testSoak kills, pauses and partitions nodes, one at a time, while half of the requests
// read if the product can. Each run must pass the safety check, and again after all nodes
// have restarted.
//
// Half of the faults hit a cluster with frequent snapshots. The others hit one that recovers
// from its log, because a snapshot replaces a damaged log before anything has read it.
func testSoak(t *testing.T, p Product) {
	full := os.Getenv(roundsEnv) != ""
	if p.FixedLeader {
		t.Skip("Product.FixedLeader: no other node takes over")
	}
	if !p.readsLinearizably() && !full {
		t.Skip("the product has no linearizable reads: make soak runs it with writes only")
	}
	short.Skip(t, "a real cluster")
	skip := func(part, why string) { t.Run(part, func(t *testing.T) { t.Skip(why) }) }
	missing := capability.Self.Missing(capability.Filter)
	if missing != nil {
		skip("partitions", missing[0])
	}
	if why := p.Cannot[record.Written]; why != "" {
		skip("restarts", why)
	}
	cluster := func(name string, rounds int, snapshots []string) {
		t.Run(name, func(t *testing.T) {
			if missing == nil && !isolated() {
				isolate(t)
			} else {
				soak(t, p, rounds, snapshots)
			}
		})
	}
	total := rounds(t, 3)
	if p.Snapshots == nil {
		skip("snapshots", "Product.Snapshots is nil")
		cluster("log", total, nil)
		return
	}
	if full && total > 1 { // make test-slow has time for one cluster
		cluster("log", total/2, nil)
		total -= total / 2
	}
	if !t.Failed() {
		cluster("snapshots", total, p.Snapshots)
	}
}

func (p Product) readsLinearizably() bool {
	return slices.Contains(p.Client().Reads, loadgen.Linearizable)
}

// soak injects at least so many faults into a new cluster, and one of each kind. snapshots are
// the arguments with which its servers take frequent snapshots, or nil.
func soak(t *testing.T, p Product, rounds int, snapshots []string) {
	log := record.Written
	if p.Cannot[log] != "" {
		log = record.Memory
	}
	start, kinds := Start, []fault.Kind{fault.Kill, fault.Pause}
	if isolated() {
		start, kinds = startInNamespaces, append(kinds, fault.Cut)
	}
	rounds = max(rounds, len(kinds))
	c := start(t, p, slices.Concat(p.Durable(t, log, "{dir}/data"), p.QuickElections, snapshots)...)
	faults, err := c.Local.Faults()
	if err != nil {
		t.Fatal(err)
	}
	var reads []string
	if p.readsLinearizably() {
		reads = []string{"-keys", "50", "-reads", "0.5", "-consistency", "linearizable"}
	} else if _, lists := c.Sys.(loadgen.Inspector); !lists {
		t.Skip("the product neither has linearizable reads nor lists its writes")
	}
	rate, most := "2k", math.MaxInt // make soak fills each run with faults
	if os.Getenv(roundsEnv) == "" {
		rate, most = "1k", rounds // make test-slow shares the CPUs among all products
	}
	needsSnapshot := snapshots != nil
	for done, stretch := 0, 1; done < rounds && !t.Failed(); {
		before := c.Agreed().Count // the last fault is over
		window := time.Duration(stretch*min(30, 9+3*(rounds-done))) * time.Second
		// The last fault ends with the load, or it would keep its node out of the safety check.
		load, cancel := context.WithTimeout(context.Background(), window)
		t.Cleanup(cancel)
		end, over := beginUntil(t, c, append([]string{"-mode", "open", "-rate", rate, "-lanes", "2", "-measure", window.String()}, reads...)...)
		if !c.underWay(before, over) {
			_, _, stdout := end()
			t.Fatalf("the run ended before its 100th write: %s", stdout)
		}
		var did []string
		for done+len(did) < most && load.Err() == nil {
			kind, id := kinds[(done+len(did))%len(kinds)], 1+rand.IntN(Nodes)
			if l := loadgen.Leading(c.Status()); l != nil && rand.IntN(3) > 0 {
				id = l.Node
			}
			writes := uint64(200)
			if needsSnapshot && kind == fault.Kill {
				writes = 1000 // more than Product.Snapshots keeps: etcd only stores those that it receives
			}
			if !c.hurt(faults, kind, id, writes, load.Done(), over) {
				break
			}
			did = append(did, fmt.Sprint(kind, " ", id))
		}
		r, path, _ := end()
		t.Logf("%s: %s: %s", cmp.Or(strings.Join(did, ", "), "no complete fault"), r.Proof.State, r.Proof.Text)
		if needsSnapshot && len(did) > 0 && r.Proof.State != record.Violated && p.Cannot[reportSnapshots] == "" {
			c.awaitSnapshot("a snapshot to restart from", func(n loadgen.NodeStatus) bool { return n.Snapshot > 0 })
			needsSnapshot = false
		}
		// The check may meet the last fault's election. Without reads, verify repeats all of it.
		leftToVerify := reads == nil && log != record.Memory && r.Proof.State == record.Unchecked
		if r.Proof.State != record.Held && !leftToVerify {
			t.Errorf("a correct system did not pass the safety check: %s", r.Proof.State)
			if h, err := history.Open(path); err == nil {
				if _, v := h.Check(); v != nil {
					h.Print(t.Output(), v.Ops)
				}
			}
		} else if log != record.Memory {
			err := c.verifyRestarted(path)
			if err != nil && snapshots != nil && p.SnapshotLoop != "" && c.lagging() {
				t.Logf("%v\nrestarting again, because %s", err, p.SnapshotLoop)
				err = c.verifyRestarted(path)
			}
			if err != nil {
				t.Error(err)
			}
		}
		if done += len(did); len(did) == 0 {
			stretch *= 2 // until a fault fits into a run, or exceeds Patience and fails the test
		}
	}
	if needsSnapshot && !t.Failed() {
		t.Skipf("%s: %s", safety.NoSnapshot, p.Cannot[reportSnapshots])
	}
}

// awaitSnapshot waits until some node's status shows that Product.Snapshots has taken effect.
func (c *Cluster) awaitSnapshot(what string, shows func(loadgen.NodeStatus) bool) {
	c.TB.Helper()
	what += fmt.Sprintf(" (check Product.Snapshots, or set Product.Cannot[%q])", reportSnapshots)
	c.during(nil, what, func(nodes []loadgen.NodeStatus) bool { return slices.ContainsFunc(nodes, shows) })
}

// verifyRestarted restarts all nodes, and checks that they have the writes of a record.
func (c *Cluster) verifyRestarted(path string) error {
	c.TB.Helper()
	c.restartAll()
	status, stdout, stderr := c.Client("verify", "-record", path, "-wait", "60s")
	if status != 0 || !c.product.readsLinearizably() && !strings.Contains(stdout, "3 of 3 nodes have each of ") {
		return fmt.Errorf("after a restart of all nodes: exit status %d: %s%s", status, stdout, stderr)
	}
	return nil
}

// lagging reports whether a node has a snapshot, nothing after it, and less than the leader.
func (c *Cluster) lagging() bool {
	nodes := c.Status()
	l := loadgen.Leading(nodes)
	return l != nil && slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
		return n.Err == nil && n.Snapshot > 0 && n.Applied <= n.Snapshot && n.Applied < l.Applied
	})
}

// restartAll kills all nodes before it starts any, so each has only its own disk to recover from.
func (c *Cluster) restartAll() {
	c.TB.Helper()
	for id := 1; id <= Nodes; id++ {
		c.Kill(id)
	}
	c.start()
}

// hurt a node until the others have applied so many writes without it, and wait until it has
// caught up. False: the load or the run ended first, and the fault does not count.
func (c *Cluster) hurt(faults fault.Maker, kind fault.Kind, id int, writes uint64, loadOver, runOver <-chan struct{}) bool {
	c.TB.Helper()
	until := func(over <-chan struct{}, what string, f func(nodes []loadgen.NodeStatus) bool) bool {
		return c.during(over, fmt.Sprintf("%s (%s %d)", what, kind, id), f)
	}
	// Clients reach all nodes.
	f := fault.Fault{Kind: kind, Nodes: []int{id}}
	if kind == fault.Cut {
		f.Others = slices.DeleteFunc([]int{1, 2, 3}, func(other int) bool { return other == id })
	}
	undo, err := faults.Begin(context.Background(), f)
	if err != nil {
		c.TB.Fatal(err)
	}
	var count uint64 // of the others
	most := func(nodes []loadgen.NodeStatus) (most uint64) {
		for _, n := range nodes {
			if n.Node != id {
				most = max(most, n.Count)
			}
		}
		return most
	}
	went := until(loadOver, "the others to go on", func(nodes []loadgen.NodeStatus) bool {
		if count == 0 {
			count = most(nodes)
		}
		return most(nodes) > count+writes
	})
	// A partition that began as the load ended may have met no packet.
	if err := undo(context.Background()); err != nil && (went || !errors.Is(err, fault.ErrUnmet)) {
		c.TB.Fatalf("%s %d: %v", kind, id, err)
	}
	if kind == fault.Kill {
		c.product.Form(c)
	}
	count = 0
	return went && until(runOver, "the node to catch up", func(nodes []loadgen.NodeStatus) bool {
		if count == 0 {
			count = most(nodes)
		}
		l := loadgen.Leading(nodes)
		return l != nil && !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
			return n.Err != nil || n.Leader != l.Node || n.Count < count
		})
	})
}
