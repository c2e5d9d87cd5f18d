package study

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/internal/study/engine"
	"raftrig/internal/text/listing"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Subject is one of the things that a plan compares. Everything that tells the runs of a
// plan apart, other than their load, is a field here: the runner keeps the log, the
// identity and the failures of each subject separately, by its Name.
type Subject struct {
	Executor
	// Engine is the one behind the Executor.
	Engine *engine.Engine
	// Name is unique in the plan. It is the Product, unless that appears twice.
	Name, Product string
	// Knobs are the options of all its runs, as NAME=value: the user's, and those of [Subject.Fix]. A stored plan has them in this form.
	Knobs []string
	// Variant selects another build or server flags, as in [engine.Engine.Variant].
	Variant string

	// Results are its runs so far.
	Results []Result
	// Skipped says why it cannot run on this host.
	Skipped string
	// Problems make the plan fail.
	Problems []error
	// Unfinished means that the same command could add results.
	Unfinished bool

	cause    error // why it has ended
	violated bool
	plan     *Plan // once it runs
	timing   Timing
	rest     time.Duration // between two runs on one cluster
	command  string
	// shortened means that the WARMUP in Knobs is the plan's, and not the user's.
	shortened bool
	variant   []option.Var               // the options that select its Variant
	first     map[string]record.Identity // by scope
}

// Fail records a problem that leaves the subject's other runs possible.
func (s *Subject) Fail(err error) { s.Problems = append(s.Problems, err) }

// End records a problem after which the subject makes no further run.
func (s *Subject) End(err error) {
	s.Fail(err)
	s.cause = err
}

// Ended reports whether a problem has ended the subject.
func (s *Subject) Ended() bool { return s.cause != nil }

// Cause returns that problem.
func (s *Subject) Cause() error { return s.cause }

// Violated reports whether a run has found a safety violation.
func (s *Subject) Violated() bool { return s.violated }

// Changed reports whether its build or settings changed, so that its results are outdated.
func (s *Subject) Changed() bool {
	return errors.As(s.cause, new(changeError))
}

// retryable reports whether the same command could add to its results.
func (s *Subject) retryable() bool { return s.Unfinished && !s.violated }

// Count returns the number of results of a kind.
func (s *Subject) Count(kind string) int {
	return len(results.Where(s.Results, func(r Result) bool { return r.Kind == kind }))
}

// skip marks and names the subjects that this host cannot build or that lack an option, and
// returns the others.
func skip(ctx context.Context, notes io.Writer, subjects []*Subject) ([]*Subject, error) {
	advice := "change the options, or PRODUCTS"
	for _, s := range subjects {
		if s.Skipped = s.Missing(ctx); s.Skipped == "" {
			s.Skipped = s.Unknown(ctx)
		} else {
			advice = "raftrig doctor lists what is missing"
		}
		if ctx.Err() != nil {
			return nil, engine.ErrInterrupted
		}
		if s.Skipped != "" {
			fmt.Fprintf(notes, "SKIP %s: %s\n", s.Name, s.Skipped)
		}
	}
	left := slices.DeleteFunc(slices.Clone(subjects), func(s *Subject) bool { return s.Skipped != "" })
	if len(left) == 0 {
		return nil, errors.New("no product is left to measure: " + advice)
	}
	return left, nil
}

// Names lists subjects, separated by spaces.
func Names(subjects []*Subject) string {
	return listing.JoinFunc(subjects, " ", func(s *Subject) string { return s.Name })
}

// Records returns that of each run.
func Records(runs []Result) []*record.Run {
	return results.Map(runs, func(r Result) *record.Run { return r.Run })
}

// Rows returns that of each run.
func Rows(runs []Result) []ladder.Row {
	return results.Map(runs, func(r Result) ladder.Row { return r.Row })
}

// OneLine formats an error, which may be several joined ones, as a line.
func OneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }
