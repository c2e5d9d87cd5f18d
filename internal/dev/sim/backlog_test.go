package sim_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/loadgen"
)

// A system that falls behind is overloaded, however unevenly its queue grows.
func TestUnevenOverload(t *testing.T) {
	for name, script := range map[string]sim.Script{
		// It answers nothing for seconds, and then all that it has done meanwhile.
		"rounds": {Latency: func(_ int, sent int64) int64 { return (sent*5/4/(3*s)+1)*3*s - sent }},
		"step": {Latency: func(_ int, sent int64) int64 {
			if sent < 2*s {
				return ms
			}
			return 2 * s
		}},
	} {
		for _, inflight := range []int{1000, 10_000} {
			for _, drain := range []time.Duration{time.Second, 10 * time.Second} {
				cfg := base(loadgen.Open)
				cfg.MaxInflight, cfg.DrainTimeout = inflight, drain
				o := play(t, "", cfg, script)
				served := o.Measured.OK == o.Measured.Offered
				if o.Throughput() > 960 || o.Verdict.Valid || served && !slices.Contains(codes(o.Verdict), "overload") {
					t.Errorf("%s, cap %d, drain %v:\n%s", name, inflight, drain, o.text)
				}
			}
		}
	}
}

// All of these answer fewer requests within the window than were offered, or have a slow
// median, and none is overloaded.
func TestNoOverload(t *testing.T) {
	const short, long = time.Second, 10 * time.Second
	for name, x := range map[string]struct {
		warmup, measure time.Duration
		script          sim.Script
	}{
		"200 ms round trip":  {0, short, sim.Script{Latency: always(200 * ms)}},
		"3 s round trip":     {0, long / 2, sim.Script{Latency: always(3 * s)}},
		"jitter":             {0, short, sim.Script{Latency: func(n int, _ int64) int64 { return 100*ms + int64(n*37%200)*ms }}},
		"fast and slow kind": {0, 2 * short, sim.Script{Latency: func(n int, _ int64) int64 { return ms + int64(min(1, n%3))*200*ms }}},
		"batched replies":    {short, short, sim.Script{Latency: func(_ int, sent int64) int64 { return 330*ms - sent%(330*ms) }}},
		"recovered stall":    {short, long, sim.Script{Latency: always(ms), Stalls: []sim.Span{{2 * s, 9 * s}}}},
		"stall at the end":   {short, long, sim.Script{Latency: always(ms), Stalls: []sim.Span{{10*s + 100*ms, 12 * s}}}},
		"stall and 200 ms":   {0, 3 * short, sim.Script{Latency: always(200 * ms), Stalls: []sim.Span{{s, 2*s + 600*ms}}}},
	} {
		cfg := base(loadgen.Open)
		cfg.Warmup, cfg.Measure, cfg.MaxInflight, cfg.DrainTimeout = x.warmup, x.measure, 10_000, long
		if o := play(t, "", cfg, x.script); !o.Verdict.Valid {
			t.Errorf("%s:\n%s", name, o.text)
		}
	}
}

// A ramp, a spike or a fault is meant to build a queue.
func TestIntendedQueue(t *testing.T) {
	for name, change := range map[string]*loadgen.RateChange{
		"ramp":  {RampTo: 2000},
		"spike": {Spikes: []loadgen.Spike{{At: time.Second, For: 2 * time.Second, Rate: 2000}}},
		"fault": nil,
	} {
		cfg := base(loadgen.Open)
		cfg.MaxInflight, cfg.DrainTimeout, cfg.Change = 20_000, 20*time.Second, change
		if name == "ramp" {
			cfg.Rate = 500
		}
		o := play(t, "", cfg, sim.Script{Capacity: 800})
		if change == nil {
			o.Script = "1s slow 20% leader"
		}
		if v := loadgen.Judge(o.Run, loadgen.DefaultLimits()); o.CarriedOver < 1000 || strings.Contains(strings.Join(codes(v), " "), "overload") {
			t.Errorf("%s: %d carried over: %+v", name, o.CarriedOver, v.Reasons)
		}
	}
}

// behind is a server that has work for a while at some time, and catches up by a share of the time after it.
func behind(at, work int64, headroom float64, trip int64) sim.Script {
	return sim.Script{Latency: func(_ int, sent int64) int64 {
		if sent < at {
			return trip
		}
		return trip + max(0, work-int64(headroom*float64(sent-at)))
	}}
}

