package ratesearch

import (
	"testing"

	"raftrig/record"
)

// A backlog never confirms a rate, and counts against it only if the run's own warm-up built it.
func TestBacklog(t *testing.T) {
	for _, c := range []struct {
		code string
		met  bool
		want Outcome
	}{{record.OwnBacklog, false, Missed}, {record.OwnBacklog, true, Disturbed}, {"backlog", false, Disturbed}, {"backlog", true, Disturbed}} {
		run := &record.Run{SLO: &record.Objective{Met: c.met}, Verdict: record.Verdict{Reasons: []record.Reason{{Code: c.code}}}}
		if got := Classify(run); got.Outcome != c.want || got.Saturated {
			t.Errorf("%+v: %+v", c, got)
		}
		if run.Missed() != (c.want == Missed) {
			t.Errorf("%+v: the evidence is %v", c, run.Evidence())
		}
	}
}
