package sweep

import (
	"fmt"
	"slices"

	"raftrig/internal/report/curves"
	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// undecidedRate returns an error for the lowest rate that was too short for its SLO in every
// run. That rate needs the longest window.
func undecidedRate(rates []int64, results []study.Result, windowOption string) error {
	for _, rate := range slices.Sorted(slices.Values(rates)) {
		runs := slices.DeleteFunc(slices.Clone(results), func(r study.Result) bool { return r.Row.Offered != rate })
		if len(runs) == 0 || slices.ContainsFunc(runs, func(r study.Result) bool { return r.Row.SLO != record.NotDecided || r.Row.Confounder() != "" }) {
			continue
		}
		remedy := "use a longer " + windowOption // the records may be gone
		if run := runs[0].Run; run != nil && run.Verdict.Has("undecided") {
			remedy = run.TooFewRequests(windowOption)
		}
		return study.Unproven(fmt.Sprintf("the SLO is not decided at rate %s: %s", ladder.FormatRate(rate), remedy))
	}
	return nil
}

// noGoodRate returns an error if the sweeps had an SLO, and none of them has a rate within it.
func noGoodRate(sweeps []curves.Sweep) error {
	if slices.ContainsFunc(sweeps, func(w curves.Sweep) bool { return w.AtEdge != nil || w.Points[0].SLO == nil }) {
		return nil
	}
	for _, w := range sweeps {
		if met := w.MetAboveFailure(); met != nil {
			return study.Unproven(fmt.Sprintf("the SLO is not decided: %s met it at rate %s, but not at the lower rate %s; use more REPEATS",
				w.Product, ladder.FormatRate(met.Rate), ladder.FormatRate(w.FirstFailing.Rate)))
		}
	}
	return study.NoRateError(!slices.ContainsFunc(sweeps, func(w curves.Sweep) bool { return w.Undecided() || !w.Limited() }))
}
