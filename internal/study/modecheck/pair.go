package modecheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/study"
	"raftrig/record"
)

// pair is the part of a strategy that makes one run in each mode, on the running cluster.
type pair struct {
	*study.Grid
	subject *study.Subject
}

func (p pair) plan(s study.Strategy) *study.Plan {
	// Report judges the verdicts, because a pause causes some of their reasons.
	noReasons := func(study.Result) []string { return nil }
	return &study.Plan{Strategy: s, Subjects: []*study.Subject{p.subject}, Invalid: noReasons}
}

func (p pair) Progress(last *study.Result) string {
	if last == nil {
		return ""
	}
	return fmt.Sprintf("%s\n  %s\n", study.Describe(last.Row), last.Row.Record)
}

// invalidRun returns an error for the first run that is INVALID for a reason that is not
// expected. expected may be nil.
func invalidRun(runs []study.Result, expected func(code string) bool) error {
	for _, r := range runs {
		codes := r.Row.Invalid()
		if expected != nil {
			codes = slices.DeleteFunc(codes, expected)
		}
		if len(codes) > 0 {
			return study.Unproven(fmt.Sprintf("the %s-loop run is INVALID (%s), so the check is not decided: see %s", r.Row.Mode, strings.Join(codes, ", "), r.Row.Record))
		}
	}
	return nil
}

// byPause reports whether pausing the leader can cause a reason with that code.
func byPause(code string) bool { return record.ByLoad(code) || code == "leader" || code == "little" }

// judgeRuns returns the error of a check whose own result is err. As in client, a proven miss of the SLO
// counts before the INVALID verdict that its overload causes.
func judgeRuns(runs []study.Result, expected func(code string) bool, err error) error {
	invalid := invalidRun(runs, expected)
	if invalid == nil && err != nil {
		return err
	}
	var undecided error
	for _, r := range runs {
		switch o := r.Objective(); {
		case o == nil || o.Met:
		case r.Missed(), invalid == nil && !o.Undecided:
			return study.Negative(fmt.Sprintf("the %s-loop run missed its SLO", r.Row.Mode))
		case o.Undecided:
			undecided = study.Unproven(fmt.Sprintf("the SLO of the %s-loop run is not decided: %s", r.Row.Mode, o.Doubt()))
		}
	}
	return cmp.Or(invalid, undecided)
}
