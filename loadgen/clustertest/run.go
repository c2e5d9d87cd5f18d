package clustertest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fault"
	"raftrig/internal/host/wire"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/system/exit"
	"raftrig/internal/testkit/noise"
	"raftrig/internal/testkit/scenario"
	"raftrig/loadgen"
	"raftrig/loadgen/conformance"
	"raftrig/loadgen/follow"
	"raftrig/record"
)

// Run runs all tests.
func Run(t *testing.T, p Product) {
	var all []scenario.Scenario
	add := func(name string, kind scenario.Kind, f func(*testing.T, Product)) {
		all = append(all, scenario.Scenario{Name: name, Kind: kind, Test: func(t *testing.T) {
			if why := p.Cannot[name]; why != "" {
				t.Skip(why)
			}
			f(t, p)
		}})
	}
	add("Conformance", scenario.Alone, testConformance) // it counts the process's allocations
	add("RunAndVerify", scenario.Busy, testRunAndVerify)
	add("LargeValues", scenario.Busy, testLargeValues)
	add("VerifyFindsAForgottenRequest", scenario.Busy, testVerifyFindsAForgottenRequest)
	add("Transfers", scenario.Busy, testTransfers)
	add("FollowerComesBack", scenario.Busy, testFollowerComesBack)
	add("IdleConnections", scenario.Busy, testIdleConnections)
	add("Soak", scenario.Busy, testSoak)
	add("LeaderKilledInMidRun", scenario.Waiting, testLeaderKilledInMidRun)
	add("KilledWithData", scenario.Waiting, testKilledWithData)
	add("StallInMidRun", scenario.Waiting, testStallInMidRun)
	add("FirstElection", scenario.Waiting, FirstElection)
	add("NodeDown", scenario.Waiting, testNodeDown)
	add("NobodyAnswers", scenario.Waiting, testNobodyAnswers)
	add("Identity", scenario.Waiting, testIdentity)
	add("ReplaceLeader", scenario.Waiting, testReplaceLeader)
	scenario.Run(t, p.Overlap, all)
}

// The client that measures the product, on the cluster that it measures.
func testConformance(t *testing.T, p Product) {
	c := Start(t, p, p.QuickElections...)
	target := p.Conformance
	target.Dial = c.Sys.Dial
	target.Stall = func(testing.TB) func() {
		l := c.Leader()
		c.Signal(l, unix.SIGSTOP)
		return func() { c.Signal(l, unix.SIGCONT) }
	}
	if !p.FixedLeader {
		target.KillLeader = func(testing.TB) func() {
			l := c.Leader()
			c.Kill(l)
			return func() { c.StartNode(l) }
		}
	}
	target.Applied = func(testing.TB) uint64 { return c.Agreed().Count }
	conformance.Run(t, target)
}

// PendingRun is a run of the client program that has begun.
type PendingRun struct {
	c    *Cluster
	dir  string
	over chan struct{} // closed when the fields below are set

	status         int
	stdout, stderr string
}

// Begin starts a run in this process.
func (c *Cluster) Begin(args ...string) *PendingRun {
	p := &PendingRun{c: c, dir: c.TB.TempDir(), over: make(chan struct{})}
	go func() {
		defer close(p.over)
		p.status, p.stdout, p.stderr = c.Client("", append([]string{"-out", p.dir, "-pace", "park", "-leader", "0", "-warmup", "0"}, args...)...)
	}()
	c.TB.Cleanup(func() { <-p.over })
	return p
}

// End waits for the run, which may be INVALID. It returns the record, its path, and the summary.
func (p *PendingRun) End() (r *record.Run, path, stdout string) {
	tb := p.c.TB
	tb.Helper()
	<-p.over
	records, err := filepath.Glob(filepath.Join(p.dir, "*.json"))
	if err != nil || len(records) != 1 {
		tb.Fatalf("exit status %d, records %v, %v: %s%s", p.status, records, err, p.stdout, p.stderr)
	}
	r, err = record.Read(records[0])
	p.c.Must(err)
	if !r.Measured.Balanced() || r.Rig.Violations != 0 {
		tb.Errorf("%+v %+v", r.Measured, r.Rig)
	}
	if starved(r) {
		noise.Fatalf(tb, "the client stalled for %.0f s, and its script timed out: %s%s", r.Rig.AwayS, p.stdout, p.stderr)
	} else if proof.Violated(r) {
		if p.status != exit.Failure {
			tb.Errorf("exit status %d after a safety violation: %s%s", p.status, p.stdout, p.stderr)
		}
	} else if p.status != exit.OK && p.status != exit.Invalid && !onlyLivenessFailed(r) {
		tb.Fatalf("exit status %d: %s%s", p.status, p.stdout, p.stderr)
	}
	return r, records[0], p.stdout
}

