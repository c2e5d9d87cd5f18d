package loadgen

import (
	"slices"
	"testing"
	"time"
)

// stalling is a wire whose server answers nothing in the first part of every period.
type stalling struct {
	wire
	period, stall int64
}

func (s *stalling) Flush() {
	s.wire.Flush()
	for i, due := range s.due {
		s.due[i] = max(due, due-due%s.period+s.stall)
	}
}

func TestStallsAreReportedWhileTheyLast(t *testing.T) {
	const ms = int64(time.Millisecond)
	for _, x := range []struct {
		name                       string
		rate, takes, period, stall int64
		least, most                int // in the measured second
	}{
		{"idle between requests", 20, ms, 500 * ms, 0, 0, 0},
		{"slow but steady", 500, 8 * ms, 500 * ms, 0, 0, 0},
		{"two pauses", 500, ms, 500 * ms, 10 * ms, 2, 2},
		{"two pauses, with no other reason to wake", 100, ms, 500 * ms, 10 * ms, 2, 2},
		{"too many to report", 5000, ms, 40 * ms, 10 * ms, stallsPerStep, 3 * stallsPerStep},
	} {
		cfg := Config{Mode: Open, Pace: Park, Rate: x.rate, Burst: 1, Lanes: 1, MaxInflight: 1000,
			Warmup: 2 * time.Second, Measure: time.Second, DrainTimeout: time.Second, Keys: DefaultKeys}
		s := &stalling{wire{takes: x.takes}, x.period, x.stall}
		l := newTestLane(cfg, s, s)
		s.l = l
		var noticed, ended []int64
		l.serverStalls.report = func(lasted time.Duration, over bool) {
			switch {
			case s.now < l.window.from || s.now >= l.window.to:
			case over:
				ended = append(ended, int64(lasted))
			default:
				noticed = append(noticed, s.now%x.period)
			}
		}
		l.run(0)
		if n := len(noticed); n < x.least || n > x.most || len(ended) != n || n > 0 && (slices.Max(noticed) >= x.stall || slices.Min(ended) < x.stall*7/10) {
			t.Errorf("%s: noticed after %v, lasted %v", x.name, noticed, ended)
		}
	}
}