func TestInheritedBacklog(t *testing.T) {
	for name, x := range map[string]struct {
		warmup, measure int64
		script          sim.Script
		want            string
	}{
		"6% above the offered rate, at 400 ms": {s, 5 * s, behind(0, 600*ms, 0.058, ms), "backlog"},
		"an earlier run, and no warm-up":       {0, 10 * s, behind(0, 2*s, 0.25, ms), "backlog"},
		"no reply until the window":            {s, 10 * s, behind(0, 8*s, 0.9, ms), "backlog"},
		"from the warm-up":                     {2 * s, 30 * s, behind(s, s, 0.04, ms), "own-backlog"},
		"at a distance":                        {2 * s, 10 * s, behind(s, s, 0.1, 200*ms), "own-backlog"},
		"a window of a second":                 {s, s, behind(0, 800*ms, 0.3, ms), "backlog"},

		"drained in the warm-up":     {5 * s, 10 * s, behind(0, 2*s, 0.5, ms), ""},
		"drained early":              {s, 10 * s, behind(0, 2*s, 0.5, ms), ""},
		"a stall within the window":  {s, 10 * s, behind(2*s, 2*s, 0.25, ms), ""},
		"the same without a warm-up": {0, 10 * s, behind(300*ms, 2*s, 0.25, ms), ""},
		"a slight speedup":           {s, 2 * s, behind(0, 30*ms, 0.01, ms), ""},
		"a long round trip":          {4 * s, 2 * s, sim.Script{Latency: always(3 * s)}, ""},
		"a stall across the opening": {2 * s, 3 * s, sim.Script{Latency: always(ms), Stalls: []sim.Span{{s, 3 * s}}}, ""},
	} {
		for _, arrival := range []loadgen.Arrival{loadgen.Uniform, loadgen.Poisson} {
			cfg := base(loadgen.Open)
			cfg.Warmup, cfg.Measure, cfg.Arrival = time.Duration(x.warmup), time.Duration(x.measure), arrival
			cfg.Rate, cfg.MaxInflight, cfg.DrainTimeout = 2000, 20_000, 10*time.Second
			if o := play(t, "", cfg, x.script); strings.Join(codes(o.Verdict), " ") != x.want || o.Verdict.Valid != (x.want == "") {
				t.Errorf("%s, %v:\n%s", name, arrival, o.text)
			}
		}
	}
}

// A backlog that fills the connection is still no reason to lower the rate.
func TestBacklogWithBackPressure(t *testing.T) {
	cfg := base(loadgen.Open)
	cfg.MaxInflight, cfg.DrainTimeout = 20_000, 10*time.Second
	o := play(t, "", cfg, sim.Script{Capacity: 1250, Full: []sim.Span{{500 * ms, 3*s + 500*ms}}, Latency: behind(0, s, 0.1, ms).Latency})
	if !slices.Equal(codes(o.Verdict), []string{"back-pressure", "own-backlog"}) || strings.Contains(o.text, "RATE") || strings.Contains(o.text, "advice:") {
		t.Error(o.text)
	}
}

func TestClosedLoopBehindABacklog(t *testing.T) {
	cfg := base(loadgen.Closed)
	cfg.Warmup = 0
	for work, want := range map[int64]bool{7 * s: true, 2 * s: false} {
		if o := play(t, "", cfg, behind(0, work, 1, 10*ms)); slices.Contains(codes(o.Verdict), "backlog") != want {
			t.Error(o.text)
		}
	}
}

// A client that is behind at the end of the window goes on sending. The replies to that are no
// throughput, and its own queue is no overload of the system.
func TestLateClientsThroughput(t *testing.T) {
	o := play(t, "", base(loadgen.Open), sim.Script{Latency: always(ms), Tick: 2 * ms})
	if got := o.Throughput(); got < 100 || got > 500 || o.Measured.OK != o.Measured.Offered {
		t.Errorf("%.0f/s from a client that sends under 500/s: %+v", got, o.Measured)
	}
	if got := codes(o.Verdict); !slices.Contains(got, "lag") || slices.Contains(got, "overload") {
		t.Errorf("%+v", o.Verdict.Reasons)
	}
}
