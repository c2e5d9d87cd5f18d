package clustertest

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/run/safety"
	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/short"
	"raftrig/loadgen"
	"raftrig/record"
)

// roundsEnv is how many faults a soak has; make soak sets it for a product that has no Makefile,
// and so cannot be searched.
const roundsEnv = "RAFTRIG_SOAK_ROUNDS"

// The follower misses more writes than Product.Snapshots keeps, because etcd only stores the
// snapshots that it receives. With no whole second before the first step, steady state does not
// depend on the host's latency.
const (
	soakScript    = "500ms kill follower for 4s; calm pause leader until served"
	soakPartition = "; calm cut leader from nodes until served"
	soakFaults    = 3
)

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
// Every other cluster takes frequent snapshots. The others recover
// from their logs, because a snapshot replaces a damaged log before anything has read it.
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
	cluster := func(name string, snapshots []string) {
		t.Run(name, func(t *testing.T) {
			if missing == nil && !isolated() {
				isolate(t)
			} else {
				soak(t, p, snapshots)
			}
		})
	}
	if p.Snapshots == nil {
		skip("snapshots", "Product.Snapshots is nil")
	}
	for i := 0; i*soakFaults < rounds(t, soakFaults) && !t.Failed(); i++ {
		if p.Snapshots != nil && i%2 == 0 {
			cluster("snapshots", p.Snapshots)
		} else {
			cluster("log", nil)
		}
	}
}

func (p Product) readsLinearizably() bool {
	return slices.Contains(p.Client().Reads, loadgen.Linearizable)
}

// soak runs the script on a new cluster. snapshots are the arguments with which its servers take
// frequent snapshots, or nil.
func soak(t *testing.T, p Product, snapshots []string) {
	log := record.Written
	if p.Cannot[log] != "" {
		log = record.Memory
	}
	start, script := Start, soakScript
	if isolated() {
		start, script = startInNamespaces, script+soakPartition
	}
	c := start(t, p, slices.Concat(p.Durable(t, log, "{dir}/data"), p.QuickElections, snapshots)...)
	var reads []string
	if p.readsLinearizably() {
		reads = []string{"-keys", "50", "-reads", "0.5", "-consistency", "linearizable"}
	} else if loadgen.CapabilitiesOf(c.Sys).Safety.Inspector == nil {
		t.Skip("the product neither has linearizable reads nor lists its writes")
	}
	c.makesFaults()
	r, path, stdout := c.Begin(append([]string{"-mode", "open", "-rate", "600", "-lanes", "2", "-measure", "1s", "-faults", script}, reads...)...).End()
	t.Logf("%+v\n%+v", proof.Safety(r), proof.Liveness(r))
	if problems := soakProblems(r); problems != nil || !c.confirms(r) {
		t.Fatalf("%s\n%s", strings.Join(problems, "\n"), stdout)
	}
	if proof.Liveness(r) == nil {
		t.Error("the run had no liveness check")
	}
	if snapshots != nil && p.Cannot[reportSnapshots] == "" {
		c.awaitSnapshot("a snapshot to restart from", func(n loadgen.NodeStatus) bool { return n.Snapshot > 0 })
	}
	if log != record.Memory {
		err := c.verifyRestarted(path)
		if err != nil && snapshots != nil && p.SnapshotLoop != "" && c.lagging() {
			t.Logf("%v\nrestarting again, because %s", err, p.SnapshotLoop)
			err = c.verifyRestarted(path)
		}
		c.Must(err)
	}
	if why := p.Cannot[reportSnapshots]; snapshots != nil && why != "" {
		t.Skipf("%s: %s", safety.NoSnapshot, why)
	}
}

// soakProblems lists why a run of the script is no pass. Pre-vote is not required.
func soakProblems(r *record.Run) (problems []string) {
	if !proof.Safety(r).Corroborated() {
		problems = append(problems, "a correct system did not pass the safety check: "+r.Proof.State)
	}
	for _, f := range r.Faults {
		if f.Unmade() {
			problems = append(problems, f.Name()+": "+f.Err)
		} else if died := f.Died(); died != "" {
			problems = append(problems, f.Name()+": "+died)
		}
	}
	for _, p := range proof.Liveness(r).Among([]string{proof.Serves, proof.Recovers}).With(check.Violated) {
		problems = append(problems, p.Name()+": "+p.Text)
	}
	return problems
}

// awaitSnapshot waits until some node's status shows that Product.Snapshots has taken effect.
func (c *Cluster) awaitSnapshot(what string, shows func(loadgen.NodeStatus) bool) {
	c.TB.Helper()
	what += fmt.Sprintf(" (check Product.Snapshots, or set Product.Cannot[%q])", reportSnapshots)
	c.Await(what, func(nodes []loadgen.NodeStatus) bool { return slices.ContainsFunc(nodes, shows) })
}

// verifyRestarted restarts all nodes, and checks that they have the writes of a record.
func (c *Cluster) verifyRestarted(path string) error {
	c.TB.Helper()
	c.RestartAll()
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
