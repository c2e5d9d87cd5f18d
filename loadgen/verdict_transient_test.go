package loadgen

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"raftrig/record"
)

// transientOf judges a run with a warm-up of 1 s. Its seconds have these throughputs, or in an open
// loop these latencies.
func transientOf(mode Mode, s record.Settling, change func(*record.Run), values ...float64) (text string) {
	run := &record.Run{Knobs: record.Knobs{Mode: mode.String(), WarmupS: 1}, MeasuredS: float64(len(values) - 1), Settling: &s}
	for i, v := range values {
		run.Series = append(run.Series, record.Second{Second: i, OK: int64(v), MeanUS: v})
	}
	if change != nil {
		change(run)
	}
	judgeTransient(run, func(_ string, _, _ float64, format string, args ...any) { text = fmt.Sprintf(format, args...) })
	return text
}

func TestTransient(t *testing.T) {
	grown := func(mebibytes int64, filling bool) record.Settling {
		return record.Settling{Node: 2, GrownBytes: mebibytes << 20, Filling: filling}
	}
	rising, flat := []float64{4000, 6000, 9000, 20000}, []float64{4300, 4300, 4300, 4300}
	for name, x := range map[string]struct {
		mode     Mode
		settling record.Settling
		change   func(*record.Run)
		values   []float64
		want     string
	}{
		"speeding up":            {Closed, grown(100, false), nil, rising, "11667/s in the window, and 20000/s in its last third: use WARMUP=10s, or leave it unset"},
		"without known memory":   {Closed, grown(0, false), nil, []float64{1000, 2000, 3000, 4000, 5000, 6000, 7000, 8000, 9000, 10000, 11000, 12000, 13000}, "WARMUP=13s"},
		"after settling":         {Closed, record.Settling{Awaited: true, GrownBytes: 1 << 30}, nil, rising, "run again on the same cluster"},
		"uniformly slow":         {Closed, grown(330, true), nil, flat, "node 2 took 330 MiB"},
		"latency falls":          {Open, grown(100, false), nil, []float64{9000, 8000, 5000, 1000}, "latency was 5.0 ms in the window, and 1.0 ms"},
		"three seconds of noise": {Closed, grown(10, false), nil, rising, ""},
		"a small heap fills":     {Closed, grown(190, true), nil, flat, ""},
		"a log grows by design":  {Closed, grown(3000, false), nil, flat, ""},
		"a snapshot":             {Closed, grown(500, false), nil, []float64{19000, 6000, 9000, 20000}, ""},
		"overload":               {Open, grown(200, false), nil, rising, ""},
		"a ramp":                 {Open, grown(330, true), func(r *record.Run) { r.Knobs.RampTo = 9000 }, flat, ""},
		"a fault script":         {Closed, grown(330, true), func(r *record.Run) { r.Script = "kill leader" }, rising, ""},
		"labelled cold":          {Closed, grown(100, false), func(r *record.Run) { r.JIT = &record.JIT{Cold: "yes"} }, rising, ""},
		"an older record":        {Closed, grown(100, false), func(r *record.Run) { r.Settling = nil }, rising, ""},
	} {
		if got := transientOf(x.mode, x.settling, x.change, x.values...); (got == "") != (x.want == "") || !strings.Contains(got, x.want) {
			t.Errorf("%s: %q, want %q", name, got, x.want)
		}
	}
}

// The worst case for a steady run: its seconds vary by 15%, and a collector's sawtooth supports any rise.
func TestFewSteadyRunsAreTransient(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, seconds := range []int{3, 4, 5, 8, 30} {
		rejected := 0
		for range 1000 {
			values := make([]float64, 1+seconds)
			for i := range values {
				values[i] = 20_000 * math.Exp(0.15*random.NormFloat64())
			}
			if transientOf(Closed, record.Settling{GrownBytes: 80 << 20}, nil, values...) != "" {
				rejected++
			}
		}
		if rejected > 50 {
			t.Errorf("%d of 1,000 steady windows of %d s are rejected", rejected, seconds)
		}
	}
}
