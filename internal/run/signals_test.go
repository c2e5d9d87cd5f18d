package run

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/results/signals"
	"raftrig/internal/run/observe"
	"raftrig/loadgen"
	"raftrig/record"
)

// lagging applies 1,000 entries per second, except for its third node.
type lagging struct {
	loadgen.System
	began time.Time
	third float64
	asked atomic.Int64
}

func (l *lagging) Status(context.Context) []loadgen.NodeStatus {
	l.asked.Add(1)
	applied := func(perS float64) uint64 { return 1 + uint64(perS*time.Since(l.began).Seconds()) }
	return []loadgen.NodeStatus{{Node: 1, Leads: true, Applied: applied(1000)}, {Node: 2, Applied: applied(1000)}, {Node: 3, Applied: applied(l.third)}}
}

// reporting has its status among its own signals.
type reporting struct{ *lagging }

func (r reporting) Poll(ctx context.Context) []loadgen.NodeStatus { return r.Status(ctx) }
func (r reporting) Observe(ctx context.Context) ([]signals.Sample, []string) {
	return observe.Status(r).Observe(ctx)
}

// observeTenSeconds runs in virtual time.
func observeTenSeconds(t *testing.T, sys loadgen.System) *record.Run {
	o := parsed(t, loadgen.Product{}, []string{"-machines", "[]"})
	conn := &connection{target: o.Target, cluster: &cluster.Cluster{System: sys}, can: loadgen.CapabilitiesOf(sys)}
	nodes := sys.Status(t.Context())
	run := &record.Run{Started: time.Now(), MeasuredS: 10, Cluster: o.Target.Reported(nodes), Measured: record.Counters{Offered: 10_000, OK: 10_000}}
	polls := newPolls(sys, nodes, 10*time.Second, true, nil)
	time.Sleep(300 * time.Millisecond)
	w := observe.Start(t.Context(), signalSources{conn: conn, nodes: nodes, polls: polls}.list(nil)...)
	time.Sleep(10*time.Second + time.Millisecond)
	run.Observed = w.Stop()
	polls.stop()
	polls.record(run)
	return run
}

func TestObservationSharesThePolls(t *testing.T) {
	for _, own := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := &lagging{began: time.Now()}
			var sys loadgen.System = l
			if own {
				own := reporting{l}
				sys = loadgen.Declare(own, loadgen.Capabilities{Observation: loadgen.Observation{Poller: own, Observe: own.Observe, ObservesStatus: true}})
			}
			nodes := observeTenSeconds(t, sys).Cluster.Nodes
			// Before the run, at both ends of the window, and after each second.
			if l.asked.Load() != 13 || len(nodes[1].Stalls) != 0 || len(nodes[2].Stalls) != 1 {
				t.Errorf("own source %v: %d polls, %+v", own, l.asked.Load(), nodes)
			}
		})
	}
}

// A replica that applies over half of the load is not absent, but it falls behind without bound.
func TestGrowingLagIsFlagged(t *testing.T) {
	for third, want := range map[float64]string{1000: "", 640: "node 3 did not sustain this load: its lag grew by 360 entries per second"} {
		synctest.Test(t, func(t *testing.T) {
			run := observeTenSeconds(t, &lagging{began: time.Now(), third: third})
			diagnose(run)
			if got, _, _ := strings.Cut(strings.Join(run.Verdict.Notes, "\n"), ","); got != want {
				t.Errorf("%v entries per second: %q, %+v", third, run.Verdict.Notes, run.Diagnosis)
			}
		})
	}
}
