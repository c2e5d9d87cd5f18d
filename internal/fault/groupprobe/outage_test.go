package groupprobe

import (
	"slices"
	"testing"
	"time"

	"raftrig/internal/fault/liveness"
)

func TestOutage(t *testing.T) {
	const ms = time.Millisecond
	type writes = []liveness.Write
	acked := func(from, to time.Duration) writes {
		return writes{{Span: liveness.Span{From: from * ms, To: to * ms}, Acknowledged: true}}
	}
	failing := func(from, to time.Duration) (all writes) {
		for at := from * ms; at < to*ms; at += Retry {
			all = append(all, liveness.Write{Span: liveness.Span{From: at, To: at}})
		}
		return all
	}
	for name, c := range map[string]struct {
		writes    []writes
		hit, open bool
		want      time.Duration // in milliseconds
	}{
		"no writes":               {},
		"healthy gaps":            {writes: []writes{acked(0, 5), acked(4000, 4005), acked(8000, 8007)}, want: 7},
		"hit, but served at once": {writes: []writes{acked(0, 5), acked(1050, 1055)}, hit: true, want: 5},
		"hit":                     {writes: []writes{acked(0, 5), failing(1050, 3000), acked(3050, 3060)}, hit: true, want: 2060},
		"disturbed later":         {writes: []writes{acked(2000, 2005), failing(6000, 7000), acked(7000, 7010)}, want: 1010},
		"the longer of two":       {writes: []writes{failing(2000, 2500), acked(2500, 2510), failing(5000, 7000), acked(7000, 7010)}, want: 2010},
		"unfinished":              {writes: []writes{acked(0, 5), failing(1050, 12_100)}, hit: true, open: true, want: 11_050},
		"ends after the period":   {writes: []writes{failing(9000, 12_000), acked(12_000, 12_010)}, want: 3010},
		"begins after the period": {writes: []writes{acked(2000, 2005), failing(11_000, 15_000)}, want: 5},
		"ended before the period": {writes: []writes{failing(0, 800), acked(800, 810), acked(4000, 4005)}, want: 5},
		"in flight, and late":     {writes: []writes{acked(990, 4000)}, want: 3000},
		"in flight, and lost":     {writes: []writes{{{Span: liveness.Span{From: 990 * ms, To: 2500 * ms}}}, acked(3000, 3010)}, want: 2010},
		"in flight, and in time":  {writes: []writes{acked(990, 1002), failing(1050, 3000), acked(3050, 3060)}, hit: true, want: 2010},
		"cut short by the end":    {writes: []writes{acked(4000, 4005), {{Span: liveness.Span{From: 8000 * ms, To: 8000*ms + drain}}}}, want: 5},
	} {
		got, open := Outage(slices.Concat(c.writes...), liveness.Span{From: 1000 * ms, To: 10_000 * ms}, c.hit, 0)
		if got != c.want*ms || open != c.open {
			t.Errorf("%s: %v, open %t; want %v, open %t", name, got, open, c.want*ms, c.open)
		}
	}
}

// Wherever an outage falls between the probe's visits, the bound covers it.
func TestAtMostIsABound(t *testing.T) {
	const visits, latency, outage = 2 * time.Second, 5 * time.Millisecond, 1500 * time.Millisecond
	period, missed := liveness.Span{From: time.Second, To: 11 * time.Second}, 0
	for from := period.From; from+outage <= period.To; from += 70 * time.Millisecond {
		var writes []liveness.Write
		for at := 900 * time.Millisecond; at < period.To; at += visits {
			w := liveness.Write{Span: liveness.Span{From: at, To: at + latency}, Acknowledged: true}
			if from <= at && at < from+outage {
				w.To = from + outage + latency
			}
			writes = append(writes, w)
		}
		if seen, _ := Outage(writes, period, false, 0); seen <= latency {
			missed++
		}
		if bound := AtMost(writes, period); bound < outage || bound > visits+outage+latency {
			t.Errorf("at most %v for an outage of %v from %v", bound, outage, from)
		}
	}
	if missed == 0 {
		t.Error("the probe met every outage")
	}
}
