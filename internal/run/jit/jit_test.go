package jit

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

// cluster has a quiet leader, a follower with these counters, and a node that is always down.
func cluster(follower *loadgen.JITStatus) []loadgen.NodeStatus {
	return []loadgen.NodeStatus{{Node: 1, JIT: counters(1, 1)}, {Node: 2, JIT: follower}, {Node: 3, Err: errors.New("down")}}
}

func counters(compileS, runnableS int) *loadgen.JITStatus {
	return &loadgen.JITStatus{Optimizing: true, CompileMS: 1000 * uint64(compileS), RunnableMS: 1000 * uint64(runnableS)}
}

func TestWarmup(t *testing.T) {
	type status = *loadgen.JITStatus
	quiet := func(int) status { return counters(9, 9) }
	for name, x := range map[string]struct {
		follower   func(second int) status
		rate, room int64
		seconds    float64
		cold       string
	}{
		"already warm":            {quiet, 2000, 0, 20, ""},
		"no scheduler statistics": {func(s int) status { return counters(min(s, 600), 0) }, 2000, 0, 620, ""},
		"starved compiler":        {func(s int) status { return counters(0, min(s, 100)) }, 2000, 0, 120, ""},
		"lull":                    {func(s int) status { return counters(min(s, 10)+min(max(s-25, 0), 10), 0) }, 2000, 0, 55, ""},
		"below the thresholds":    {quiet, 100, 0, 150, ""},
		"restart":                 {func(s int) status { return counters(9-min(s/10, 1), 0) }, 2000, 0, 30, ""},
		"nothing served":          {quiet, 0, 0, 60, "stopped answering"},
		"follower exits":          {func(s int) status { return map[int]status{0: quiet(0)}[s] }, 2000, 0, 60, "stopped answering"},
		"never settles":           {func(s int) status { return counters(s/10, 0) }, 2000, 0, 3600, "node 2 compiled for 10%"},
		"log fills the memory":    {quiet, 2000, 25_000, 10, "full"},
	} {
		second, shown := 0, 0
		got, err := Warmup{
			Load:     func(bool) (int64, error) { second += 5; return 5 * x.rate, nil },
			Status:   func() []loadgen.NodeStatus { return cluster(x.follower(second)) },
			Progress: func(time.Duration, string) { shown += 5 },
			Room: func(answered, last int64) error {
				if x.room > 0 && answered+last > x.room {
					return errors.New("full")
				}
				return nil
			},
		}.Run(t.Context(), cluster(x.follower(0)))
		if err != nil || got.WarmupS != x.seconds || shown != second-5 || (got.Cold == "") != (x.cold == "") || !strings.Contains(got.Cold, x.cold) {
			t.Errorf("%s: %+v, %v, progress for %d s; want %g s and %q", name, got, err, shown, x.seconds, x.cold)
		}
	}
}

// Compilers that are quiet at a high rate may still lack the code of the run's own load.
func TestPriming(t *testing.T) {
	for requests, want := range map[int64]int{-5: 0, 25_000: 3, 1e9: int(primingLimit / Round)} {
		rounds := map[bool]int{}
		status := func() []loadgen.NodeStatus { return cluster(counters(9, 9)) }
		got, err := Warmup{
			Priming: requests, Status: status, Progress: func(time.Duration, string) {}, Room: func(_, _ int64) error { return nil },
			Load: func(priming bool) (int64, error) { rounds[priming]++; return 10_000, nil },
		}.Run(t.Context(), status())
		if err != nil || got.Cold != "" || rounds[true] != want || rounds[false] != int(Window/Round) {
			t.Errorf("%d requests: %+v, %v, rounds %v", requests, got, err, rounds)
		}
	}
}

func TestPrimingOf(t *testing.T) {
	for _, x := range []struct {
		size, conns, want int
		bitsPerS          int64
	}{{8, 1, 2048, 0}, {4096, 1, 32, 0}, {4096, 100, 100, 0}, {1 << 20, 0, 1, 0}, {64, 1, 195, 1e6}} {
		c := PrimingOf(loadgen.Config{Mode: loadgen.Closed, Size: x.size, Conns: x.conns, Lanes: 1, Measure: Round, DrainTimeout: drain}, 5000, x.bitsPerS)
		if c.Validate() != nil || c.Mode != loadgen.Open || c.Rate != 1001 || c.MaxInflight != x.want {
			t.Errorf("%+v: %+v", x, c)
		}
	}
}

