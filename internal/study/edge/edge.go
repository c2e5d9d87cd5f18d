// Package edge is the command edge, which searches for the edge of the comfort zone and confirms it.
package edge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/sweep/ladder"
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	s := &edgeSearch{out: c.Progress, limits: zone.DefaultLimits(), quick: c.Quick(), window: c.Window(0), Edge: ratesearch.Edge{
		Start:      c.Rate(option.START, 0),
		Max:        c.Rate(option.MAX_RATE, 10_000_000),
		Resolution: study.Read(c, option.RESOLUTION, typed.Share, study.Default(c, 0.05, 0.15)),
		Repeats:    c.Count(option.REPEATS, study.Default(c, 2, 1), 1, 100),
		Runs:       c.Count(option.RUNS, study.Default(c, 10, 8), 1, 1000),
	}}
	var err error
	if s.subject, s.floor, err = c.Searched(); err != nil {
		return nil, err
	}
	if err := s.floor.Reachable(option.MAX_RATE, s.Max); err != nil {
		return nil, err
	}
	if s.quick { // only the search is shortened
		s.window = cmp.Or(s.window, s.subject.Options().Duration(option.MEASURE, results.MinWindow))
	}
	c.Shorten(ctx, s.subject, 2*time.Second, 5*time.Second)
	p := &study.Plan{Strategy: s, Subjects: []*study.Subject{s.subject}, Auxiliary: []string{edgeClosed}, Settings: study.Settings(
		option.START, s.Start, option.MAX_RATE, s.Max, option.RESOLUTION, s.Resolution, option.REPEATS, s.Repeats, option.RUNS, s.Runs, option.WINDOW, s.window,
		"-ratio", s.limits.Ratio, "-achieved", s.limits.Achieved, "-drops", s.limits.Drops)} // stored journals have these names
	if c.Options.Has(option.NAME) { // without one it cannot resume
		p.Journal = &study.Journal{Path: filepath.Join(s.subject.Engine.Out, c.Name()+".edge.journal")}
	}
	hasStart := s.Start > 0 // otherwise a closed-loop run gives the first rate
	s.Start, s.most = max(1, s.Start), s.Runs
	if err := s.Validate(); err != nil {
		return nil, exit.Usagef("%w", err)
	}
	if hasStart {
		s.state = s.After(nil, s.limits)
	}
	return c.Execute(ctx, p)
}

// Kinds of runs, in order.
const (
	edgeClosed     = "closed"
	edgeSearching  = string(ratesearch.Searching)
	edgeConfirming = string(ratesearch.Confirming)
)

// edgeSearch searches for the edge of the comfort zone, and then confirms it.
type edgeSearch struct {
	ratesearch.Edge
	subject *study.Subject
	out     io.Writer
	limits  zone.Limits
	floor   study.Floor
	most    int           // search runs, including a closed-loop one
	window  time.Duration // of confirmation runs; 0 for that of the search
	quick   bool

	rows         []ladder.Row
	state        *ratesearch.EdgeState // nil until there is a first rate
	confirmation *ratesearch.Confirmation
	trials       []ratesearch.Trial
	points       []zone.Point // one for each trial
}

func (s *edgeSearch) Next(*study.Subject) (study.Job, bool) {
	n := len(s.subject.Results)
	progress := fmt.Sprintf("search run %d of at most %d  ", n+1, s.most)
	switch {
	case s.state == nil:
		load := spec.ClosedLoop(study.ThroughputThreads)
		load.SLO.Clear()
		load.Faults.Clear()
		return study.Job{Kind: edgeClosed, Load: load, Progress: progress}, true
	case s.confirmation == nil:
		return study.Job{Kind: edgeSearching, Load: spec.OpenLoop(s.state.Next), Progress: progress}, s.state.Next > 0
	}
	rate, ok := s.confirmation.Next()
	job := study.Job{Kind: edgeConfirming, Load: spec.OpenLoop(rate), Progress: fmt.Sprintf("run %d, confirming  ", n+1)}
	if s.window > 0 {
		job.Load.Measure.Set(s.window)
	}
	return job, ok && !s.outOfRuns()
}

// quickConfirming bounds the confirmation runs of a quick search.
const quickConfirming = 2 * results.MinRuns

// outOfRuns reports whether that bound has ended the confirmation.
func (s *edgeSearch) outOfRuns() bool {
	return s.quick && s.subject.Count(edgeConfirming) >= quickConfirming
}

// quickNote returns nil for a full search.
func (s *edgeSearch) quickNote(passing, failing int64) *quick.Note {
	if !s.quick {
		return nil
	}
	uncertainty, repeats := "the runs do not enclose the edge", ""
	if passing > 0 && failing > 0 {
		uncertainty = fmt.Sprintf("the edge is probably between %s and %s req/s, but one stall can fail a short run", ladder.FormatRate(passing), ladder.FormatRate(failing))
	}
	if s.Repeats == 1 {
		repeats = "repeats of the search runs"
	}
	return quick.New(uncertainty, repeats, study.ShorterWindow(s.subject, "search run"))
}

// Add prints every run, also a stored one, because the runs are part of the result.
func (s *edgeSearch) Add(r study.Result) bool {
	if study.Violation(r.Result) != nil {
		return true
	}
	if job, ok := s.Next(nil); r.Stored && (!ok || job.Kind != r.Kind || r.Kind != edgeClosed && job.Load.Rate != spec.Is(r.Row.Offered)) {
		return false
	}
	fmt.Fprintf(s.out, "%2d  %s", len(s.subject.Results)+1, study.Describe(r.Row))
	defer fmt.Fprintln(s.out)
	if r.Kind == edgeClosed {
		if s.Start, s.Runs = min(int64(r.Row.Achieved), s.Max), s.Runs-1; s.Start < 1 || s.Runs < 1 {
			s.subject.End(errors.New("the closed-loop run gives no rate to start from: set one with START, and RUNS to at least 2"))
		} else {
			s.state = s.After(nil, s.limits)
		}
		return true
	}
	if s.confirmation == nil {
		s.rows = append(s.rows, r.Row)
		s.state = s.After(s.rows, s.limits)
	}
	point := zone.Judge(r.Row.Offered, []ladder.Row{r.Row}, s.state.Limits)
	t := ratesearch.ClassifyBy(r.Run, point.Objective())
	switch {
	case point.Undecided != "":
		fmt.Fprintf(s.out, "  %s", point.Why())
	case !point.Passes():
		fmt.Fprintf(s.out, "  fails: %s", point.Why())
	case s.confirmation == nil:
		fmt.Fprint(s.out, "  passes")
	case t.Outcome == ratesearch.Met:
		fmt.Fprint(s.out, "  confirms")
	default:
		fmt.Fprint(s.out, "  does not confirm")
	}
	if s.confirmation != nil {
		s.confirmation.Add(t)
	} else {
		t.Window = 0 // the search selected these runs, so they confirm nothing
		if s.state.Next == 0 && s.state.Passing > 0 {
			s.confirmation = ratesearch.NewConfirmation(float64(s.state.Passing), results.MinRuns, true)
		}
	}
	s.trials, s.points = append(s.trials, t), append(s.points, point)
	return true
}

func (s *edgeSearch) Ahead(*study.Subject) []study.Work {
	confirming := study.Work{Kind: edgeConfirming, Runs: max(1, results.MinRuns-s.subject.Count(edgeConfirming)), Length: s.window}
	if s.confirmation != nil {
		return []study.Work{confirming}
	}
	return []study.Work{{Runs: s.most - len(s.subject.Results)}, confirming}
}

func (s *edgeSearch) Progress(*study.Result) string { return "" }