// confirms reports whether the safety check has confirmed a run's writes as far as the product
// allows: on the nodes if they can list them, and otherwise by the reads.
func (c *Cluster) confirms(r *record.Run) bool {
	lists := loadgen.CapabilitiesOf(c.Sys).Safety.Inspector != nil
	checks := proof.Safety(r)
	return checks.Corroborated() && (!lists || checks.Get(proof.Writes).Result == check.Passed)
}

// starved reports whether a script's step, which the client drives, timed out while the client
// had no CPU for a quarter of the run, although the cluster passed the safety check.
func starved(r *record.Run) bool {
	return proof.Safety(r).Corroborated() && r.Rig.AwayS > r.MeasuredS/4 && slices.ContainsFunc(r.Faults, func(f record.Fault) bool {
		return strings.HasSuffix(f.Err, context.DeadlineExceeded.Error()) || f.Membership != nil && f.Membership.TimedOut
	})
}

// underWay waits until a run has added 100 requests to the count before it. It returns
// false if the run ends first, which happens on a host that stalls for seconds.
func (p *PendingRun) underWay(before uint64) (ok bool) {
	p.c.TB.Helper()
	p.c.Await("the run's first requests", func(nodes []loadgen.NodeStatus) bool {
		select {
		case <-p.over:
			return true
		default:
		}
		ok = slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Count >= before+100 })
		return ok
	})
	return ok
}

// onlyLivenessFailed reports whether that explains a client's failure. The caller judges the properties.
func onlyLivenessFailed(r *record.Run) bool {
	return r.Rig.Fault == "" && r.Unrecovered() == nil && proof.LivenessViolation(r) != nil
}

// Verify fails the test unless the nodes have what was acknowledged in the record at path.
func (c *Cluster) Verify(path string) {
	c.TB.Helper()
	status, stdout, stderr := c.Client("verify", "-record", path, "-wait", "60s")
	if status != exit.OK || !strings.Contains(stdout, "verify: OK: ") {
		c.TB.Errorf("verify: exit status %d: %s%s", status, stdout, stderr)
	}
}

// verified is End and Verify.
func (p *PendingRun) verified() (*record.Run, string) {
	p.c.TB.Helper()
	r, path, stdout := p.End()
	p.c.Verify(path)
	return r, stdout
}

// served makes a closed-loop run in which requests are acknowledged, and verifies it. The
// window is short, so it is lengthened if the host stalls for all of it.
func served(t *testing.T, c *Cluster, window time.Duration, args ...string) (*record.Run, string) {
	t.Helper()
	for ; ; window *= 4 {
		r, stdout := c.Begin(slices.Concat(args, longDrain, []string{"-measure", window.String()})...).verified()
		if r.Measured.OK > 0 {
			return r, stdout
		}
		if r.Measured.Offered > 0 && !elected(r) || window > 10*time.Second {
			t.Fatalf("%v: nothing was acknowledged: %s", args, stdout)
		}
	}
}

// longDrain makes a run wait for its last replies. An open loop then sends and completes the
// same requests however slow the host is.
var longDrain = []string{"-drain-timeout", "60s"}

// elected reports whether a run saw an election, or could not tell because a node was silent.
func elected(r *record.Run) bool {
	c := r.Cluster
	return c.LeaderBefore == 0 || c.LeaderAfter != c.LeaderBefore || c.TermAfter != c.TermBefore
}

// Runs of both modes, and with reads of each level; then verify: what was acknowledged
// is there. Node 2 leads where the product can have that.
func testRunAndVerify(t *testing.T, p Product) {
	c := Start(t, p)
	movable := !errors.Is(c.Sys.TransferLeader(t.Context(), 2), errors.ErrUnsupported)
	runs := [][]string{
		{"-mode", "closed", "-threads", "20"},
		{"-mode", "open", "-rate", "2k", "-burst", "5", "-lanes", "2"},
	}
	for _, how := range p.Client().Reads {
		runs = append(runs, []string{"-threads", "20", "-reads", "0.5", "-consistency", how.String()})
	}
	if len(p.Client().Reads) > 0 { // first, while the store is empty
		r, stdout := served(t, c, 100*time.Millisecond, "-preload", "-keys", "300", "-reads", "1", "-threads", "5")
		if r.Reads.Misses > 0 || !c.confirms(r) {
			t.Errorf("%+v: %s", r.Reads, stdout)
		}
	}
	for _, args := range runs {
		if movable {
			c.Transfer(2) // it repeats a transfer that times out more often than a run does
		}
		term := c.Term()
		r, stdout := served(t, c, 250*time.Millisecond, append(args, "-warmup", "50ms", "-leader", "2")...)
		if r.Measured.Failed > 0 || movable && r.Cluster.LeaderAfter != 2 || !strings.Contains(stdout, "leader node ") {
			noise.ErrorfIf(t, elected(r) || c.Term() != term, "%v: %+v %+v: %s", args, r.Measured, r.Cluster, stdout)
		}
		if r.Cluster.Durable != record.Memory || r.Cluster.Nodes[0].Version == "" {
			t.Errorf("%v: %+v: %s", args, r.Cluster, stdout)
		}
		if loadgen.CapabilitiesOf(c.Sys).Safety.Inspector != nil && !c.confirms(r) {
			t.Errorf("%v: %+v", args, r.Proof)
		}
	}
}

// Values of 1 MiB in both modes, and nothing is lost. The keys are few because every safety
// check reads each of them from each node.
func testLargeValues(t *testing.T, p Product) {
	if size := p.Client().Size; size != 0 {
		t.Skipf("Size in loadgen.Product: each request has %d bytes", size)
	}
	c := Start(t, p.Bulk(t))
	large := []string{"-size", "1M", "-keys", "6"}
	if r, stdout := served(t, c, 20*time.Millisecond, append(large, "-threads", "6")...); !strings.Contains(stdout, "1048576 B") {
		t.Errorf("%+v: %s", r.Measured, stdout)
	}
	// Small values after large ones: keys that are only read still hold 1 MiB.
	if len(p.Client().Reads) > 0 {
		if r, stdout := c.Begin(slices.Concat(longDrain, []string{"-mode", "open", "-rate", "100", "-reads", "1", "-keys", "8", "-measure", "200ms"})...).verified(); !c.confirms(r) {
			t.Errorf("%+v: %s", r.Proof, stdout)
		}
	}
	// One burst, of more than a log segment or a batch holds (64 MiB).
	r, stdout := c.Begin(slices.Concat(large, longDrain, []string{"-mode", "open", "-rate", "700", "-burst", "70", "-measure", "100ms"})...).verified()
	if r.Measured.Offered != 70 || r.Measured.OK == 0 {
		noise.ErrorfIf(t, r.Measured.Offered == 70 && c.Term() != r.Cluster.TermBefore, "%+v: %s", r.Measured, stdout)
	}
}

// A state machine that forgets one request is found.
func testVerifyFindsAForgottenRequest(t *testing.T, p Product) {
	if p.Forgets == nil {
		t.Skip("Product.Forgets is nil")
	}
	c := New(t, p)
	c.StartNode(1)
	c.StartNode(2)
	c.StartNode(3, p.Forgets...)
	c.Leader()
	r, path, stdout := c.Begin(slices.Concat(longDrain, []string{"-mode", "open", "-rate", "2k", "-burst", "20", "-measure", "200ms"})...).End()
	if r.Measured.OK != r.Measured.Offered { // an unanswered write makes up for the forgotten one
		noise.ErrorfIf(t, c.Term() != r.Cluster.TermBefore, "%+v: %s", r.Measured, stdout)
		return
	}
	c.Await("the nodes to reach one index", func(n []loadgen.NodeStatus) bool {
		return allAnswer(n) && n[0].Applied == n[1].Applied && n[0].Applied == n[2].Applied
	})
	finds(c, path, "node 3 has applied ", ": 1 are lost", "nodes 1 and 3 differ at index ")
}

