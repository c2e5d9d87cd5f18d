package observe

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/record"
)

func find(o *record.Observed, name string, node, peer int) record.Signal {
	for _, s := range o.Signals {
		if s.Name == name && s.Node == node && s.Peer == peer {
			return s
		}
	}
	return record.Signal{}
}

func want(t *testing.T, what string, got []float64, want ...float64) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

// scripted reports one value of node 1 per reading, as long as it has any.
type scripted map[string][]float64

func (s scripted) Observe(context.Context) ([]signals.Sample, []string) {
	var out batch
	for name, values := range s {
		if len(values) > 0 {
			out.add(name, 1, values[0])
			s[name] = values[1:]
		}
	}
	return out, nil
}

// watchFor observes a window in virtual time.
func watchFor(t *testing.T, warmup, window time.Duration, sources ...signals.Source) (o *record.Observed) {
	synctest.Test(t, func(t *testing.T) {
		w := StartAt(t.Context(), time.Now().Add(warmup), sources...)
		time.Sleep(warmup + window)
		o = w.Stop()
	})
	return o
}

const fourReadings = 2500 * time.Millisecond

func TestCounters(t *testing.T) {
	for name, c := range map[string]struct{ syncs, start, want []float64 }{
		"reset":                  {[]float64{100, 110, 3, 8}, nil, []float64{0, 10, 13, 18}},
		"reset, already passed":  {[]float64{1, 2, 30, 31}, []float64{50, 50, 60, 60}, []float64{0, 1, 31, 32}},
		"jitter of a start time": {[]float64{1, 2, 30, 31}, []float64{50, 50, 51, 50}, []float64{0, 1, 29, 30}},
		"rounding error":         {[]float64{100, 110, 110 - 1e-12, 111}, nil, []float64{0, 10, 10, 11}},
		"not a number":           {[]float64{1, math.NaN(), math.Inf(1), 4}, nil, []float64{0, 3}},
		"a single reading":       {[]float64{5}, nil, nil},
	} {
		o := watchFor(t, 0, fourReadings, scripted{signals.Syncs: c.syncs, signals.StartTime: c.start})
		want(t, name, find(o, signals.Syncs, 1, 0).Values, c.want...)
	}
}

func TestUnreadSignalsAreNotUnsupported(t *testing.T) {
	for line, unsupported := range map[string]bool{"alarms: the server does not report them": true, "metrics: connection refused": false} {
		other := Func(func(context.Context) ([]signals.Sample, []string) { return nil, []string{line} })
		o := watchFor(t, 0, fourReadings, scripted{signals.Up: {1}, signals.Syncs: {5}}, other) // one reading of a counter makes no series
		if slices.Contains(o.Unsupported, signals.NoSpace) != unsupported || slices.Contains(o.Unsupported, signals.Syncs) {
			t.Errorf("%s: %q are unsupported", line, o.Unsupported)
		}
	}
}

func TestWindowEdges(t *testing.T) {
	skip := math.NaN()
	closing := Func(func(ctx context.Context) ([]signals.Sample, []string) {
		return []signals.Sample{{Name: signals.Up, Value: signals.OneIf(signals.IsClosing(ctx))}}, nil
	})
	o := watchFor(t, 5*time.Second, 2010*time.Millisecond, closing, scripted{
		signals.Syncs: {0, 100, 101, 102, 103}, signals.SyncLongest: {9, 8, 1, 3, 2}, signals.Pending: {0, 5, 5, 5, 0},
		signals.CPUTime: {1, skip, skip, skip, 3},
	})
	want(t, "times", find(o, signals.Syncs, 1, 0).AtS, 0, 1, 2.01)
	want(t, "a counter", find(o, signals.Syncs, 1, 0).Values, 0, 1, 3)
	want(t, "maxima, without the warm-up's", find(o, signals.SyncLongest, 1, 0).Values, 1, 3)
	want(t, "a gauge, without the drain's", find(o, signals.Pending, 1, 0).Values, 5, 5, 5)
	want(t, "a rare signal", find(o, signals.CPUTime, 1, 0).AtS, -1, 2.01)
	want(t, "closing", find(o, signals.Up, 0, 0).Values, 0, 0, 1)

	o = watchFor(t, 0, 50*time.Millisecond, scripted{signals.Syncs: {1, 3}})
	want(t, "a short window", find(o, signals.Syncs, 1, 0).Values, 0, 2)
	if o = watchFor(t, 5*time.Second, -500*time.Millisecond, scripted{signals.Up: {1, 1, 1}}); len(o.Signals) > 0 || len(o.Missing) != 1 {
		t.Errorf("stopped in the warm-up: %+v", o)
	}
}

