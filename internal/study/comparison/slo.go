package comparison

import (
	"fmt"
	"slices"

	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// MissedSLO returns an error if some run of one load missed its SLO and no VALID run met it.
func MissedSLO(results []study.Result) error {
	missed := 0
	for _, r := range results {
		if o := r.Objective(); o != nil && o.Met && r.Verdict.Valid {
			return nil
		}
		if r.Missed() {
			missed++
		}
	}
	switch missed {
	case 0:
		return nil
	case len(results):
		return study.Negative("each run missed its SLO")
	}
	return study.Negative(fmt.Sprintf("%d of %d runs missed the SLO, and no VALID run met it", missed, len(results)))
}

// undecidedRate returns an error for the lowest rate that was too short for its SLO in every
// run. That rate needs the longest window.
func undecidedRate(rates []int64, results []study.Result) error {
	for _, rate := range slices.Sorted(slices.Values(rates)) {
		runs := slices.DeleteFunc(slices.Clone(results), func(r study.Result) bool { return r.Row.Offered != rate })
		if len(runs) == 0 || slices.ContainsFunc(runs, func(r study.Result) bool { return r.Row.SLO != record.NotDecided }) {
			continue
		}
		remedy := "use a longer MEASURE" // the records may be gone
		if run := runs[0].Run; run != nil {
			if i := slices.IndexFunc(run.Verdict.Reasons, func(r record.Reason) bool { return r.Code == "undecided" }); i >= 0 {
				remedy = run.Verdict.Reasons[i].Text
			}
		}
		return study.Unproven(fmt.Sprintf("the SLO is not decided at rate %s: %s, with another NAME", ladder.FormatRate(rate), remedy))
	}
	return nil
}