// The leader stands still for half a second. Open mode goes on by the clock and
// its latency covers the stall, which the default timeouts bear.
func testStallInMidRun(t *testing.T, p Product) {
	c := Start(t, p)
	const rate, stall = 200, 500 * time.Millisecond
	for window := 2 * time.Second; ; window *= 2 {
		leader, before, hostStalled := c.Leader(), c.Agreed().Count, noise.Watch(t)
		run := c.Begin(slices.Concat(longDrain, []string{"-mode", "open", "-rate", strconv.Itoa(rate), "-measure", window.String()})...)
		run.underWay(before)
		began := time.Now()
		c.Signal(leader, unix.SIGSTOP)
		stopped := time.Now()
		time.Sleep(stall) // the fault itself, nothing is waited for
		c.Signal(leader, unix.SIGCONT)
		stood := time.Since(began)
		r, _ := run.verified()
		if want := int64(rate * window.Seconds()); r.Measured.Offered != want {
			t.Errorf("offered %d, want %d", r.Measured.Offered, want)
		}
		if stopped.Add(stall).After(r.Started.Add(window)) && window < time.Minute {
			continue // the test was too late for the window
		}
		if max, _ := r.Latency.At(100); max.US < float64(stall.Microseconds())*0.9 {
			noise.ErrorfIf(t, r.Cluster.LeaderBefore != leader, "latency max %v us does not cover a stall of %v", max.US, stall)
		}
		if elected(r) && stood < 2*stall { // as long as was meant
			noise.ErrorfIf(t, hostStalled(), "an election during a stall of %v: %+v", stood, r.Cluster)
		}
		return
	}
}

// faultEnv is held by the test that has set wire.FaultsEnv, which the whole process shares.
var faultEnv sync.Mutex

// makesFaults has the client's scripts of faults done to c, until the test is over.
func (c *Cluster) makesFaults() {
	c.TB.Helper()
	maker, err := c.Local.Faults()
	c.Must(err)
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	c.Must(err)
	faultEnv.Lock()
	c.TB.Cleanup(faultEnv.Unlock)
	c.TB.Setenv(wire.FaultsEnv, strconv.Itoa(ends[0])) // the client closes it
	server, done := os.NewFile(uintptr(ends[1]), "faults"), make(chan error)
	go func() { done <- fault.Serve(maker, server) }()
	c.TB.Cleanup(func() {
		server.Close()
		if err := <-done; err != nil {
			c.TB.Error(err)
		}
	})
}

// The leader killed in mid-run by a script of faults: another takes over, the node comes
// back, what that cost is told, and nothing acknowledged is lost.
func testLeaderKilledInMidRun(t *testing.T, p Product) {
	if p.FixedLeader {
		t.Skip("Product.FixedLeader: no other node takes over")
	}
	c := Start(t, p, p.QuickElections...)
	c.makesFaults()
	// With a whole second before the fault, the run would wait up to a minute for that second's
	// latency to return, which depends on the host.
	r, stdout := c.Begin("-mode", "open", "-rate", "200", "-measure", "1s", "-faults", "500ms kill leader for 3s").verified()
	if r.Cluster.LeaderAfter == r.Cluster.LeaderBefore && r.Cluster.TermAfter == r.Cluster.TermBefore {
		t.Errorf("%+v", r.Cluster)
	}
	if len(r.Faults) != 1 || len(r.Events) == 0 || len(r.Tenths) < 55 {
		t.Fatalf("faults %+v, events %+v, %d tenths: %s", r.Faults, r.Events, len(r.Tenths), stdout)
	}
	if proof.Violated(r) || len(p.Client().Reads) > 0 && !regexp.MustCompile(`probe's [1-9]\d* reads and [1-9]`).MatchString(r.Proof.History.Text) {
		t.Errorf("%+v", r.Proof)
	}
	f := r.Faults[0]
	if f.Status() == record.FaultDuringOutage && r.Rig.AwayLongestS >= 0.1 {
		noise.Fatalf(t, "the host stalled the client, and the servers just before the kill: %s", stdout)
	}
	busy := f.Status() == record.FaultClientStalled // this host, and not what is tested
	if f.Err != "" && !busy || len(f.Nodes) != 1 || f.UndoneAtS == nil || f.ElectedS == nil || f.CaughtUpS == nil || f.BackS == nil {
		t.Fatalf("%+v: %s", f, stdout)
	}
	// The kill causes one election, and the host may cause more.
	unplanned := r.Cluster.TermAfter != r.Cluster.TermBefore+1
	if f.Nodes[0] != r.Cluster.LeaderBefore {
		noise.ErrorfIf(t, unplanned, "node %d led: %+v: %s", r.Cluster.LeaderBefore, f, stdout)
	}
	// The lane has its own account of the longest time without an answer, which an error
	// ends as well. More may be lost than in that: the node that comes back may depose the
	// new leader.
	if !busy && (f.OutageS < r.Silence.S-0.01 || f.LostS == 0) {
		t.Errorf("%+v, and %+v: %s", f, r.Silence, stdout)
	}
	if strings.Contains(stdout, "  leader: ") || strings.Contains(stdout, "  errors: ") {
		noise.ErrorfIf(t, unplanned, "INVALID for what was asked for: %s", stdout)
	}
}