func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := (Warmup{Load: func(bool) (int64, error) { cancel(); return 1, nil }}).Run(ctx, nil); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestCompilationInTheMeasuredWindow(t *testing.T) {
	for _, x := range []struct {
		busyS          int
		scripted, cold bool
	}{{2, false, false}, {15, false, true}, {15, true, false}} {
		got := Judge(record.JIT{}, Span{cluster(counters(0, 0)), cluster(counters(0, x.busyS)), 30 * time.Second}, nil, x.scripted)
		if (got.Cold != "") != x.cold || got.Relapsed != x.cold || got.BusyShare != float64(x.busyS)/30 {
			t.Errorf("%+v: %+v", x, got)
		}
	}
}

func TestALateNodeShortensOnlyItsOwnWindow(t *testing.T) {
	measured := Span{cluster(counters(0, 0)), cluster(counters(0, 1)), 10 * time.Second}
	for node, share := range map[int]float64{1: 0.1, 2: 0.5} {
		got := Judge(record.JIT{}, measured, map[int]time.Duration{node: 8 * time.Second}, false)
		if got.BusyShare != share || got.Relapsed != (node == 2) {
			t.Errorf("node %d is late: %+v", node, got)
		}
	}
}

func TestRoundOf(t *testing.T) {
	for _, x := range []struct {
		size       int
		rate, want int64
	}{{64, 2000, 2000}, {64, 10, 500}, {1 << 20, 10, 10}} {
		c := RoundOf(loadgen.Config{Mode: loadgen.Open, Size: x.size, Rate: x.rate, DrainTimeout: time.Second, Clients: 2, Change: &loadgen.RateChange{RampTo: 9000}})
		if c.PeakRate() != x.want || c.DrainTimeout != drain || c.Clients != 0 {
			t.Errorf("%+v: %+v", x, c)
		}
	}
}

// A host of the reference has room for 62 million of Aeron's requests, and a run takes 40 s.
func TestWithin(t *testing.T) {
	for rate, first := range map[int64]int64{100_000: 100_000, 640_000: 160_000} {
		room := 62e6 - 40*float64(rate)
		for loaded := time.Duration(0); loaded < 5*time.Minute; loaded += Round {
			round := Within(loadgen.Config{Mode: loadgen.Open, Rate: rate}, func(requests float64) error {
				if requests > room {
					return errors.New("full")
				}
				return nil
			})
			if room -= round.Scheduled(0, Round); room < 0 || loaded == 0 && round.Rate != first {
				t.Fatalf("%d req/s: after %v, a round at %d leaves room for %.0f", rate, loaded, round.Rate, room)
			}
		}
	}
	if c := Within(loadgen.Config{Mode: loadgen.Open, Rate: 640_000}, func(float64) error { return errors.New("full") }); c.Rate != 40_000 {
		t.Errorf("%d req/s without any room", c.Rate)
	}
}

func TestThreads(t *testing.T) {
	for _, x := range []struct {
		threads, size int
		shortest      time.Duration
		want          int
	}{
		{100, 64, 20 * time.Millisecond, 100}, // it is fast enough
		{1, 64, 200 * time.Microsecond, 1},
		{1, 64, 0, 1}, // nothing was answered
		{100, 64, 600 * time.Millisecond, 600},
		{1, 64, time.Minute, 2000},
		{1, 256 << 10, 600 * time.Millisecond, 3},
	} {
		if got := Threads(loadgen.Config{Mode: loadgen.Closed, Threads: x.threads, Size: x.size}, x.shortest); got != x.want {
			t.Errorf("%+v: %d", x, got)
		}
	}
}

// A node that does not know the mark would store the write under another key.
func TestWritesAreMarkedOnlyIfAllNodesKnowTheMark(t *testing.T) {
	knows := loadgen.NodeStatus{JIT: &loadgen.JITStatus{WarmupWrites: true}}
	for _, x := range []struct {
		other loadgen.NodeStatus
		want  bool
	}{{knows, true}, {loadgen.NodeStatus{Err: context.DeadlineExceeded}, true}, {loadgen.NodeStatus{JIT: new(loadgen.JITStatus)}, false}, {loadgen.NodeStatus{}, false}} {
		if got := SparesWrites([]loadgen.NodeStatus{knows, x.other}); got != x.want {
			t.Errorf("%+v: %t", x, got)
		}
	}
}
