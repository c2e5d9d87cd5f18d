package diagnosis

import (
	"cmp"
	"math"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/record"
)

// The faults of a script have no cause to find. This file diagnoses the time between them.

// diagnoseBetween returns the diagnosis of the first period outside the injected ones that has a
// symptom. The answer is "none" only if all of them are healthy, and the last fault has ended.
func diagnoseBetween(observations evidence.Observations, injected []evidence.Period) *record.Diagnosis {
	var last *record.Diagnosis
	end := observations.Duration()
	healthy := every(injected, func(p evidence.Period) bool { return p.To < end })
	for _, p := range steadyPeriods(injected, end) {
		d, symptom := diagnose(observations.Cropped(p).Derive())
		d.Scope = record.BetweenFaults
		first := &d.Causes[0]
		first.Summary += ", outside the injected faults"
		if symptom {
			first.Evidence = append(first.Evidence, "these times count from the start of the period "+timesOf([]evidence.Period{p}))
			return d
		}
		last, healthy = d, healthy && d.Healthy
	}
	if last == nil || !healthy {
		why := record.Cause{Name: Unknown, Summary: "not diagnosed, because too little was observed outside the injected faults"}
		return &record.Diagnosis{AdviceRevision: AdviceRevision, Scope: record.NotDiagnosed, Causes: []record.Cause{why}}
	}
	return last
}

const (
	// shortestSteady is the least time between injected faults that is diagnosed. Empirical.
	shortestSteady = 3
	// drainTime is the time after a fault that may still hold its replies.
	drainTime = 1
)

// steadyPeriods returns the whole seconds before end that no injected period touches. A reading
// from just before a fault may have ended late, and so is left out too.
func steadyPeriods(injected []evidence.Period, end float64) (steady []evidence.Period) {
	from := 0.0
	addUntil := func(to float64) {
		if p := (evidence.Period{From: from, To: math.Floor(min(end, to))}); p.Length() >= shortestSteady {
			steady = append(steady, p)
		}
	}
	for _, fault := range slices.SortedFunc(slices.Values(injected), func(a, b evidence.Period) int { return cmp.Compare(a.From, b.From) }) {
		addUntil(fault.From - evidence.PollSlack)
		from = max(from, math.Ceil(fault.To)+drainTime)
	}
	addUntil(end)
	return steady
}
