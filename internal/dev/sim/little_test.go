package sim_test

import (
	"math"
	"strings"
	"testing"

	"raftrig/internal/dev/sim"
	"raftrig/loadgen"
)

// All requests stay outstanding through a stall, also if it crosses an end of the window.
func TestLittleCountsOnlyTheWindow(t *testing.T) {
	for _, stall := range []sim.Span{{From: 500 * ms, To: 5000 * ms}, {From: 11_500 * ms, To: 15_000 * ms}, {From: 11_500 * ms, To: 99_000 * ms}} {
		cfg := base(loadgen.Closed)
		cfg.DrainTimeout *= 5
		o := play(t, "", cfg, sim.Script{Latency: always(ms), Stalls: []sim.Span{stall}})
		if math.Abs(o.Little-1) > 0.001 || !o.Verdict.Valid {
			t.Errorf("%v: Little's ratio is %v: %+v", stall, o.Little, o.Verdict.Reasons)
		}
		if _, doubts := loadgen.Rejudge(o.Run); strings.Contains(strings.Join(doubts, ";"), "Little") {
			t.Errorf("%v: %q", stall, doubts)
		}
		if !strings.Contains(o.text, " qps=0 latency=- max=- ") || strings.Contains(o.text, "latency=0 ") {
			t.Errorf("%v: a second without replies has a latency:\n%s", stall, o.text)
		}
	}
}

// A thread that waits for a full connection is waiting for the servers, unlike one that waits for a leader.
func TestAClosedLoopsLatencyIncludesBackPressure(t *testing.T) {
	var half []sim.Span
	for at := int64(0); at < 20*s; at += 100 * ms {
		half = append(half, sim.Span{From: at + 50*ms, To: at + 100*ms})
	}
	o := play(t, "", base(loadgen.Closed), sim.Script{Latency: always(ms), Full: half})
	if mean := o.Latency.MeanUS; math.Abs(o.Little-1) > 0.01 || !o.Verdict.Valid || mean < 1900 || mean > 2300 || o.Lag.MeanUS > 10 {
		t.Errorf("Little's ratio is %v, the mean latency %v us and the lag %v us: %+v", o.Little, mean, o.Lag.MeanUS, o.Verdict.Reasons)
	}
	if _, doubts := loadgen.Rejudge(o.Run); strings.Contains(strings.Join(doubts, ";"), "Little") {
		t.Errorf("%q", doubts)
	}
	if o := play(t, "", base(loadgen.Closed), sim.Script{Latency: always(ms), NoLeader: half}); !o.Verdict.Has("little") {
		t.Errorf("without a leader, Little's ratio is %v", o.Little)
	}
}

// Large values take the lane a while to send, during which the other threads wait for the same full connection.
func TestFillingAConnectionIsBackPressure(t *testing.T) {
	var full []sim.Span
	for at := int64(0); at < 20*s; at += 10 * ms {
		full = append(full, sim.Span{From: at + 3*ms, To: at + 10*ms})
	}
	cfg := base(loadgen.Closed)
	cfg.Threads, cfg.Pace = 100, loadgen.Spin
	if o := play(t, "", cfg, sim.Script{Latency: always(ms), Full: full, Tick: 200 * us}); math.Abs(o.Little-1) > 0.05 {
		t.Errorf("Little's ratio is %v", o.Little)
	}
}

// A server that answers in batches leaves the lane many values to send at once, over a connection that is never full.
func TestOnlyTheTransmissionOfValuesIsLatency(t *testing.T) {
	batched := func(_ int, sent int64) int64 { return 50*ms - sent%(50*ms) }
	for _, c := range []struct {
		name    string
		size    int
		sending int64
		little  bool
	}{
		{"large values", 512 << 10, 300 * us, false},
		{"large values on a shared core", 128 << 10, 400 * us, false},
		{"a client that is slow with small values", 64, 300 * us, true},
		{"a client that is slower than a network", 8 << 10, 300 * us, true},
	} {
		cfg := base(loadgen.Closed)
		cfg.Threads, cfg.Size = 100, c.size
		o := play(t, "", cfg, sim.Script{Latency: batched, Sending: c.sending})
		if o.Verdict.Has("little") != c.little {
			t.Errorf("%s: Little's ratio is %v", c.name, o.Little)
		}
		if mean := o.Latency.MeanUS; !c.little && math.Abs(mean-50_000) > 500 {
			t.Errorf("%s: threads that wait 50 ms per request have a mean latency of %v us", c.name, mean)
		}
		if _, doubts := loadgen.Rejudge(o.Run); strings.Contains(strings.Join(doubts, ";"), "Little") {
			t.Errorf("%s: %q", c.name, doubts)
		}
	}
}