// The leadership goes round under load: the client follows, nothing fails for
// having come to the wrong node, and nothing is lost.
func testTransfers(t *testing.T, p Product) {
	c := Start(t, p)
	c.Transfer(c.Leader()) // it leads
	c.Transfer(c.Leader()%Nodes + 1)
	if err := c.Sys.TransferLeader(t.Context(), Nodes+1); err == nil {
		t.Errorf("a transfer to node %d", Nodes+1)
	}
	before := c.Agreed().Count
	end := c.Load(50, smallSize)
	longest := time.Duration(0)
	for round := range 9 {
		since := time.Now()
		c.Transfer(1 + round%Nodes)
		longest = max(longest, time.Since(since))
		// Without this, one request could meet more transfers than follow.MaxTries allows.
		c.Reaches(1+round%Nodes, c.Leading().Count+100)
	}
	said := end()
	// Requests wait so long for a leader.
	if said[loadgen.OK] == 0 || said[loadgen.Failed] > 0 && longest < follow.Grace {
		t.Errorf("%v", said)
	}
	c.Holds(before, said)
}

// smallSize of a value, in bytes.
const smallSize = 64

// A follower that was killed catches up, while requests come and when none does:
// from the log, and by a snapshot where the leader's log no longer reaches back.
func testFollowerComesBack(t *testing.T, p Product) {
	for name, args := range map[string][]string{"log": {}, "snapshot": p.Snapshots} {
		t.Run(name, func(t *testing.T) {
			if args == nil {
				t.Skip("Product.Snapshots is nil")
			}
			c := Start(t, p, args...)
			count, term := c.Agreed().Count, c.Term()
			leader := c.Leader()
			gone := leader%Nodes + 1
			end := c.load(100, smallSize, 50*time.Millisecond)
			c.Reaches(leader, count+500)
			c.Kill(gone)
			missed := c.Leading().Count + 2000 // several times what Product.Snapshots keeps
			c.Reaches(leader, missed)
			c.StartNode(gone)
			c.Reaches(gone, missed)
			said := end()
			if said[loadgen.Failed] > 0 {
				noise.ErrorfIf(t, c.Term() != term, "%v", said)
			}
			count = c.Holds(count, said)
			if why := p.Cannot[reportSnapshots]; name == "snapshot" && why != "" {
				t.Run(reportSnapshots, func(t *testing.T) { t.Skip(why) })
			} else if name == "snapshot" {
				c.awaitSnapshot("the follower to install a snapshot", func(n loadgen.NodeStatus) bool { return n.Node == gone && n.SnapshotsInstalled > 0 })
			}

			if why := p.Cannot["FollowerComesBackToIdleCluster"]; why != "" {
				t.Skip(why)
			}
			c.Kill(gone)
			c.StartNode(gone)
			// What was on its way as the load ended may have been applied since.
			c.Holds(count, conformance.Tally{loadgen.Unknown: said[loadgen.Unknown]})
		})
	}
}

// All nodes are killed while they write, and no write that was acknowledged is
// missing. Every other time the leader dies last, with entries that nobody else has,
// and comes back when the others have a leader: it is told to cut them off, and has to
// start again after that.
func testKilledWithData(t *testing.T, p Product) {
	for _, word := range []string{record.Written, record.Synced} {
		t.Run(word, func(t *testing.T) {
			c := Start(t, p, slices.Concat(p.Durable(t, word, "{dir}/data"), p.QuickElections)...)
			for round, late := 0, 0; round < rounds(t, 2); {
				if late == 3 {
					noise.Fatalf(t, "round %d: %d runs ended before the nodes were killed", round, late)
				}
				leader, before := c.Leader(), c.Agreed().Count
				run := c.Begin("-threads", "100", "-measure", fmt.Sprint(3<<late, "s"))
				if !run.underWay(before) {
					run.verified()
					late++
					continue
				}
				order := []int{leader, leader%Nodes + 1, (leader+1)%Nodes + 1}
				last := 0 // the leader, where it dies last
				if round%2 == 0 {
					slices.Reverse(order)
					last = leader
				}
				for _, id := range order {
					if id == last {
						c.Await("the last node to give up", func(nodes []loadgen.NodeStatus) bool { return nodes[id-1].Leader == 0 })
					}
					c.Kill(id)
				}
				for _, id := range order {
					if id == last {
						c.Leader()
					}
					c.StartNode(id)
				}
				r, _ := run.verified()
				t.Logf("%d acknowledged, %d unanswered: %s", r.AckedTotal, r.Measured.Unanswered, r.Proof.Text)
				if r.Measured.Unanswered == 0 {
					late++
				} else {
					round, late = round+1, 0
				}
			}
		})
	}
}