func TestHungSourceAndInterruption(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		hung := Func(func(context.Context) ([]signals.Sample, []string) {
			<-release
			return nil, nil
		})
		healthy := Func(func(ctx context.Context) ([]signals.Sample, []string) {
			return []signals.Sample{{Name: signals.Up, Value: signals.OneIf(ctx.Err() == nil)}}, nil
		})
		ctx, cancel := context.WithTimeout(t.Context(), fourReadings)
		defer cancel()
		w := Start(ctx, hung, healthy)
		time.Sleep(4 * time.Second)
		o := w.Stop()
		want(t, "times", find(o, signals.Up, 0, 0).AtS, 0, 1, 2, 2.5)
		want(t, "values", find(o, signals.Up, 0, 0).Values, 1, 1, 1, 1)
		if len(o.Missing) != 1 {
			t.Errorf("missing: %q", o.Missing)
		}
	})
}

func TestTwoSourcesOfOneSignal(t *testing.T) {
	bothNodes := Func(func(context.Context) ([]signals.Sample, []string) {
		return []signals.Sample{{Name: signals.Applied, Node: 1, Value: 7}, {Name: signals.Applied, Node: 2, Value: 7}}, nil
	})
	o := watchFor(t, 0, fourReadings,
		scripted{signals.Syncs: {0, 1, 2, 3}, signals.CPUTime: {0, 1}, signals.Cores: {8, 8, 8, 8}, signals.Paused: {0, 0, 0, 0}, signals.Applied: {90, 90, 90, 90}},
		scripted{signals.Syncs: {0, 2, 4, 6}, signals.CPUTime: {0, 2, 4, 6}, signals.Cores: {2, 2, 2, 2}, signals.Paused: {0, 0, 1, 1}}, bothNodes)
	for name, values := range (scripted{
		signals.Syncs: {0, 1, 2, 3}, signals.CPUTime: {0, 2, 4, 6}, signals.Cores: {2, 2}, signals.Paused: {0, 0, 1, 1}, signals.Applied: {7, 7, 7, 7},
	}) {
		want(t, name, find(o, name, 1, 0).Values, values...)
	}
	o = watchFor(t, period, period/2, scripted{signals.CPUTime: {0, 1, 2}}, scripted{signals.CPUTime: {0, math.NaN(), 9}})
	want(t, "the warm-up is no coverage", find(o, signals.CPUTime, 1, 0).Values, 0, 1)
}

func TestThinningKeepsTotalsMaximaAndEvents(t *testing.T) {
	const seconds = 20_000
	s := scripted{}
	for i := range seconds + 1 {
		for name, value := range map[string]float64{
			signals.Syncs: float64(i), signals.SyncLongest: signals.OneIf(i == 777), signals.Up: signals.OneIf(i != 4321), signals.Leads: float64(i % 2),
		} {
			s[name] = append(s[name], value)
		}
	}
	o := watchFor(t, 0, seconds*time.Second-period/2, s)
	for _, s := range o.Signals {
		if n := len(s.AtS); n > maxPoints || n < maxPoints/3 || !slices.IsSorted(s.AtS) || s.AtS[n-1] != seconds-0.5 {
			t.Errorf("%s: %v", s.Name, s.AtS)
		}
	}
	want(t, "total and maximum", []float64{slices.Max(find(o, signals.Syncs, 1, 0).Values), slices.Max(find(o, signals.SyncLongest, 1, 0).Values)}, seconds, 1)
	up := find(o, signals.Up, 1, 0)
	down := max(1, slices.Index(up.Values, 0))
	want(t, "one second of downtime", up.AtS[down-1:down+2], 4320, 4321, 4322)
}

func TestLargeSourceIsBounded(t *testing.T) {
	var out batch
	var reading float64
	o := watchFor(t, 0, 5*time.Minute, Func(func(context.Context) ([]signals.Sample, []string) {
		out, reading = out[:0], reading+1
		for node := range maxSeries + 10 {
			out.add(signals.RTT, node, reading/7)
		}
		return out, []string{fmt.Sprint("error ", reading)}
	}))
	if text, err := json.Marshal(o); err != nil || len(text) > 2<<20 || len(o.Signals) != maxSeries || len(o.Missing) != maxMissing {
		t.Errorf("%d bytes, %d signals, %d missing: %v", len(text), len(o.Signals), len(o.Missing), err)
	}
}

// hanging is a cluster whose second node never answers. The third is an existing cluster's, and the fourth a spare.
type hanging struct {
	loadgen.System
	polls uint64
}

