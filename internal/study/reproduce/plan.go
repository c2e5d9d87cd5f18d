package reproduce

import (
	"fmt"
	"math"
	"slices"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/study/modecheck"
	"raftrig/sweep/ladder"
)

const (
	partClosed = "closed"
	partAgree  = "agree"
	partStall  = "stall"
	partBurst  = "burst"
	partSweep  = "sweep"
)

// Settings scale the study.
type Settings struct {
	Parts []string
	// Scale multiplies the rates of the sweeps and of the burst comparison, and the
	// outstanding requests of the agreement check.
	Scale float64
	// Points limits each sweep to that many rates, each run once; 0 is the whole sweep.
	Points          int
	Warmup, Measure time.Duration
}

// Full returns the reference's settings. The parts are in the order in which they run: those
// that overload a cluster come last.
func Full() Settings {
	return Settings{Parts: []string{partClosed, partAgree, partStall, partBurst, partSweep}, Scale: 1, Warmup: 10 * time.Second, Measure: 30 * time.Second}
}

// Quick returns settings for a trial on a small host.
func Quick() Settings {
	return Settings{Parts: Full().Parts, Scale: 0.01, Points: 3, Warmup: time.Second, Measure: 3 * time.Second}
}

// Validate names the option that is out of range.
func (s Settings) Validate() error {
	switch {
	case !(s.Scale >= 0.001 && s.Scale <= 1):
		return option.About(option.SCALE, fmt.Errorf("SCALE=%v: use 0.001 to 1", s.Scale))
	case s.Points < 0 || s.Points == 1:
		return option.About(option.POINTS, fmt.Errorf("POINTS=%d: a sweep requires at least 2 rates", s.Points))
	case s.Warmup < 0 || s.Measure < time.Second:
		return option.About(option.WARMUP, fmt.Errorf("WARMUP=%v MEASURE=%v: use a warm-up of 0s or more and a window of 1s or more", s.Warmup, s.Measure))
	}
	return nil
}

func (s Settings) scaled(n int64) int64 { return max(1, int64(math.Round(float64(n)*s.Scale))) }

// stallLength is how long the stall check pauses the leader.
const stallLength = 500 * time.Millisecond

// step is one run of the study, before scaling.
type step struct {
	Part string `json:"part"`
	// Threads is 0 in open loop. Rate is 0 in closed loop, and in the agreement check, where
	// it follows from the closed-loop run.
	Threads int   `json:"threads,omitempty"`
	Rate    int64 `json:"rate,omitempty"`
	Burst   int   `json:"burst,omitempty"`
	Repeat  int   `json:"repeat,omitempty"`
}

var (
	closedStep      = step{Part: partClosed, Threads: tableOutstanding}
	agreeClosedStep = step{Part: partAgree, Threads: agreeOutstanding}
	agreeOpenStep   = step{Part: partAgree, Burst: 1}
	stallClosedStep = step{Part: partStall, Threads: 1}
)

func (r reference) stallOpenStep() step { return step{Part: partStall, Rate: r.stallRate, Burst: 1} }

func burstStep(rate int64, burst int) step { return step{Part: partBurst, Rate: rate, Burst: burst} }

func (s Settings) steps(ref reference) []step {
	all := []step{closedStep, agreeClosedStep, agreeOpenStep, ref.stallOpenStep(), stallClosedStep}
	for _, pair := range ref.bursts {
		all = append(all, burstStep(pair.rate, 1), burstStep(pair.rate, largeBurst))
	}
	for _, rung := range spread(ref.sweep.Rungs(), s.Points) {
		one := step{Part: partSweep, Rate: rung.Rate, Burst: ref.burst, Repeat: 1}
		all = append(all, one)
		if s.Points == 0 && one.Rate >= ref.twiceFrom && one.Rate <= ref.twiceTo {
			one.Repeat++
			all = append(all, one)
		}
	}
	return slices.DeleteFunc(all, func(x step) bool { return !slices.Contains(s.Parts, x.Part) })
}

// spread picks n evenly spaced rungs, including the first and the last.
func spread(rungs []ladder.Rung, n int) []ladder.Rung {
	if n == 0 || n >= len(rungs) {
		return rungs
	}
	picked := make([]ladder.Rung, n)
	for i := range picked {
		picked[i] = rungs[i*(len(rungs)-1)/(n-1)]
	}
	return picked
}

func (s Settings) window(x step) time.Duration {
	if x.Part == partStall {
		return max(s.Measure, stallLength+modecheck.Margin)
	}
	return s.Measure
}

// Load is one run.
type Load struct {
	// Threads is 0 in open loop, and Rate in closed loop.
	Threads int
	Rate    int64
	Burst   int
	// MaxInflight is 0 for the client's default.
	MaxInflight     int64
	Warmup, Measure time.Duration
	// Pause is how long the leader is stopped during the run, if at all.
	Pause time.Duration
}

func (l Load) String() string {
	if l.Threads > 0 {
		return fmt.Sprintf("THREADS=%d", l.Threads)
	}
	return fmt.Sprintf("RATE=%s BURST=%d", ladder.FormatRate(l.Rate), l.Burst)
}

// load scales a step. It returns false if the step depends on a run that has no result.
func (s Settings) load(p *product, x step) (Load, bool) {
	l := Load{Threads: x.Threads, Rate: x.Rate, Burst: x.Burst, Warmup: s.Warmup, Measure: s.window(x)}
	switch {
	case x == agreeClosedStep:
		l.Threads = int(s.scaled(agreeOutstanding))
	case x == agreeOpenStep:
		closed, ok := p.results[agreeClosedStep]
		if !ok || closed.Throughput() < 1 {
			return l, false
		}
		l.Rate = int64(math.Round(closed.Throughput()))
	case x.Part == partStall:
		l.Pause = stallLength
	case x.Rate > 0:
		l.Rate = s.scaled(x.Rate)
	}
	// The stall check keeps the default cap, which holds all that is scheduled during the pause.
	if l.Rate > 0 && l.Pause == 0 && p.ref.inflight != nil {
		l.MaxInflight = p.ref.inflight(l.Rate)
	}
	if x.Part == partSweep && p.ref.sweepInflight > 0 {
		l.MaxInflight = p.ref.sweepInflight
	}
	return l, true
}
