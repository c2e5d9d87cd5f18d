package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/internal/testkit/noise"
	"raftrig/loadgen"
)

// FollowerReads tests READ_FROM=all on a product whose followers serve local reads. Where they
// serve linearizable ones too, those have to pass the safety check, also while a follower dies.
// Elsewhere they have to be refused before the run.
func FollowerReads(t *testing.T, p Product) {
	c := Start(t, p)
	level := loadgen.Linearizable
	args := func() []string {
		return []string{"-threads", "20", "-keys", "20", "-reads", "0.7", "-read-from", "all", "-consistency", level.String()}
	}
	if !slices.Contains(p.FollowerReads, level) {
		status, _, stderr := c.Client("", append(args(), "-leader", "0", "-out", t.TempDir())...)
		if status != 2 || strings.Count(stderr, "\n") != 1 || !strings.Contains(stderr, "does not serve linearizable reads") {
			t.Errorf("exit status %d: %s", status, stderr)
		}
		level = loadgen.Local
	}
	r, stdout := served(t, c, 300*time.Millisecond, args()...)
	if len(r.Readers) != Nodes || !c.confirms(r) || r.Identity()["client.read-from"] != "all" {
		t.Fatalf("%+v: %s", r.Readers, stdout)
	}
	for _, x := range r.Readers {
		if x.Served > 0 && (x.Latency == nil || x.Latency.Count != x.Served) {
			t.Errorf("node %d served %d reads, with the latencies %+v", x.Node, x.Served, x.Latency)
		}
		if r.Rerouted() > 0.5 || x.Served == 0 && r.Measured.OK > 100 || !strings.Contains(stdout, fmt.Sprintf("served %d read", x.Served)) {
			noise.Errorf(t, "%+v: %s", x, stdout) // a node may have stalled for all of the window
		}
	}

	follower := c.Leader()%Nodes + 1
	before := c.Agreed().Count
	run := c.Begin(slices.Concat(args(), longDrain, []string{"-measure", "5s"})...)
	if !run.underWay(before) {
		noise.Fatalf(t, "the run was over before node %d could be killed", follower)
	}
	c.Kill(follower)
	killed := time.Now()
	r, _, stdout = run.End()
	if killed.Sub(r.Started).Seconds() > r.MeasuredS {
		noise.Errorf(t, "the load was over before node %d was killed", follower)
	}
	if r.Rig.Interrupted || proof.Violated(r) || r.Measured.NoReply > 0 {
		t.Errorf("after the death of node %d: %s", follower, stdout)
	}
}
