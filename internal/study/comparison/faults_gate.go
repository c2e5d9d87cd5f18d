package comparison

import (
	"fmt"
	"slices"

	"raftrig/internal/results/proof"
	"raftrig/internal/study"
	"raftrig/internal/study/search"
	"raftrig/record"
)

// beyondTiming are the reasons of a verdict that also spoil a run which only looks for violations.
var beyondTiming = []string{"accounting", "client", "fault", "interrupted", "stray", "undecided", "unmade", "unrecovered"}

func (s *faultRuns) Add(r study.Result) bool {
	if err := search.Violation(r.Run, s.failOn); err != nil && !r.Subject.Ended() {
		r.Subject.End(fmt.Errorf("%w (%s)", err, r.Row.Record))
	}
	return true
}

// Tolerates implements study.Gate. A FAIL_ON that names some safety properties omits the others,
// except lost writes. One that names only liveness properties adds them to all of safety.
func (s *faultRuns) Tolerates(r study.Result) bool {
	return search.NamesSafety(s.failOn) && r.Run != nil && !proof.LostWrites(r.Run) && search.Violation(r.Run, s.failOn) == nil
}

// Invalid implements study.Gate.
func (s *faultRuns) Invalid(r study.Result) []string {
	return slices.DeleteFunc(slices.Clone(r.Row.Invalid()), func(code string) bool {
		if code == record.Violated {
			return s.Tolerates(r)
		}
		return s.untimed && !slices.Contains(beyondTiming, code)
	})
}

// undecided returns an error if runs that have not failed are no pass either.
func (s *faultRuns) undecided(runs []*record.Run) error {
	var steps []record.Fault
	for _, run := range runs {
		if text := search.SuspectedLoss(run); text != "" {
			return study.Unproven("a run may have lost acknowledged writes: " + text)
		}
		steps = append(steps, run.Faults...)
	}
	switch {
	case s.failOn == nil:
		return nil
	case s.untimed && steps != nil && !slices.ContainsFunc(steps, search.TookEffect):
		return study.Unproven("no fault took effect")
	}
	return search.Undecided(runs, s.failOn)
}