// A node that is down is named before the run, which DEGRADED allows.
func testNodeDown(t *testing.T, p Product) {
	c := Start(t, p)
	down := c.Leader()%Nodes + 1
	c.Kill(down)
	status, stdout, stderr := c.Client("", "-out", t.TempDir())
	for _, want := range []string{fmt.Sprintf("node %d at %s:", down, c.Hosts[down-1]), "DEGRADED=1"} {
		if status != exit.Failure || !strings.Contains(stderr, want) || strings.Count(stderr, "\n") != 1 {
			t.Errorf("exit status %d, want %q: %s%s", status, want, stdout, stderr)
		}
	}
	c.Begin("-degraded", "-measure", "100ms", "-threads", "5").End()
}

// Without a server the client says so in a line, for every verb.
func testNobodyAnswers(t *testing.T, p Product) {
	c := New(t, p)
	for _, verb := range []string{"", "leader", "transfer"} {
		args := map[string][]string{"": {"-out", t.TempDir()}, "leader": {"-wait", "0s"}, "transfer": {"-to", "1"}}[verb]
		status, stdout, stderr := c.Client(verb, args...)
		if status != exit.Failure || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%q: exit status %d: %s%s", verb, status, stdout, stderr)
		}
	}
}

// Every node says how it is set, and that it is the same program as the others.
func testIdentity(t *testing.T, p Product) {
	c := Start(t, p, p.Knob...)
	first := c.Agreed()
	for _, n := range c.Await("all nodes to answer", allAnswer) {
		if !maps.Equal(n.Settings, first.Settings) || !maps.Equal(n.Build, first.Build) {
			t.Errorf("%+v and %+v", first, n)
		}
	}
	for name, want := range p.Settings {
		if got := first.Settings[name]; got != want {
			t.Errorf("started with %q, and %s is %q in %v", p.Knob, name, got, first.Settings)
		}
	}
	if why := p.Cannot[record.ElectionTimeout]; why == "" && first.Settings[record.ElectionTimeout] == "" {
		t.Errorf("no %s in %v", record.ElectionTimeout, first.Settings)
	}
	parts := 3
	if p.Argv[0] == os.Args[0] {
		parts = 2 // a test binary does not know its modules
	}
	if program := first.Build["program"]; !regexp.MustCompile("^[0-9a-f]{16}$").MatchString(program) || len(first.Build) < parts {
		t.Errorf("build %v", first.Build)
	}
}

// Connections that say nothing, or stop within their first request or after it, are
// more than a node can have, and keep neither clients nor nodes out.
func testIdleConnections(t *testing.T, p Product) {
	p.Argv = append([]string{"sh", "-c", `ulimit -n 512 && exec "$@"`, "sh"}, p.Argv...)
	c := Start(t, p, p.QuickElections...)
	idle := func(addr string, n int, hello ...string) {
		for i := range n {
			conn, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { conn.Close() })
			io.WriteString(conn, hello[i%len(hello)]) // it may be closed already
		}
	}
	for i, n := range c.Status() {
		idle(n.Addr, 600, "", "G", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00")
		if p.PeerPort != 0 {
			idle(net.JoinHostPort(c.Hosts[i], strconv.Itoa(p.PeerPort)), 60, "")
		}
	}
	c.Agreed()
	served(t, c, 100*time.Millisecond, "-threads", "5")
	follower := c.Leader()%Nodes + 1
	count := c.Agreed().Count
	end := c.load(5, smallSize, 20*time.Millisecond)
	c.Kill(follower)
	c.StartNode(follower)
	c.Reaches(follower, count+100) // it has come back, beside the idle ones
	end()
	served(t, c, 100*time.Millisecond, "-threads", "5")
}
