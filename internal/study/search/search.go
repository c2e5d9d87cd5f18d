package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// Runner makes the runs of a search.
type Runner interface {
	// Run makes a round and leaves its files in dir. It fails only if there is no record.
	// Calls overlap as far as the Capacity allows.
	Run(ctx context.Context, r Round, dir string) (*record.Run, error)
	// Command returns the shell command for a round with further options.
	Command(r Round, options ...option.Var) string
}

// Limits end a search. Zero is no limit, and a round that has begun is finished.
type Limits struct {
	Time           time.Duration
	Rounds, Faults int
}

// usualRound is about how long a round takes, and so how long a search lasts beyond its time limit.
const usualRound = 30 * time.Second

// Usual returns the time of a search that finds nothing, or 0 if it has no time limit.
func (l Limits) Usual() time.Duration {
	if l.Time == 0 {
		return 0
	}
	return l.Time + usualRound
}

// Search is one search of one product.
type Search struct {
	Product string
	Seed    uint64
	Space   Space
	// Excluded says why kinds are not in the Space.
	Excluded map[fault.Kind]string
	Limits   Limits
	// FailOn are the properties that end the search. Other violations are counted.
	FailOn []string
	// KeepGoing makes such a violation fail the search only at its limit.
	KeepGoing bool
	// Known are the product's known bugs.
	Known []catalog.Bug
	// Untried says what this search never tries, beside what none does.
	Untried []string
	// Reduce is the time for reducing and repeating one round that fails the search.
	Reduce time.Duration

	Runner   Runner
	Capacity Capacity
	// Folder exists, and is the search's own.
	Folder   string
	Progress io.Writer
	Now      func() time.Time

	began  time.Time
	result *Result
	barren int // the last rounds that checked no fault
}

// keptUnchecked rounds keep their files.
const keptUnchecked = 3

// Run searches until a limit, a violation or the end of ctx. It always returns a result, and
// an error unless that is a pass.
func (s *Search) Run(ctx context.Context) (*Result, error) {
	s.began, s.result = s.Now(), newResult(s)
	defer terminal.EndPlan()
	defer terminal.Mute()()
	defer os.RemoveAll(s.scratch())
	err := s.explore(ctx)
	r := s.result
	r.SearchedS = s.elapsed().Seconds()
	r.listGaps(s)
	switch failing := s.failing(); {
	case len(failing) > 0:
		found := principal(failing)
		if err == nil {
			err = s.investigate(ctx, found)
		} else if errors.Is(err, study.ErrInvalid) { // the violation decides the exit status
			err = errors.New(err.Error())
		}
		r.Outcome, err = violated, errors.Join(fmt.Errorf("%s: %s: see %s", s.Product, found.title(), filepath.Join(found.Folder, "README.md")), err)
	case ctx.Err() != nil:
		r.Outcome, err = interrupted, engine.ErrInterrupted
	case err == nil:
		if err = r.evidence(PropertiesOf(s.FailOn)); err == nil {
			r.Outcome = passed
		}
	}
	return r, errors.Join(err, record.WriteFile(filepath.Join(s.Folder, "summary.txt"), []byte(r.String())))
}

func (s *Search) elapsed() time.Duration { return s.Now().Sub(s.began).Round(time.Second) }

func (s *Search) scratch() string { return filepath.Join(s.Folder, "running") }

func (s *Search) printf(format string, args ...any) { fmt.Fprintf(s.Progress, format, args...) }

// count adds a round to the result, and returns its outcome in words.
func (s *Search) count(a attempt) (outcome string, err error) {
	r, run := s.result, a.run
	r.Rounds++
	if !a.cut {
		outcome, err = s.keepDoubt(a)
	}
	if run != nil {
		r.seen.add(run)
		if proof.LostWrites(run) {
			r.lost = cmp.Or(r.lost, a.Number)
		}
	}
	var why string
	if a.err != nil {
		why = study.OneLine(a.err)
	} else {
		why = strings.ReplaceAll(unchecked(run, PropertiesOf(s.FailOn)), "\n", "; ")
	}
	if len(a.symptoms) > 0 {
		names := results.Map(a.symptoms, func(symptom Symptom) string { return symptom.Property })
		r.Violated++
		r.cover(run)
		if why != "" {
			r.violatedUnchecked++
		}
		return "VIOLATED " + join(slices.Compact(names)), err
	}
	if why == "" && outcome == "" {
		r.Passed++
		outcome = fmt.Sprintf("passed, %d of %d faults took effect", r.cover(run), len(run.Faults))
		if share := proof.Safety(run).Get(proof.Writes).Share(); share != "" {
			outcome += "; " + share
		}
		if omitted := proof.Safety(run).With(check.NotChecked); len(omitted) > 0 {
			outcome += "; not checked: " + join(omitted.Keys())
		}
		return outcome, nil
	}
	r.Unchecked++
	if run != nil && run.Rig.Fault == "" && proof.Safety(run).Corroborated() { // it could have shown a violation
		r.cover(run)
	}
	if outcome != "" {
		return outcome, err
	}
	if r.keptUnchecked++; r.keptUnchecked <= keptUnchecked {
		r.NotCovered = append(r.NotCovered, fmt.Sprintf("round %d: %s", a.Number, why))
		err = a.copyTo(filepath.Join(s.Folder, fmt.Sprint("unchecked-", a.Number)))
	}
	return "not checked: " + why, err
}

func doubtFolder(round int) string { return fmt.Sprint("doubt-", round) }

// keepDoubt notes a round's doubt, if it has one, and returns it as the round's outcome. The first few keep
// their files, and so do the first in which a node never returned and the first with a suspected loss.
func (s *Search) keepDoubt(a attempt) (outcome string, err error) {
	r, loss := s.result, SuspectedLoss(a.run)
	why, stuck := doubt(a.run)
	if why = strings.ReplaceAll(strings.TrimSpace(loss+"\n"+why), "\n", "; "); why == "" {
		return "", nil
	}
	if stuck {
		r.stuck = cmp.Or(r.stuck, a.Number)
	}
	if loss != "" {
		r.suspected = cmp.Or(r.suspected, a.Number)
	}
	if r.stuck == a.Number || r.suspected == a.Number || len(r.Doubts) < keptUnchecked {
		why += " (see " + doubtFolder(a.Number) + ")"
		err = a.copyTo(filepath.Join(s.Folder, doubtFolder(a.Number)))
	}
	r.Doubts = append(r.Doubts, fmt.Sprintf("round %d: %s", a.Number, why))
	return "in doubt: " + why, err
}

func (r Round) describe() string {
	var kinds []fault.Kind
	for _, step := range r.Script {
		if step.Fault.Kind != fault.Wait && !slices.Contains(kinds, step.Fault.Kind) {
			kinds = append(kinds, step.Fault.Kind)
		}
	}
	return plural.Count(r.nodes, "node") + ", " + join(kinds)
}
