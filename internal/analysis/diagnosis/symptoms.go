package diagnosis

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// This file decides whether a user would notice anything. No cause of latency is sought otherwise.

const (
	// noticeable is the least delay of the usual request that is a symptom, be it one step of a
	// write or the time beyond those steps. It is the p99 that etcd asks of a sync.
	noticeable = 0.010
	// noticeableTail is the same for p99.
	noticeableTail = 0.050
	// stall is the delay from which a request has stalled: etcd's heartbeat and its limit for an apply.
	stall = 0.1
	// longStall is a symptom however rare it is. It is half of what etcdctl check perf allows.
	longStall = 0.25
	// manyUnserved is the share of the requests from which p99 is among those that were not served.
	manyUnserved = 0.01

	// A write may wait for the previous append, and for a sync in progress at each of several steps.
	// The products take up to 1.6 round trips and 6 syncs on a healthy cluster.
	normalTrips, normalSyncs = 2, 6
	// With APPLY, it may wait for the write or the burst before its own.
	normalApplies = 2
	// perByte and perRequest allow for large values and for bursts.
	perByte, perRequest = 30e-9, 20e-6
	// comfort is the comfort zone's limit for p99 over p50. A lower p99 belongs to the median.
	comfort = 3
	// A percentile has clearly risen over that of the lighter loads from these factors on. p99 varies more between runs.
	medianRise, tailRise = 1.5, 2
	// mostlyAsleep is in cores. timeSlice is how long Linux may let another thread keep a core: one tick at 250 Hz.
	mostlyAsleep, timeSlice = 0.5, 0.004
)

// setNormal derives the highest p50 and p99 that are no symptom. A step that was not observed counts as 0.
func (v *view) setNormal() {
	sync := max(v.baseSync(v.leader), v.quorum(v.baseSync))
	steps := v.clientTrip() + normalTrips*v.quorumTrip(v.leader) + normalSyncs*sync + perByte*v.size + perRequest*float64(v.burst)
	steps += normalApplies * v.apply * float64(max(1, v.burst))
	v.normal, v.normalTail, v.step = steps+noticeable, max(steps+noticeableTail, comfort*v.p50), noticeable
	if v.sloLimit > 0 {
		missed := v.p50
		if missed < v.sloLimit {
			missed = max(v.p99, v.sloLimit)
		}
		v.normal, v.step = min(v.normal, max(steps, v.sloLimit)), min(v.step, realShare*missed)
	}
	if v.lighter.p50 > 0 {
		v.normal = min(v.normal, medianRise*v.lighter.p50)
	}
	if v.lighter.p99 > 0 {
		v.normalTail = min(v.normalTail, max(tailRise*v.lighter.p99, v.lighter.p99+v.schedulingNoise()))
	}
}

// schedulingNoise is how far p99 may move between runs for no reason in the load. Servers that mostly
// sleep now and then wait a time slice for a core at any rate, which can be many times their usual p99.
func (v *view) schedulingNoise() float64 {
	_, crowded := v.fullHost()
	asleep := func(n int) bool { return v.of(signals.CPUTime, n).known() && v.cpu(n) < mostlyAsleep }
	if crowded || !every(v.voters, asleep) {
		return 0
	}
	return timeSlice
}

// slow reports whether the usual request takes longer than is normal.
func (v *view) slow() bool { return v.p50 > v.normal }

// queued reports whether requests wait for something that is too slow for the load.
// The queue of one group among several need not reach the median.
func (v *view) queued() bool {
	return v.slow() || v.capped > manyUnserved || v.backlogText() != "" || v.applyOverloaded()
}

// backlogText states a queue that the servers of a watch report, or is "".
func (v *view) backlogText() string {
	pending := v.of(signals.Pending, v.leader).median()
	switch {
	case v.loaded:
	case pending >= fewEntries && pending > v.rate*v.normal:
		return roundCount(pending) + " proposals are waiting"
	case v.p50 > 0: // the servers' own latency shows the rest
	case len(backloggedLinks(v)) > 0:
		return "messages wait between the members"
	case slices.ContainsFunc(v.nodes, func(n int) bool { return v.of(signals.SlowApplies, n).increase() > 2 }):
		return "the servers count slow applies"
	case slices.ContainsFunc(v.nodes, func(n int) bool { return v.pingDelay(n) >= noticeable }):
		return "a member answers most pings late"
	}
	return ""
}

// tailHigh reports whether p99 is far above the floor, or a rare request has missed the SLO.
func (v *view) tailHigh() bool {
	if !v.loaded { // without percentiles, a delay counts if a third of the seconds have it
		return v.interval <= 2 && results.Quantile(results.Map(v.seconds, func(s second) float64 { return s.worst }), 2.0/3) > v.normalTail
	}
	return v.p99 > v.normalTail || v.sloLimit > v.p50 && v.worst > v.sloLimit
}

// stalling reports whether some requests are noticeably slower than the others. Short stalls count
// if they fill enough of the window to reach p99.
func (v *view) stalling() bool {
	// Stalls raise the median of an open loop, and with it what is normal for the tail.
	stalls := results.Where(v.spells, func(s spell) bool { return v.usual+s.excess > v.normalTail || v.slow() && !v.closed })
	return v.tailHigh() || longestOf(stalls).excess >= longStall || excessOf(stalls) >= max(longStall, v.window/100)
}

// queue is the usual latency above the floor. Without a latency, Little's law estimates it.
func (v *view) queue() float64 {
	if v.p50 == 0 {
		return max(noticeable, v.floor, ratio(v.of(signals.Pending, v.leader).median(), v.rate))
	}
	return max(v.mean-v.floor, v.p50-v.floor, v.p50/10)
}

// measureTail sets the usual latency, and the excess over it from which a request is late.
func (v *view) measureTail() {
	served := results.Where(v.seconds, func(s second) bool { return s.ok > 0 })
	v.usual = min(v.p50, cmp.Or(results.Quantile(results.Map(served, func(s second) float64 { return s.p50 }), 0.25), v.p50))
	v.late = stall
	if v.tailHigh() {
		tail := v.normalTail
		if v.loaded {
			tail = max(v.p99, v.sloLimit)
		}
		v.late = min(stall, max(v.usual/4, (tail-v.usual)/2))
	}
}

// badPeriod returns the part of the window in which requests were slow or failed, and false if none were.
func (v *view) badPeriod() (period, bool) {
	window := period{0, v.window}
	switch longest := longestOf(v.spells); {
	case v.aborted || v.unserved > 0:
		return window, true
	case v.slow() && !v.closed: // whose queue is of its own making
		return v.focus, true
	case v.stalling() && longest.excess > excessOf(v.spells)/2:
		return longest.period, true
	}
	return window, v.stalling() || v.sloMissed != ""
}
