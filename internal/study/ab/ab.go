// Package ab is the command ab, which tests whether one build or configuration is faster than another.
package ab

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"raftrig/internal/analysis/stats"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/render/terminal"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
)

// A quick comparison keeps most pairs and shortens their runs, because the test's power depends
// more on the number of runs than on their length.
const (
	fullPairs  = 16
	quickPairs = 12
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	t := &abTest{bFirst: rand.IntN(2) == 1, quick: c.Quick(), threshold: study.Read(c, option.THRESHOLD, parseThreshold, nil)}
	t.Pairs = c.Count(option.PAIRS, study.Default(c, fullPairs, quickPairs), stats.MinPairs, 1000)
	product, err := c.Subject()
	if err != nil {
		return nil, err
	}
	a, b := c.Options.Text(option.A), c.Options.Text(option.B)
	if a == b && c.FullName() == "ab" {
		return nil, option.About(option.A, exit.Usagef("A and B are the same: give a difference, as in B=../my-raft, or a NAME to compare a build with itself"))
	}
	var optional []string
	if t.threshold != nil {
		optional = study.Settings(option.THRESHOLD, t.threshold)
	}
	c.Shorten(ctx, product, time.Second, 4*time.Second)
	t.a, t.b = *product, *product
	t.a.Name, t.a.Variant, t.b.Name, t.b.Variant = "A", a, "B", b
	return c.Execute(ctx, &study.Plan{
		Strategy: t, Subjects: []*study.Subject{&t.a, &t.b}, Cluster: study.PerRun, Invalid: unmadeSteps,
		Settings: append(study.Settings(option.A, a, option.B, b, option.PAIRS, t.Pairs), optional...),
		Journal:  &study.Journal{Path: filepath.Join(product.Engine.Out, c.Name()+".journal")},
	})
}

// abTest runs two sides in pairs. The order within a pair is random, so that no effect of
// the order can favor a side.
type abTest struct {
	stats.Sequential
	a, b  study.Subject
	quick bool
	// threshold is nil if any significant slowdown fails the comparison.
	threshold *threshold

	runs   []stats.Run
	bFirst bool // in the current pair
	done   bool
}

func (t *abTest) Next(s *study.Subject) (study.Job, bool) {
	n := len(t.runs)
	job := study.Job{Order: []int{1}, Progress: fmt.Sprintf("pair %d of %d  ", n/2+1, t.Pairs)}
	if bNext := t.bFirst != (n%2 == 1); bNext == (s == &t.b) {
		job.Order[0] = 0
	}
	if n > 0 && !s.Options().Given(option.PACE) { // both sides keep the first run's
		job.Load.Pace = spec.RecordedPace(t.runs[0].Settings["pace"])
	}
	return job, !t.done && !t.a.Ended() && !t.b.Ended()
}

func (t *abTest) Add(r study.Result) bool {
	if t.done {
		return false
	}
	b := r.Subject == &t.b
	if n := len(t.runs); n%2 == 1 && t.runs[n-1].B == b { // the other half of that pair is gone
		t.runs = t.runs[:n-1]
	}
	if t.runs, t.bFirst = append(t.runs, stats.Run{Row: r.Row, B: b}), b; len(t.runs)%2 == 0 {
		t.done, t.bFirst = t.finished(), rand.IntN(2) == 1
	}
	return true
}

func (t *abTest) finished() bool {
	if t.threshold != nil {
		return t.threshold.done(t.Sequential, t.runs)
	}
	return t.Done(t.runs)
}

// Ahead assumes that the comparison does not end halfway.
func (t *abTest) Ahead(s *study.Subject) []study.Work {
	made := results.Where(t.runs, func(run stats.Run) bool { return run.B == (s == &t.b) })
	return []study.Work{{Runs: t.Pairs - len(made)}}
}

// Progress has a line per run for a pipe, such as the log of a CI job. A terminal has a live panel.
func (t *abTest) Progress(last *study.Result) string {
	if last == nil || terminal.Live() {
		return ""
	}
	return fmt.Sprintf("pair %d of %d, %s: %s\n", (len(t.runs)+1)/2, t.Pairs, last.Subject.Name, study.Describe(last.Row))
}

// unmadeSteps is the plan's Invalid. An INVALID run counts, because the random order lets a disturbance
// favor neither side, unless it has omitted faults that it was to measure.
func unmadeSteps(r study.Result) []string {
	return results.Where(r.Row.Invalid(), func(code string) bool { return code == "unmade" })
}
