package study

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig"
	"raftrig/sweep/ladder"
)

// problems returns an error with each subject's first problem, and any cluster it left behind.
func (p *Plan) problems() error {
	var texts []string
	retry, usage := false, true
	for _, s := range p.Subjects {
		if s.Problems != nil {
			texts = append(texts, s.Name+": "+OneLine(s.Problems[0]))
			for _, err := range s.Problems[1:] {
				if left, ok := errors.AsType[rig.LeftError](err); ok {
					texts = append(texts, OneLine(left))
				}
			}
			retry = retry || s.retryable() && p.Journal != nil
			usage = usage && s.Changed() && len(s.Problems) == 1 && errors.As(s.Problems[0], new(rig.UsageError))
		}
	}
	switch {
	case texts == nil:
		return nil
	case usage:
		return exit.Usagef("%s", strings.Join(texts, "; "))
	case retry:
		texts = append(texts, "the same command retries what failed")
	}
	if slices.ContainsFunc(p.Subjects, (*Subject).Violated) {
		return violationText(strings.Join(texts, "; "))
	}
	return errors.New(strings.Join(texts, "; "))
}

// violation returns the safety violation with which a run ends its subject, or nil.
func (p *Plan) violation(r Result) error {
	if p.Tolerates != nil && p.Tolerates(r) {
		return nil
	}
	return Violation(r.Result)
}

// invalid returns the reasons for which a run supports no result.
func (p *Plan) invalid(r Result) []string {
	if p.Invalid != nil {
		return p.Invalid(r)
	}
	return r.Row.Invalid()
}

// evidence returns an error unless every subject that ran has a VALID run, and a VALID run
// of the same kind makes up for each that left steps of its script unmade.
func (p *Plan) evidence() error {
	var invalid []string
	var unmade error
	measured := false
	for _, s := range p.Subjects {
		valid := map[string]bool{}
		for _, r := range s.Results {
			if len(p.invalid(r)) == 0 && !slices.Contains(p.Auxiliary, r.Kind) {
				valid[r.Kind], measured = true, true
			}
		}
		for _, r := range s.Results {
			if slices.Contains(r.Row.Invalid(), "unmade") && !valid[r.Kind] {
				unmade = fmt.Errorf("%s: %w (%s)", s.Name, ErrUnmade, r.Row.Record)
			}
		}
		if len(valid) == 0 && s.Results != nil {
			invalid = append(invalid, s.Name)
		}
	}
	switch {
	case !measured && invalid == nil:
		return ErrNoRun
	case !measured:
		return ErrInvalid
	case invalid != nil:
		return fmt.Errorf("%s: %w", strings.Join(invalid, ", "), ErrInvalid)
	}
	return unmade
}

// JudgeRepeats judges the runs of one load together. It returns nil if they had no SLO.
func JudgeRepeats(runs []Result) *record.Repeats { return ladder.JudgeRepeats(Rows(runs)) }

// MissedSLO returns an error unless the runs of one load meet their SLO together, or had none.
func MissedSLO(runs []Result) error {
	switch o := JudgeRepeats(runs); {
	case o == nil || o.Result == record.WordMet:
		return nil
	case o.Result == record.WordMissed:
		return Negative("the SLO is " + o.String())
	default:
		return Unproven("the SLO is " + o.String())
	}
}

// NoRateError returns the error of a search in which no rate met the SLO. The lowest rate decides.
func NoRateError(refuted bool) error {
	if refuted {
		return Negative("no rate meets the SLO")
	}
	return Unproven("no rate is known to meet the SLO")
}

// Refutes reports whether a subject's own limit is what failed a rate, as opposed to the rig's or the host's.
func (s *Subject) Refutes(rate int64) bool {
	return slices.ContainsFunc(s.Results, func(r Result) bool {
		switch {
		case r.Row.Mode != record.OpenLoop || r.Row.Offered != rate:
			return false
		case r.Row.SLO != "":
			return r.Row.Evidence() == record.ProvenMiss
		}
		return r.Run == nil || results.Exhausted(r.Run) == ""
	})
}

// ErrViolation is wrapped by every error that reports a safety violation. It decides the exit status.
var ErrViolation = errors.New("safety violation")

// violationText is an error of several subjects, one of which has a safety violation.
type violationText string

func (v violationText) Error() string      { return string(v) }
func (violationText) Is(target error) bool { return target == ErrViolation }
