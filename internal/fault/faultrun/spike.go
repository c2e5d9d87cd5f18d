package faultrun

import (
	"cmp"
	"math"
	"slices"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

// AfterSpike is the shortest time for which a run goes on after its last spike.
const AfterSpike = 10 * time.Second

// Spikes fills in how latency responded to each spike of a run, from the run's endings.
func Spikes(run *record.Run, endings []loadgen.Ending) {
	if len(run.Spikes) == 0 {
		return
	}
	due := slices.Clone(endings)
	slices.SortFunc(due, func(a, b loadgen.Ending) int { return cmp.Compare(a.Due(), b.Due()) })
	first := seconds(run.Spikes[0].AtS)
	for _, f := range run.Faults {
		first = min(first, seconds(f.BegunAtS[0]))
	}
	var baseline time.Duration
	if usual := between(due, first-baselinePeriod, first); len(usual) >= fewest {
		p, _ := percentileOfAll(99, usual, 0) // unknown if it is among the unacknowledged
		baseline = time.Duration(math.Round(1e3 * p.US))
	}
	for i := range run.Spikes {
		s := &run.Spikes[i]
		from, to, next := seconds(s.AtS), seconds(s.AtS+s.ForS), seconds(run.Knobs.WarmupS+run.MeasuredS)
		if i+1 < len(run.Spikes) {
			next = min(next, seconds(run.Spikes[i+1].AtS))
		}
		s.BaselineP99US, s.ObservedS = float64(baseline)/1e3, max(0, next-to).Seconds()
		s.P99, s.Unserved = percentileOfAll(99, between(due, from, to), run.Latency.BeyondUS)
		if back := served(due, to, next, 2*baseline, 0); baseline > 0 && back < next {
			s.RecoveredS = new((back - to).Seconds())
		}
	}
}

// percentileOfAll ranks the requests that were not acknowledged above all others, at beyondUS.
func percentileOfAll(percent int, some []loadgen.Ending, beyondUS float64) (p *record.Percentile, unserved int64) {
	if len(some) == 0 {
		return nil, 0
	}
	all := make([]time.Duration, len(some))
	for i, e := range some {
		if all[i] = e.Latency(); !e.OK() {
			all[i] = never
			unserved++
		}
	}
	if at := rank(all, percent); at != never {
		return &record.Percentile{Rank: float64(percent), US: float64(at) / 1e3}, unserved
	}
	return &record.Percentile{Rank: float64(percent), US: beyondUS, AtLeast: true}, unserved
}
