package ratesearch

import (
	"cmp"
	"fmt"
	"slices"

	"raftrig/internal/results"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Review applies the rules of a [Search] to stored runs of one build and one SLO, in the order in which they ran.
func Review(runs []*record.Run) results.RateReview {
	trials := results.Map(runs, Classify)
	r := results.RateReview{Confirmed: Confirm(trials, results.MinWindow), Candidate: candidate(trials)}
	r.Doubt = doubt(trials, r.LowestFailed)
	r.Disputed = r.Rate > 0 && Disputed(trials, r.Rate, results.MinWindow)
	for i, t := range trials {
		if t.Rate == r.Rate && t.Outcome == Met && t.Window >= results.MinWindow {
			r.Confirming = append(r.Confirming, i)
		}
	}
	return r
}

// candidate describes what runs that confirm nothing do show.
func candidate(trials []Trial) string {
	var highest int64
	for _, t := range trials {
		if t.Outcome == Met {
			highest = max(highest, t.Rate)
		}
	}
	if highest == 0 {
		return "no VALID run met the SLO"
	}
	return "candidate: a run met the SLO at " + ladder.FormatRate(RoundDown(float64(highest)))
}

// doubt names the lowest rate below failed at which a run missed the SLO without counting as a failure,
// or else says that the rig may explain the failure.
func doubt(trials []Trial, failed int64) string {
	missed := results.Where(trials, func(t Trial) bool { return t.Late >= 1 && (failed == 0 || t.Rate < failed) })
	if len(missed) == 0 {
		at := results.Where(trials, func(t Trial) bool { return t.Rate == failed && t.Outcome == Missed })
		if len(at) > 0 && !slices.ContainsFunc(at, func(t Trial) bool { return t.Confounder == "" }) {
			return at[0].Confounder.Doubt()
		}
		return ""
	}
	lowest := slices.MinFunc(missed, func(a, b Trial) int { return cmp.Compare(a.Rate, b.Rate) })
	why := "the host was disturbed"
	if lowest.Outcome == Limited {
		why = "the load generator was the limit"
	}
	return fmt.Sprintf("a run at %s missed, but %s", ladder.FormatRate(lowest.Rate), why)
}
