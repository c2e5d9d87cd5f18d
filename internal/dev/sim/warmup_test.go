package sim_test

import (
	"reflect"
	"testing"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/loadgen"
	"raftrig/record"
)

// A warm-up that is ended during the run gives the record of a fixed one of that length.
func TestAnEndedWarmupEqualsAFixedOne(t *testing.T) {
	const s = time.Second
	open := loadgen.Config{Mode: loadgen.Open, Rate: 1000, Burst: 1, MaxInflight: 1000, Lanes: 1, Size: 64, Keys: 100, Warmup: 3 * s, Measure: 4 * s, DrainTimeout: s}
	for name, change := range map[string]func(*loadgen.Config){
		"open":    func(*loadgen.Config) {},
		"poisson": func(c *loadgen.Config) { c.Arrival = loadgen.Poisson },
		"closed":  func(c *loadgen.Config) { c.Mode, c.Threads = loadgen.Closed, 4 },
		"ramp":    func(c *loadgen.Config) { c.Change = &loadgen.RateChange{RampTo: 5000} },
		"spike":   func(c *loadgen.Config) { c.Change = &loadgen.RateChange{Spikes: []loadgen.Spike{{For: s, Rate: 4000}}} },
	} {
		play := func(spare time.Duration) record.Run {
			cfg := open
			change(&cfg)
			if spare > 0 {
				cfg.Warmup, cfg.SpareWarmup = s+spare, spare
			}
			system := sim.New(sim.Script{Latency: func(n int, _ int64) int64 { return int64(2e6 + n%7*1e5) }})
			var rig *loadgen.Rig
			rig, err := loadgen.New(cfg, system.Dial, loadgen.Options{Virtual: system.Clock, Second: func(x record.Second) {
				if p := rig.Progress(); x.Second == 1 && (p.OK < x.OK || p.Latency < time.Duration(p.OK)*2*time.Millisecond) {
					t.Errorf("%s: progress after 2 s: %+v", name, p)
				}
				if x.Second == 1 {
					rig.EndWarmup(open.Warmup)
					rig.EndWarmup(s) // only the first counts
				}
			}})
			if err != nil {
				t.Fatal(err)
			}
			res, err := rig.Run()
			if err != nil {
				t.Fatal(err)
			}
			return res.Run
		}
		if fixed, ended := play(0), play(30*s); fixed.Measured.OK < 1000 || !reflect.DeepEqual(fixed, ended) {
			t.Errorf("%s: the fixed warm-up gives\n%+v\nand the ended one\n%+v", name, fixed, ended)
		}
	}
}
