package modecheck

import (
	"cmp"
	"math"
	"strings"
	"testing"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/internal/dev/simtest"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/study"
	"raftrig/loadgen"
	"raftrig/record"
)

const ms = int64(1e6)

// window of each run.
func window(c loadgen.Config) loadgen.Config {
	c.Burst, c.Lanes, c.Warmup, c.Measure, c.DrainTimeout = 1, 1, 2*time.Second, 10*time.Second, time.Second
	c.MaxInflight = cmp.Or(c.MaxInflight, 5000)
	return c
}

var (
	open   = loadgen.Config{Mode: loadgen.Open, Rate: 1000}
	closed = loadgen.Config{Mode: loadgen.Closed, Threads: 1}
)

func millisecond(int, int64) int64 { return ms }

// Both modes of a system that stands still, and what spoils each of them.
func TestStall(t *testing.T) {
	standing := sim.Script{Latency: millisecond, Stalls: []sim.Span{{From: 5100 * ms, To: 5600 * ms}}}
	across := sim.Script{Latency: millisecond, Stalls: []sim.Span{{From: 5750 * ms, To: 6250 * ms}}}
	long := sim.Script{Latency: millisecond, Stalls: []sim.Span{{From: 5100 * ms, To: 8100 * ms}}}
	steady := sim.Script{Latency: millisecond}
	blocked := sim.Script{Latency: millisecond, RigStalls: []sim.Span{{From: 5100 * ms, To: 6600 * ms}}}
	capped := open
	capped.MaxInflight = 100
	for _, c := range []struct {
		name   string
		cfg    loadgen.Config
		script sim.Script
		stallS float64
		want   []string
	}{
		{"open", open, standing, 0.5, nil},
		{"closed", closed, standing, 0.5, nil},
		{"open, over two seconds", open, across, 0.5, nil},
		{"closed, over two seconds", closed, across, 0.5, nil},
		{"open, three seconds", open, long, 3, nil},
		{"closed, three seconds", closed, long, 3, nil},
		{"open without a stall", open, steady, 0.5, []string{"the maximum open-loop latency is 1 ms, less than the pause of 500 ms"}},
		{"closed without a stall", closed, steady, 0.5, []string{"the closed loop sent at least 1000 per second", "the maximum closed-loop latency"}},
		{"the schedule stops too", open, blocked, 0.5, []string{"the open loop sent 100 in a second of the pause instead of 1000"}},
		{"the cap is reached", capped, standing, 0.5, []string{"the open loop sent 599 in a second"}},
	} {
		_, faults, err := Stalled(simtest.Play(t, window(c.cfg), c.script), 5, c.stallS)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		if len(faults) != len(c.want) {
			t.Errorf("%s: %q", c.name, faults)
			continue
		}
		for i, want := range c.want {
			if !strings.Contains(faults[i], want) {
				t.Errorf("%s: %q, want %q", c.name, faults[i], want)
			}
		}
	}
	if _, _, err := Stalled(simtest.Play(t, window(open), standing), 10, 0.5); err == nil {
		t.Error("the window ended before the stall's seconds")
	}
}

func TestAgree(t *testing.T) {
	run := func(mode string, p50, lag float64) *record.Run {
		return &record.Run{
			Knobs: record.Knobs{Mode: mode}, MeasuredS: 10, Measured: record.Counters{OK: 1000, Offered: 1000},
			Latency: record.Distribution{Percentiles: []record.Percentile{{Rank: 50, US: p50}}},
			Lag:     record.Distribution{Percentiles: []record.Percentile{{Rank: 50, US: lag}}, MaxUS: 9 * lag},
		}
	}
	for _, c := range []struct {
		open, lag float64
		within    bool
		meaning   string
	}{
		{1150, 1, true, "The modes agree: at this rate"},
		{851, 1, true, "The modes agree: at this rate"},
		{1100, 120, true, "The modes agree, but schedule lag"},
		{1151, 1, false, "Evenly spaced requests batch less"},
		{849, 1, false, "Closed-loop requests arrive in bursts"},
		{5800, 600, false, "The difference is caused by schedule lag"},
	} {
		delta, meaning, err := Agree(run("closed", 1000, 3), run("open", c.open, c.lag))
		if err != nil || math.Abs(delta) <= 0.15 != c.within || !strings.Contains(meaning, c.meaning) {
			t.Errorf("%+v: %v, %q, %v", c, delta, meaning, err)
		}
	}
	none := run("open", 0, 0)
	none.Latency.Percentiles = []record.Percentile{{Rank: 50, US: 5e6, AtLeast: true}}
	if _, _, err := Agree(run("closed", 1000, 3), none); err == nil || !strings.Contains(err.Error(), "the open run has no median") {
		t.Error(err)
	}
}

// A pause of exactly 500 ms that begins just after a send delays no request by 500 ms.
func TestPauseCoversTheNextSend(t *testing.T) {
	for extra, passes := range map[time.Duration]bool{0: false, study.UntilNextSend(spec.OpenLoop(200), option.Set{}): true} {
		script := sim.Script{Latency: func(int, int64) int64 { return ms / 10 }, Stalls: []sim.Span{{From: 5101 * ms, To: 5601*ms + int64(extra)}}}
		_, faults, err := Stalled(simtest.Play(t, window(loadgen.Config{Mode: loadgen.Open, Rate: 200}), script), 5, 0.5)
		if err != nil || (faults == nil) != passes {
			t.Errorf("%v more: %v, %v", extra, faults, err)
		}
	}
}
