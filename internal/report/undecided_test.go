package report

import (
	"testing"

	"raftrig/record"
)

// A run that is too short for its SLO stays on the page's curves, and confirms no rate.
func TestUndecidedRunKeepsItsFigures(t *testing.T) {
	r := reportOf(t, trials("a", 1000, false, 1, 3, func(r *record.Run) {
		r.SLO = &record.Objective{SLO: "p99.99<20ms", Undecided: true}
		r.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "undecided", Text: "too few requests"}}}
	}))
	if len(r.Runs) != 3 || len(excluded(r)) > 0 {
		t.Errorf("%d of %d runs are excluded", len(excluded(r)), len(r.Runs))
	}
	for _, row := range r.Rates {
		if row.Rate != 0 || row.LowestFailed != 0 {
			t.Errorf("confirmed %d, failed at %d", row.Rate, row.LowestFailed)
		}
	}
}
