package emulator

import (
	"math"
	"testing"
	"time"

	"raftrig/record"
)

const millisecond = int64(time.Millisecond)

// A link that is busy must not have a longer mean delay than one that is not.
func TestJitterKeepsOrderAndMean(t *testing.T) {
	for _, gap := range []int64{10_000, 100 * millisecond} {
		l := newLink(record.Conditions{RTTUS: []float64{20e3}, JitterUS: 2e3}, 1, 2)
		const frames = 1_000_000
		var sum, last, least, most int64 = 0, 0, never, 0
		for i := range int64(frames) {
			due, ok := l.schedule(i*gap, 100)
			if !ok || due < last {
				t.Fatalf("frame %d: %v, %d after %d", i, ok, due, last)
			}
			delay := due - i*gap
			sum, last, least, most = sum+delay, due, min(least, delay), max(most, delay)
		}
		if mean := float64(sum) / frames / 1e6; math.Abs(mean-10) > 0.2 || least < 9*millisecond || most > 11*millisecond || most-least < millisecond {
			t.Errorf("gap %d ns: mean %.3f ms, from %d to %d ns", gap, mean, least, most)
		}
	}
}

func TestLoss(t *testing.T) {
	l, lost := newLink(record.Conditions{Loss: 0.01}, 1, 2), 0
	for range 1_000_000 {
		if l.loses() {
			lost++
		}
	}
	if lost < 9300 || lost > 10700 { // seven standard deviations
		t.Errorf("%d of a million lost", lost)
	}
}

// Twice the bandwidth is offered for 10 s: half passes, after at most a round trip in the queue.
func TestBandwidth(t *testing.T) {
	l, passed := newLink(record.Conditions{RTTUS: []float64{60e3}, BitsPerS: 8e6}, 1, 2), 0
	for at := int64(0); at < 10_000*millisecond; at += millisecond / 2 {
		if due, ok := l.schedule(at, 1000); ok {
			if passed++; due-at < 31*millisecond || due-at > 91*millisecond {
				t.Fatalf("a delay of %d ns", due-at)
			}
		}
	}
	if passed < 10_000 || passed > 10_062 {
		t.Errorf("%d frames passed", passed)
	}
}

func TestErrorPercentiles(t *testing.T) {
	for _, us := range []int64{0, 1, 31, 32, 33, 1000, 123_456, 10_000_000} {
		var h histogram
		var before, after [buckets]int64
		h.add(1e9) // before the window
		for i := range h {
			before[i] = h[i].Load()
		}
		for range 98 {
			h.add(-us * 1000) // early counts as much as late
		}
		h.add(20e9)
		h.add(20e9)
		for i := range h {
			after[i] = h[i].Load()
		}
		d, total := percentiles(after, before)
		if v := float64(us); total != 100 || d.P50US <= v || d.P50US > v*17/16+1 || d.P99US < 20e6 {
			t.Errorf("%d us: %+v of %d", us, d, total)
		}
	}
}

func TestOnlyProbesGetTheMeanDelay(t *testing.T) {
	n, l := &network{audit: new(audit)}, newLink(record.Conditions{RTTUS: []float64{20e3}, JitterUS: 10e3}, 1, 2)
	var exact [2]int
	for i := range int64(100) {
		at := i * 30 * millisecond
		n.hold(&l, nil, []byte{headerBytes + 1: byte(i%2) * probeDSCP << 2}, at)
		if l.pop().due == at+10*millisecond {
			exact[i%2]++
		}
	}
	if exact[0] > 5 || exact[1] != 50 {
		t.Errorf("%d other frames and %d probes of 50 each had no jitter", exact[0], exact[1])
	}
}
