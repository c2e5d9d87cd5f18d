package warmup

import (
	"context"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/loadgen"
)

// cluster is a system's behavior by the second of its run. Nil functions are constant.
type cluster struct {
	open                    bool
	rate, latencyMS, heapMB func(s float64) float64
	compiledS               func(s float64) float64
	least, reading          time.Duration
	cores                   float64 // that the servers use
	room                    int64
}

func at(f func(float64) float64, s, otherwise float64) float64 {
	if f == nil {
		return otherwise
	}
	return f(s)
}

// watch returns the outcome, and how long before the warm-up's end it came.
func (c cluster) watch(t *testing.T, spare time.Duration) (out Outcome, notice time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		origin := time.Now()
		var answered, waitedMS, until float64
		out = Watch{
			Open: c.open, Least: c.least, Longest: c.least + spare,
			Load: func() loadgen.Progress {
				for step := 0.001; until < time.Since(origin).Seconds()-step/2; until += step {
					n := step * at(c.rate, until, 20_000)
					answered, waitedMS = answered+n, waitedMS+n*at(c.latencyMS, until, 1)
				}
				return loadgen.Progress{OK: int64(answered), Latency: time.Duration(waitedMS * 1e6)}
			},
			Servers: func(context.Context) Servers {
				s := time.Since(origin).Seconds()
				time.Sleep(c.reading)
				return Servers{
					Memory:    map[int]int64{1: 20 << 20, 2: int64(at(c.heapMB, s, 0)+20) << 20},
					CPUS:      c.cores * s,
					Available: map[string]int64{"host": int64(4096-at(c.heapMB, s, 0)) << 20},
					Nodes:     []loadgen.NodeStatus{{Node: 1, JIT: &loadgen.JITStatus{CompileMS: uint64(1000 * at(c.compiledS, s, 0))}}},
				}
			},
			Room:   func(answered int64, _ time.Duration) bool { return c.room == 0 || answered < c.room },
			Extend: func(time.Duration, string) {},
		}.Run(t.Context(), origin)
		notice = out.Length - time.Since(origin)
	})
	return out, notice
}

func until(end, perSecond float64) func(float64) float64 {
	return func(s float64) float64 { return perSecond * min(s, end) }
}

func TestAWarmupLastsUntilTheClusterHasSettled(t *testing.T) {
	const second = time.Second
	for name, x := range map[string]struct {
		cluster
		seconds   float64
		unsettled string
	}{
		"steady":                         {cluster{least: second}, 1, ""},
		"the reference's minimum":        {cluster{least: 10 * second, heapMB: until(3, 200)}, 10, ""},
		"a long minimum":                 {cluster{least: 300 * second, heapMB: until(3, 200)}, 300, ""},
		"no minimum":                     {cluster{}, 1, ""},
		"a fraction of a second":         {cluster{least: 1250 * time.Millisecond, heapMB: until(1, 200)}, 2.25, ""},
		"uniformly slow, but filling":    {cluster{least: second, heapMB: until(5, 110)}, 8, ""},
		"a pause in the filling":         {cluster{least: 5 * second, heapMB: func(s float64) float64 { return until(4, 100)(s) + until(2, 100)(max(0, s-5)) }}, 10, ""},
		"a collector's sawtooth":         {cluster{least: 10 * second, heapMB: func(s float64) float64 { return 200 * math.Mod(s, 3) }}, 10, ""},
		"busy servers fill a small heap": {cluster{least: second, heapMB: until(5, 80), cores: 1.3}, 1, ""},
		"busy servers fill a large heap": {cluster{least: second, heapMB: until(5, 330), cores: 1.8}, 6, ""},
		"a slowly growing log":           {cluster{least: second, heapMB: until(100, 8)}, 1, ""},
		"a log that would fill the host": {cluster{least: second, heapMB: until(100, 300)}, 8, "node 2 grew by 300 MiB/s"},
		"memory never settles":           {cluster{least: second, heapMB: until(100, 30)}, 31, "node 2 grew by 30 MiB/s"},
		"storage runs out":               {cluster{least: second, heapMB: until(100, 30), room: 50_000}, 3, "node 2 grew"},
		"speeding up":                    {cluster{least: second, rate: until(3, 8000)}, 5, ""},
		"slowing down":                   {cluster{least: second, rate: func(s float64) float64 { return 30_000 - until(1, 20_000)(s) }}, 2, ""},
		"a pipeline that fills":          {cluster{least: second, rate: func(s float64) float64 { return 3000 * min(1, math.Floor(s/0.09)) }}, 1, ""},
		"no answers":                     {cluster{least: second, rate: until(0, 0)}, 1, ""},
		"a backlog drains":               {cluster{open: true, least: second, latencyMS: func(s float64) float64 { return 601 - until(3, 200)(s) }}, 6, ""},
		"overload":                       {cluster{open: true, least: second, latencyMS: until(100, 300)}, 1, ""},
		"compiling again":                {cluster{least: second, compiledS: until(4, 0.8)}, 6, ""},
		"a slow host":                    {cluster{least: second, reading: 250 * time.Millisecond}, 2, ""},
	} {
		out, notice := x.watch(t, Limit)
		if out.Length.Seconds() != x.seconds || (out.Unsettled == "") != (x.unsettled == "") || !strings.Contains(out.Unsettled, x.unsettled) || notice < loadgen.Notice {
			t.Errorf("%s: %+v with a notice of %v, want %g s and %q", name, out, notice, x.seconds, x.unsettled)
		}
	}
}

func TestNoiseRarelyLengthensAWarmup(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var total time.Duration
	const runs = 200
	for i := range runs {
		levels := map[int]float64{}
		noisy := func(s float64) float64 {
			if levels[int(10*s)] == 0 {
				levels[int(10*s)] = 20_000 * math.Exp(0.25*random.NormFloat64())
			}
			return levels[int(10*s)]
		}
		out, _ := cluster{open: i%2 == 0, least: time.Second, rate: noisy, latencyMS: noisy}.watch(t, Limit)
		total += out.Length
	}
	if mean := total / runs; mean > 1100*time.Millisecond {
		t.Errorf("a steady cluster's warm-up of 1s takes %v", mean)
	}
}

func TestAFixedWarmupIsOnlyObserved(t *testing.T) {
	for least, filling := range map[time.Duration]bool{0: true, time.Second: true, 8 * time.Second: false} {
		if out, _ := (cluster{least: least, heapMB: until(4, 100)}).watch(t, 0); out.Length != least || out.Filling != filling {
			t.Errorf("%v: %+v", least, out)
		}
	}
}
