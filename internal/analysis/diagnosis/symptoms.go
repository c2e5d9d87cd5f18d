package diagnosis

import (
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// This file decides whether a user would notice anything. No cause of latency is sought otherwise.
// There are two symptoms: a queue, which delays the usual request, and stalls, which delay some.

// queued reports whether requests wait for something that is too slow for the load. The queue of
// one group among several need not reach the median.
func queued(e evidence.Evidence) bool {
	return e.Slow() || e.Load.Capped > evidence.UnservedAtP99 || reportedBacklog(e) != "" || applyOverloaded(e.Setup, e.Load)
}

// fewSlowApplies in a window are no symptom. Empirical.
const fewSlowApplies = 2

// reportedBacklog states a queue that the servers of a watch report, or is "".
func reportedBacklog(e evidence.Evidence) string {
	if !e.Load.Watch {
		return ""
	}
	// By Little's law, so many proposals are pending if they take the longest time that is normal.
	normallyPending := e.Load.Rate * e.Baseline.NormalP50
	pending := e.Focus.Node(signals.Pending, e.Leader).Median()
	appliesSlowly := func(n int) bool { return e.Focus.Node(signals.SlowApplies, n).Increase() > fewSlowApplies }
	answersLate := func(n int) bool { return e.CPUs.PingDelay(n) >= evidence.Noticeable }
	switch {
	case pending >= evidence.FewEntries && pending > normallyPending:
		return roundCount(pending) + " proposals are waiting"
	case e.Latency.P50 > 0: // the servers' own latency shows any other queue
		return ""
	case len(backloggedLinks(e)) > 0:
		return "messages wait between the members"
	case slices.ContainsFunc(e.Members.Nodes, appliesSlowly):
		return "the servers count slow applies"
	case slices.ContainsFunc(e.Members.Nodes, answersLate):
		return "a member answers most pings late"
	}
	return ""
}

// One request in p99OneIn is above p99, so stalls reach it if they fill that part of the window.
const p99OneIn = 100

// stalling reports whether some requests are noticeably slower than the others. Short stalls count
// if they add up to a long one, and fill enough of the window to reach p99.
func stalling(e evidence.Evidence) bool {
	stalls := e.Tail.Periods
	// Stalls raise the median of an open loop, and with it what is normal for the tail, so all of them count then.
	if e.Load.ClosedLoop || !e.Slow() {
		stalls = results.Where(stalls, func(s evidence.SlowPeriod) bool { return e.Tail.Usual+s.Excess > e.Baseline.NormalP99 })
	}
	return e.Tail.High || stalls.Worst().Excess >= evidence.LongStall ||
		stalls.Excess() >= max(evidence.LongStall, e.Signals.Duration()/p99OneIn)
}

// badPeriod returns the part of the window in which requests were slow or failed, and false if none were.
func badPeriod(e evidence.Evidence) (evidence.Period, bool) {
	window, worst := e.Signals.Window(), e.Tail.Periods.Worst()
	switch {
	case e.Load.Aborted || e.Load.Unserved > 0:
		return window, true
	case e.Slow() && !e.Load.ClosedLoop: // a closed loop's queue is of its own making
		return e.Focus.Period, true
	case stalling(e) && worst.Excess > majorShare*e.Tail.Periods.Excess():
		return worst.Period, true
	}
	return window, stalling(e) || e.Latency.MissedSLO != ""
}
