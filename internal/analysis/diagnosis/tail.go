package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
)

// The evidence has the slow periods, each with the interruption or activity that coincides with it.
// This file decides which of those explain enough of the tail to be named as its causes.

// namedKinds returns the kinds that explain a significant share of the tail, or one of its longest stalls.
func namedKinds(tail evidence.Tail) []evidence.Kind {
	return results.Where(tail.Periods.Kinds(), func(kind evidence.Kind) bool {
		own := tail.Periods.CausedBy(kind)
		needed := evidence.SignificantShare
		if len(own) == 1 { // a single short match among many slow periods may be chance
			needed = majorShare
		}
		return tail.Share(own) >= needed || own.Worst().Excess >= max(evidence.Stall, majorShare*tail.Periods.Worst().Excess)
	})
}

// unattributed returns the slow periods without a cause that is named.
func unattributed(tail evidence.Tail) evidence.SlowPeriods {
	kinds := namedKinds(tail)
	return results.Where(tail.Periods, func(s evidence.SlowPeriod) bool { return !slices.Contains(kinds, s.Cause.Kind) })
}

// tailUnexplained reports whether the named causes account for no significant share of a tail, or
// leave one of its longest stalls.
func tailUnexplained(e evidence.Evidence) bool {
	all, left := e.Tail.Periods, unattributed(e.Tail)
	mostIsLeft := left.Excess() >= (1-evidence.SignificantShare)*all.Excess()
	longStallIsLeft := left.Worst().Excess >= evidence.LongStall && left.Worst().Excess > majorShare*all.Worst().Excess
	return stalling(e) && (mostIsLeft || longStallIsLeft)
}

// stallCauses finds the interruptions and activities that coincide with the late requests.
func stallCauses(e evidence.Evidence) (all []finding) {
	if !stalling(e) {
		return nil
	}
	// Stalls of several kinds count together before they are dismissed.
	kinds, stalledFor := namedKinds(e.Tail), 0.0
	for _, kind := range kinds {
		for _, s := range e.Tail.Periods.CausedBy(kind) {
			stalledFor += s.Cause.Lasted
		}
	}
	for _, kind := range kinds {
		own := e.Tail.Periods.CausedBy(kind)
		persistent := float64(len(own))*e.Signals.Interval() >= majorShare*e.Signals.Duration()
		if persistent || !incidentalToOverload(e, stalledFor) {
			all = append(all, stallFinding(e, kind, own).withCost(tailCost(e, own)))
		}
	}
	return all
}

// incidentalToOverload reports whether a run falls behind between its stalls too, by far more than they cost.
func incidentalToOverload(e evidence.Evidence, stalledFor float64) bool {
	return e.Load.Outpaced && e.Slow() && stalledFor/e.Signals.Duration() < e.Load.Shortfall()/evidence.ShortfallFactor
}

// tailCost is the latency that some slow periods explain.
func tailCost(e evidence.Evidence, own evidence.SlowPeriods) float64 {
	// The requests that arrive during a stall wait for half of it on average.
	longest, stalledShare := own.Worst().Excess, min(1, own.Excess()/e.Signals.Duration())
	cost := (stalledShare/2 + tailWeight) * longest

	// In an open loop, the backlog of a stall takes time to drain, and so explains the whole rise of
	// the mean. That does not hold for a stall that is shorter than the queue of undisturbed seconds.
	dwarfedByQueue := e.Slow() && longest < e.Tail.Usual
	if !e.Load.ClosedLoop && e.Tail.Share(own) >= majorShare && longest >= evidence.Stall && !dwarfedByQueue {
		cost = max(cost, e.Latency.Mean-e.Baseline.NormalP50)
	}
	return cost
}

// stallFinding states the slow periods that one kind has caused.
func stallFinding(e evidence.Evidence, kind evidence.Kind, own evidence.SlowPeriods) finding {
	longest := slices.MaxFunc(own, func(a, b evidence.SlowPeriod) int { return cmp.Compare(a.Cause.Lasted, b.Cause.Lasted) })
	cause := longest.Cause
	howOften := fmt.Sprintf("%d of %d slow periods", len(own), len(e.Tail.Periods))
	if kind == evidence.CoreWait {
		return hostFinding(e, e.Hosts.Of(cause.Node), fmt.Sprintf("in %s, a thread waited up to %s for a core", howOften, duration(cause.Lasted)))
	}

	where := affectedNodes(e, own, longest)
	lengths := results.Map(own, func(s evidence.SlowPeriod) evidence.Interruption { return boundedByRequests(e, s.Cause) })
	f := found(mechanisms[kind].cause, except(where, []int{0}), "%s for %s on %s", interruptionText(cause, e.Signals.Scraped()), longestText(lengths), named(where))
	if kind.IsWorkload() {
		f.Summary = workloadText(e.Workloads.Of(kind), where)
	}

	at := min(longest.To, cause.To, e.Signals.Duration())
	if kind == evidence.Unresponsive { // its period extends to both sides of its reading
		at = min(at, (cause.From+cause.To)/2)
	}
	slowest := e.Latency.SlowestAround(cause.Period)
	effect := textIf(evidence.LongEnough(slowest, cause.Lasted), ", when requests %s", delayText(e.Load, "took", slowest))
	return f.withTopic(mechanisms[kind].topic).
		because("it coincides with %s; the longest was on %s, at about %.0f s%s", howOften, named([]int{cause.Node}), at, effect)
}

// mentionShare is how long a node's stall must be, relative to the longest, for the node to be listed. Empirical.
const mentionShare = 0.25

// affectedNodes lists where the slow periods of one kind had their causes, with 0 for the client.
func affectedNodes(e evidence.Evidence, own evidence.SlowPeriods, longest evidence.SlowPeriod) []int {
	// In a watch every node may have clients, so an interruption counts even if another node's has hidden it.
	var hidden evidence.Interruptions
	if e.Load.Watch {
		hidden = e.Interruptions.OfKind(longest.Cause.Kind).Lasting(max(e.Tail.LateBy, mentionShare*longest.Cause.Lasted))
	}
	return results.Where(append([]int{0}, e.Members.Nodes...), func(n int) bool {
		return len(hidden.On(n)) > 0 || slices.ContainsFunc(own, func(s evidence.SlowPeriod) bool {
			return s.Cause.Node == n && s.Excess >= mentionShare*longest.Excess
		})
	})
}

// maxOverestimate is the factor by which the sampled length of a pause may be corrected. Empirical.
const maxOverestimate = 2

// boundedByRequests shortens a pause of the leader to the slowest request of that time. Sampling may
// overestimate a pause, whereas a run's requests wait for all of it, unless a new leader serves them.
func boundedByRequests(e evidence.Evidence, i evidence.Interruption) evidence.Interruption {
	if e.Load.Watch || i.Kind != evidence.ProcessPause || i.Node != e.Leader || e.Elections.Occurred() {
		return i
	}
	i.Proven = min(i.Lasted, max(e.Latency.SlowestAround(i.Period), i.Lasted/maxOverestimate))
	i.AtLeast = i.AtLeast && i.Proven >= evidence.Stall // only a stall is taken to extend beyond the window
	return i
}