func (h *hanging) Status(ctx context.Context) []loadgen.NodeStatus {
	if !loadgen.IsPolling(ctx) {
		return nil
	}
	<-ctx.Done()
	h.polls++
	return []loadgen.NodeStatus{
		{Node: 1, Leads: true, Term: 2, Applied: h.polls, Snapshot: 100 + h.polls/3, Elapsed: time.Millisecond},
		{Node: 2, Err: ctx.Err()}, {Node: 3, Foreign: true}, {Node: 4, Err: errDown},
	}
}

func TestStatusWithHungNode(t *testing.T) {
	o := watchFor(t, 0, 3500*time.Millisecond, Members(Status(new(hanging)), func(node int) bool { return node < 4 }))
	want(t, "applied", find(o, signals.Applied, 1, 0).Values, 1, 2, 3, 4)
	want(t, "snapshots", find(o, signals.Snapshots, 1, 0).Values, 0, 0, 1, 1)
	want(t, "the leader's replies", find(o, signals.ReplyTime, 1, 0).Values, 0.001, 0.001, 0.001, 0.001)
	want(t, "the hung node's replies", find(o, signals.ReplyTime, 2, 0).Values, 2, 1, 1, 1.5)
	want(t, "up", find(o, signals.Up, 2, 0).Values, 0, 0, 0, 0)
	want(t, "an unknown index", find(o, signals.Applied, 3, 0).Values)
	want(t, "a spare", find(o, signals.Up, 4, 0).Values)
}

// pausing has a node 2 that stops in the middle of every second.
type pausing struct{}

func (pausing) Ping(_ context.Context, node int) time.Duration {
	if ms := time.Now().Nanosecond() / 1e6; node == 2 && ms >= 300 && ms < 700 {
		return time.Duration(700-ms) * time.Millisecond
	}
	return time.Millisecond
}

func TestRepliesSeePausesBetweenReadings(t *testing.T) {
	o := watchFor(t, 0, fourReadings, Replies(pausing{}.Ping, []int{1, 2}))
	if a, b := find(o, signals.ReplyTime, 1, 0).Values, find(o, signals.ReplyTime, 2, 0).Values; slices.Max(a) != 0.001 || slices.Max(b) < 0.3 {
		t.Errorf("%v, %v", a, b)
	}
	want(t, "the usual reply", find(o, signals.UsualReplyTime, 2, 0).Values, 0.001, 0.001, 0.001)
	want(t, "the observer's own delay", find(o, signals.ReplyTime, 0, 0).Values, 0, 0, 0)
}

// stoppingPinger stops this process while its first request is outstanding.
type stoppingPinger struct {
	once sync.Once
	done chan error
}

func (p *stoppingPinger) Ping(context.Context, int) time.Duration {
	began := time.Now()
	p.once.Do(func() {
		p.done <- exec.Command("sh", "-c", "kill -STOP $PPID; sleep 0.3; kill -CONT $PPID").Run()
	})
	return time.Since(began)
}

func TestRepliesReportAStallOfTheObserver(t *testing.T) {
	p := &stoppingPinger{done: make(chan error, 1)}
	r := Replies(p.Ping, []int{1}).(*replies)
	r.Observe(t.Context())
	check(t, <-p.done)
	r.close()
	samples, _ := r.Observe(t.Context())
	v := valuesOf(samples)
	if own := v[key{name: signals.ReplyTime}]; own < 0.15 || own > v.of(signals.ReplyTime) {
		t.Errorf("%v", v)
	}
}

func TestProbedRoundTripsFillOnlyGaps(t *testing.T) {
	run := &record.Run{
		Conditions: &record.Conditions{RTTUS: []float64{9e3}, MeasuredRTTUS: []float64{1e3, 2e3, 3e3}},
		Observed:   &record.Observed{Signals: []record.Signal{{Name: signals.MinRTT, Node: 2, Peer: 1}}},
		Cluster:    record.Cluster{Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}}},
	}
	AddProbed(run)
	want(t, "between followers", find(run.Observed, signals.MinRTT, 2, 3).Values, 0.003)
	if len(run.Observed.Signals) != 3 {
		t.Errorf("%+v", run.Observed.Signals)
	}
}

func TestASourceThatPanicsIsReported(t *testing.T) {
	broken := Func(func(context.Context) ([]signals.Sample, []string) { panic("a bug") })
	o := watchFor(t, 0, fourReadings, broken, scripted{signals.Term: {1, 1, 2, 2}})
	want(t, "the other source", find(o, signals.Term, 1, 0).Values, 1, 1, 2, 2)
	if len(o.Missing) != 1 {
		t.Errorf("missing: %q", o.Missing)
	}
}
