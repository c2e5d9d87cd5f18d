// Package search looks for violations with random fault scripts, and reduces the script that
// provokes one. Each round is an ordinary fault run, so the command that repeats it is the one
// that made it.
package search

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/fault"
	"raftrig/internal/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/study"
	"raftrig/internal/text/terminal"
	"raftrig/record"
	"raftrig/sweep/engine"
)

// Runner makes the runs of a search.
type Runner interface {
	// Run makes a round and leaves its files in dir. It fails only if there is no record.
	Run(ctx context.Context, r Round, dir string) (*record.Run, error)
	// Command returns the shell command for a round with further options.
	Command(r Round, options ...string) string
}

// Limits end a search. Zero is no limit, and a round that has begun is finished.
type Limits struct {
	Time           time.Duration
	Rounds, Faults int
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
	// Reduce is the time for reducing and repeating the round that ends the search.
	Reduce time.Duration

	Runner Runner
	// Folder exists, and is the search's own.
	Folder   string
	Progress io.Writer
	Now      func() time.Time

	began  time.Time
	result *Result
}

const (
	// maxBarren consecutive rounds that check no fault end a search.
	maxBarren = 5
	// keptUnchecked rounds keep their files.
	keptUnchecked = 3
	// keptViolations rounds of each finding keep theirs.
	keptViolations = 10
)

// Run searches until a limit, a violation or the end of ctx. It always returns a result, and
// an error unless that is a pass.
func (s *Search) Run(ctx context.Context) (*Result, error) {
	s.began, s.result = s.Now(), newResult(s)
	defer terminal.EndPlan()
	defer os.RemoveAll(s.scratch())
	found, err := s.explore(ctx)
	r := s.result
	r.SearchedS = s.elapsed().Seconds()
	r.listGaps(s)
	switch {
	case found != nil:
		if err == nil {
			err = s.investigate(ctx, found)
		}
		r.Outcome, err = violated, errors.Join(fmt.Errorf("%s: %s: see %s", s.Product, found.title(), filepath.Join(found.Folder, "README.md")), err)
	case ctx.Err() != nil:
		r.Outcome, err = interrupted, engine.ErrInterrupted
	case err == nil:
		if err = r.evidence(s.FailOn); err == nil {
			r.Outcome = passed
		}
	}
	return r, errors.Join(err, record.WriteFile(filepath.Join(s.Folder, "summary.txt"), []byte(r.String())))
}

func (s *Search) elapsed() time.Duration { return s.Now().Sub(s.began).Round(time.Second) }

func (s *Search) scratch() string { return filepath.Join(s.Folder, "running") }

func (s *Search) printf(format string, args ...any) { fmt.Fprintf(s.Progress, format, args...) }

// try makes a run, whose files stay in scratch until the next.
func (s *Search) try(ctx context.Context, r Round) (*record.Run, error) {
	if err := errors.Join(os.RemoveAll(s.scratch()), os.Mkdir(s.scratch(), 0o755)); err != nil {
		return nil, err
	}
	return s.Runner.Run(ctx, r, s.scratch())
}

func (s *Search) atLimit() bool {
	l, r := s.Limits, s.result
	return l.Time > 0 && s.elapsed() >= l.Time || l.Rounds > 0 && r.Rounds >= l.Rounds || l.Faults > 0 && r.Covered.faults() >= l.Faults
}

// explore makes rounds, and returns the finding that ends them, if any.
func (s *Search) explore(ctx context.Context) (*Finding, error) {
	log, err := os.Create(filepath.Join(s.Folder, "rounds.txt"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	rounds := newGenerator(s.Space, s.Seed)
	for barren := 0; ctx.Err() == nil && !s.atLimit(); {
		round, ok := rounds.next()
		if !ok {
			return nil, study.Usagef("ONLY: no script of %s fits this cluster: select further kinds", join(s.Space.Kinds))
		}
		terminal.Plan(fmt.Sprintf("round %d", round.Number), round.Number-1, s.Limits.Rounds)
		run, runErr := s.try(ctx, round)
		if ctx.Err() != nil && len(failed(run, safety)) == 0 {
			break
		}
		before := s.result.Covered.faults()
		outcome, err := s.count(round, run, runErr)
		line := fmt.Sprintf("round %d, %v: %s: %s\n", round.Number, s.elapsed(), round.describe(), outcome)
		s.printf("%s", line)
		found, saveErr := s.saveFindings(round, run)
		_, logErr := fmt.Fprintf(log, "# %s%s\n", line, s.Runner.Command(round, "REPEATS=1", "FAIL_ON=all"))
		if err = errors.Join(err, saveErr, logErr); found != nil || err != nil {
			return found, err
		}
		if barren++; s.result.Covered.faults() > before {
			barren = 0
		} else if barren == maxBarren {
			return nil, study.Unproven(fmt.Sprintf("%s: %d rounds in a row checked no fault; the last: %s", s.Product, barren, outcome))
		}
	}
	return nil, nil
}

// count adds a round to the result, and returns its outcome in words.
func (s *Search) count(round Round, run *record.Run, runErr error) (outcome string, err error) {
	r := s.result
	r.Rounds++
	if why, stuck := doubt(run); why != "" {
		outcome, err = s.keepDoubt(round, why, stuck)
	}
	var why string
	if runErr != nil {
		why = study.OneLine(runErr)
	} else {
		why = strings.ReplaceAll(unchecked(run, s.FailOn), "\n", "; ")
	}
	if names := failed(run, properties); len(names) > 0 {
		r.Violated++
		r.cover(run)
		if why != "" {
			r.violatedUnchecked++
		}
		return "VIOLATED " + join(names), err
	}
	if why == "" && outcome == "" {
		r.Passed++
		outcome = fmt.Sprintf("passed, %d of %d faults took effect", r.cover(run), len(run.Faults))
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
		r.NotCovered = append(r.NotCovered, fmt.Sprintf("round %d: %s", round.Number, why))
		err = os.Rename(s.scratch(), filepath.Join(s.Folder, fmt.Sprint("unchecked-", round.Number)))
	}
	return "not checked: " + why, err
}

func doubtFolder(round int) string { return fmt.Sprint("doubt-", round) }

// keepDoubt notes a round's doubt, and returns it as the round's outcome. The first few keep their
// files, and so does the first in which a node never returned.
func (s *Search) keepDoubt(round Round, why string, stuck bool) (outcome string, err error) {
	r := s.result
	why = strings.ReplaceAll(why, "\n", "; ")
	firstStuck := r.stuck == 0 && stuck
	if firstStuck {
		r.stuck = round.Number
	}
	if firstStuck || len(r.Doubts) < keptUnchecked {
		why += " (see " + doubtFolder(round.Number) + ")"
		err = os.CopyFS(filepath.Join(s.Folder, doubtFolder(round.Number)), os.DirFS(s.scratch()))
	}
	r.Doubts = append(r.Doubts, fmt.Sprintf("round %d: %s", round.Number, why))
	return "in doubt: " + why, err
}

func (r Round) describe() string {
	var kinds []fault.Kind
	for _, step := range r.Script {
		if !slices.Contains(kinds, step.Fault.Kind) {
			kinds = append(kinds, step.Fault.Kind)
		}
	}
	return plural(r.nodes, "node") + ", " + join(kinds)
}

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
