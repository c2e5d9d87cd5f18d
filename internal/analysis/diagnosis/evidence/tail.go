package evidence

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// Tail is when requests were late, and what happened at those times.
type Tail struct {
	// High means that p99 is above what is normal, or that a rare request has missed the SLO.
	High bool
	// Usual is the median latency of undisturbed seconds. A request is late if it exceeds that by LateBy.
	Usual, LateBy float64
	Periods       SlowPeriods
}

// SlowPeriod is a time, mostly about a second, in which some request was late.
type SlowPeriod struct {
	Period
	// Excess is by how much its slowest request exceeded the usual latency. Unproven is the part
	// of that which is only an estimate.
	Excess, Unproven float64
	// Node is the member that was slow, in a watch.
	Node int
	// Untimed means that the latencies of the seconds do not show it.
	Untimed bool
	// Cause is what coincided with it. Its kind is Unexplained if nothing did.
	Cause Interruption
}

// SlowPeriods are ordered by their excess, the largest first.
type SlowPeriods []SlowPeriod

// Excess is the sum of theirs.
func (all SlowPeriods) Excess() (sum float64) {
	for _, s := range all {
		sum += s.Excess
	}
	return sum
}

// Worst returns the one with the largest excess, or the zero value if there is none.
func (all SlowPeriods) Worst() (worst SlowPeriod) {
	for _, s := range all {
		if s.Excess > worst.Excess {
			worst = s
		}
	}
	return worst
}

// CausedBy keeps those whose cause is of a kind.
func (all SlowPeriods) CausedBy(kind Kind) SlowPeriods {
	return results.Where(all, func(s SlowPeriod) bool { return s.Cause.Kind == kind })
}

// Kinds returns the kinds that cause any of them, in the order of their first.
func (all SlowPeriods) Kinds() (kinds []Kind) {
	for _, s := range all {
		if kind := s.Cause.Kind; kind != Unexplained && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// Share is the part of the excess of all slow periods that some of them have.
func (t Tail) Share(some SlowPeriods) float64 { return ratio(some.Excess(), t.Periods.Excess()) }

// All of these are empirical.
const (
	// usualQuantile picks a second's p50 that stalls have not raised.
	usualQuantile = 0.25
	// A watch has no percentiles, so its tail is high if the slowest write is above normal in a third
	// of its readings. A reading longer than maxTailInterval has too many writes for that to mean much.
	watchTailQuantile, maxTailInterval = 2.0 / 3, 2
	// If the tail is high, a request is late from lateShareOfTail of the way from the usual latency
	// to the tail, but not below lateShareOfUsual of the usual latency.
	lateShareOfTail, lateShareOfUsual = 0.5, 0.25
)

// measureTail returns a tail without its periods. Unless it is high, only a stalled request is late.
func measureTail(latency Latency, baseline Baseline, watch bool) Tail {
	t := Tail{
		Usual:  min(latency.P50, cmp.Or(latency.Seconds.served().quantile(usualQuantile, p50Of), latency.P50)),
		LateBy: Stall,
	}
	level := baseline.NormalP99
	if watch {
		t.High = latency.interval <= maxTailInterval && latency.Seconds.quantile(watchTailQuantile, maxOf) > baseline.NormalP99
	} else {
		onlyTailMissesSLO := latency.MissedBound > latency.P50 && latency.Max > latency.MissedBound
		t.High = latency.P99 > baseline.NormalP99 || onlyTailMissesSLO
		level = max(latency.P99, latency.MissedBound)
	}
	if t.High {
		t.LateBy = min(Stall, max(lateShareOfUsual*t.Usual, lateShareOfTail*(level-t.Usual)))
	}
	return t
}

const (
	// maxSlowPeriods bounds the work for a long run.
	maxSlowPeriods = 500
	// sameDelayShare is how much of a delay a timed request must show to be taken for that delay. Empirical.
	sameDelayShare = 0.5
)

// findSlowPeriods returns the seconds with a late request, and those untimed stalls that none of them shows.
func findSlowPeriods(latency Latency, tail Tail, untimed SlowPeriods) (all SlowPeriods) {
	for _, s := range latency.Seconds {
		if excess := s.Max - tail.Usual; excess >= tail.LateBy {
			// The request ended within this second, and so may have begun that much before it.
			all = append(all, SlowPeriod{Period: Period{s.At - s.Max, s.At + latency.interval}, Excess: excess, Node: s.SlowestNode})
		}
	}
	all = worstFirst(all)
	for _, u := range worstFirst(untimed) {
		shown := slices.ContainsFunc(all, func(s SlowPeriod) bool { return s.Overlaps(u.Period) && s.Excess >= sameDelayShare*u.Excess })
		if u.Excess >= Stall && !shown {
			u.Untimed = true
			all = append(all, u)
		}
	}
	return worstFirst(all)
}

// worstFirst sorts in place, and keeps at most maxSlowPeriods.
func worstFirst(all SlowPeriods) SlowPeriods {
	slices.SortStableFunc(all, func(a, b SlowPeriod) int { return cmp.Compare(b.Excess, a.Excess) })
	return all[:min(len(all), maxSlowPeriods)]
}

// burstsInGap must have been due during a gap between replies. With fewer, no request may have been waiting. Empirical.
const burstsInGap = 10

// untimedInRun returns the delays that a run's seconds may not show: the longest gap between
// replies, and a request that ended after the window.
func untimedInRun(load Load, latency Latency, usual float64) (all SlowPeriods) {
	if load.Offered*latency.LongestGap > burstsInGap*float64(max(1, load.Burst)) {
		all = append(all, SlowPeriod{Period: latency.longestGap(), Excess: latency.LongestGap - usual})
	}
	if len(latency.Seconds) > 0 && latency.Seconds.Max() < sameDelayShare*latency.Max {
		end := latency.duration
		all = append(all, SlowPeriod{Period: Period{end - latency.Max, end + 1}, Excess: latency.Max - usual})
	}
	return all
}

// untimedInWatch returns the stalls and the long reads of every node. A server does not time what
// waits in its sockets, and any member may have clients.
func untimedInWatch(d detector, interruptions Interruptions, timesWrites bool) (all SlowPeriods) {
	for _, n := range d.members.Nodes {
		stalls := interruptions.On(n).Lasting(Stall)
		lateReplies := len(stalls.OfKind(Unresponsive))
		for _, i := range stalls {
			// A single late reply may have waited only for the retransmission of a lost packet.
			lostPacket := i.Kind == Unresponsive && lateReplies == 1 && i.Lasted < RetransmissionTimeout+Stall
			shownByWrites := timesWrites && (i.Kind == LongCommit || i.Kind == LongApply)
			if !lostPacket && !shownByWrites {
				all = append(all, SlowPeriod{Period: i.Period, Excess: i.Lasted, Unproven: i.Lasted - i.Proven, Node: n})
			}
		}
		for _, read := range d.maxima(n, signals.ReadLongest, Unexplained) {
			all = append(all, SlowPeriod{Period: read.Period, Excess: read.Lasted, Node: n})
		}
	}
	return all
}
