package search

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/fault"
	"raftrig/internal/results/repeat"
	"raftrig/internal/text/terminal"
	"raftrig/record"
)

// Finding is the first violation of a property. One that follows corruption is a separate finding.
type Finding struct {
	Property   string `json:"property"`
	Text       string `json:"text"`
	Corruption bool   `json:"corruption"`
	Round      int    `json:"round"`
	// DetectedS is the time from the start of the first round.
	DetectedS float64 `json:"detected_s"`
	// Rounds is how many had this violation.
	Rounds int    `json:"rounds"`
	Folder string `json:"folder"`
	// Script is the shortest one that has failed, and Command runs it.
	OriginalScript string `json:"original_script"`
	Script         string `json:"script"`
	Command        string `json:"command"`
	// Reproduced of Reruns fresh runs of Script failed. The runs that selected it are not counted.
	Reproduced int `json:"reproduced"`
	Reruns     int `json:"reruns"`

	original, reduced Round
	release           string // of a default build
	guarantee         string // the first that was violated, if the property has several
}

func (f *Finding) title() string {
	if f.Corruption {
		return title(f.Property) + " after file corruption"
	}
	return title(f.Property)
}

// recursIn reports whether a run has the same violation. The run may be nil.
func (f *Finding) recursIn(run *record.Run) bool {
	return len(failed(run, []string{f.Property})) > 0 && corrupted(run) == f.Corruption &&
		(f.guarantee == "" || slices.Contains(guarantees(run, f.Property), f.guarantee))
}

// guarantees names the parts of a property that a run has violated. It returns one empty name for
// a property without parts.
func guarantees(run *record.Run, property string) []string {
	return strings.Split(verdicts(run).Get(property).Code, ",")
}

// saveFindings prints and saves a run's new violations, and returns the one that ends the search.
func (s *Search) saveFindings(round Round, run *record.Run) (ending *Finding, err error) {
	for _, name := range failed(run, properties) {
		known := s.result.Findings
		if i := slices.IndexFunc(known, func(f *Finding) bool { return f.Property == name && f.Corruption == corrupted(run) }); i >= 0 {
			// The same property may fail for another reason.
			if known[i].Rounds++; known[i].Rounds <= keptViolations {
				err = errors.Join(err, s.keepRun(known[i], fmt.Sprint("round-", round.Number)))
			}
			continue
		}
		f := &Finding{Property: name, Text: verdicts(run).Get(name).Text, Corruption: corrupted(run), Round: round.Number, Rounds: 1,
			DetectedS: s.elapsed().Seconds(), Folder: filepath.Join(s.Folder, name), OriginalScript: round.Script.String(), original: round, reduced: round,
			release: repeat.Release(run), guarantee: guarantees(run, name)[0]}
		if f.Corruption {
			f.Folder += "-after-corruption"
		}
		s.result.Findings = append(known, f)
		s.printf("%s after %v: %s\n  saved in %s\n", f.title(), s.elapsed(), f.Text, f.Folder)
		err = errors.Join(err, s.keepRun(f, "original"), s.describe(f))
		if ending == nil && slices.Contains(s.FailOn, name) {
			ending = f
		}
	}
	return ending, err
}

// keepRun copies the latest run's files to a subfolder of the finding.
func (s *Search) keepRun(f *Finding, name string) error {
	dir := filepath.Join(f.Folder, name)
	return errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(s.scratch())))
}

// reruns is how often a reduced script is repeated, if the time allows.
const reruns = 5

// investigate reduces a finding and measures how often it reproduces. Its folder is complete
// after every run, so an interruption loses nothing.
func (s *Search) investigate(ctx context.Context, f *Finding) (err error) {
	if s.Reduce == 0 || ctx.Err() != nil {
		return nil
	}
	s.printf("reducing %s for up to %v; Ctrl-C keeps the shortest script so far\n", plural(len(f.original.Script), "step"), s.Reduce)
	began := s.Now()
	within := func(share float64) bool {
		return ctx.Err() == nil && err == nil && s.Now().Sub(began).Seconds() < share*s.Reduce.Seconds()
	}
	// A run without a record, or without a check, says nothing about the script.
	rerun := func(r Round) (fails, counts bool) {
		run, _ := s.try(ctx, r)
		fails = f.recursIn(run)
		return fails, fails || run != nil && unchecked(run, []string{f.Property}) == ""
	}
	reduce(f.original, func() bool { return within(0.7) }, func(script fault.Script) bool {
		candidate := f.original
		candidate.Script = script
		terminal.Plan("reducing: trying "+plural(len(script), "step"), 0, 0)
		fails, _ := rerun(candidate)
		if fails {
			f.reduced = candidate
			err = errors.Join(s.keepRun(f, "reduced"), s.describe(f))
			s.printf("  still fails with %s\n", plural(len(script), "step"))
		}
		return fails
	})
	for i := 0; i < reruns && within(1); i++ {
		terminal.Plan("repeating the shortest script", i, reruns)
		if fails, counts := rerun(f.reduced); counts {
			if f.Reruns++; fails {
				f.Reproduced++
			}
			err = s.describe(f)
		}
	}
	return err
}

func (f *Finding) reproducibility() string {
	if f.Reruns == 0 {
		return "was not repeated"
	}
	return fmt.Sprintf("reproduced the violation in %d of %s", f.Reproduced, plural(f.Reruns, "fresh run"))
}
