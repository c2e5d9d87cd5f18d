package faults

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/study"
	"raftrig/internal/study/search"
	"raftrig/record"
)

// beyondTiming are the reasons of a verdict that also spoil a run which only looks for violations.
var beyondTiming = []string{"accounting", "client", "fault", "interrupted", "stray", "undecided", "unmade", "unrecovered"}

func (s *faultRuns) Add(r study.Result) bool {
	if !s.Grid.Add(r) {
		return false
	}
	if err := search.Violation(r.Run, s.failOn); err != nil && !r.Subject.Ended() {
		r.Subject.End(fmt.Errorf("%w (%s)", err, r.Row.Record))
	}
	return true
}

// tolerates is the plan's Tolerates. A FAIL_ON that names some safety properties omits the others,
// except lost writes. One that names only liveness properties adds them to all of safety.
func (s *faultRuns) tolerates(r study.Result) bool {
	return search.NamesSafety(s.failOn) && r.Run != nil && !proof.LostWrites(r.Run) && search.Violation(r.Run, s.failOn) == nil
}

// invalid is the plan's Invalid.
func (s *faultRuns) invalid(r study.Result) []string {
	return slices.DeleteFunc(slices.Clone(r.Row.Invalid()), func(code string) bool {
		if code == record.Violated {
			return s.tolerates(r)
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
	return cmp.Or(search.Undecided(runs, s.failOn), s.unobserved(runs))
}

// unobserved returns an error if FAIL_ON names a property that the product offers no way to check.
// A search lists those as not covered, but a gate has only its status.
func (s *faultRuns) unobserved(runs []*record.Run) error {
	named := search.PropertiesOf(s.failOn)
	for _, run := range runs {
		safety := proof.Safety(run)
		if lacking := safety.Among(named).With(check.NotChecked); len(lacking) > 0 {
			rest := safety.Among(named).With(check.Passed).Keys()
			if len(proof.Liveness(run).Among(named)) > 0 {
				rest = append(rest, "liveness")
			}
			return study.Unproven(fmt.Sprintf("safety %s: %s: use FAIL_ON=%s to require only the others", safety.Summary(), lacking.Reason(), strings.Join(rest, ",")))
		}
	}
	return nil
}

// failOnLiveness makes the first liveness violation a failure, unless FAIL_ON decides what fails. That
// waits for the end of the plan, because the further runs still measure what the faults cost.
func (s *faultRuns) failOnLiveness() {
	for _, r := range s.Subject.Results {
		if err := proof.LivenessViolation(r.Run); err != nil && s.failOn == nil && s.Subject.Problems == nil {
			s.Subject.Fail(fmt.Errorf("%w (%s)", err, r.Row.Record))
		}
	}
}
