// Package sweep measures each of a list of rates several times: for one product as the command sweep, and
// for several as compare with RATES. Package curves has their result.
package sweep

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/report/curves"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/system/owned"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

const fullRepeats = 3

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	schedule := scheduleOf(c)
	schedule.Seed = c.Seed()
	subject, floor, err := c.Searched()
	if err == nil && schedule.Rates != nil {
		err = floor.Reachable(option.RATES, slices.Max(schedule.Rates))
	}
	if err != nil {
		return nil, err
	}
	warnAmbiguous(c)
	c.Shorten(ctx, subject, curves.QuickWarmup, 5*time.Second)
	runs, err := c.Scheduled(subject, schedule)
	if err != nil {
		return nil, err
	}
	runs.RowsSuffice = true
	s := &rateSweep{Scheduled: runs, floor: floor, note: quickNote(c, schedule, study.ShorterWindow(subject, "run"))}
	if err := owned.Chart.Check(s.Chart()); err != nil {
		return nil, usage(err)
	}
	return c.Execute(ctx, s.Plan(s))
}

func scheduleOf(c *study.Command) study.Schedule {
	return study.Schedule{
		Rates:   study.Read(c, option.RATES, ladder.ParseRates, nil),
		Repeats: c.Count(option.REPEATS, study.Default(c, fullRepeats, 2), 1, study.MaxRuns),
	}
}

func warnAmbiguous(c *study.Command) {
	for _, word := range typed.Values(c.Options.Text(option.RATES)) {
		if warning := typed.Ambiguous(word); warning != "" {
			fmt.Fprintf(c.Progress, "warning: RATES: %s\n", warning)
		}
	}
}

// quickNote is nil without QUICK. shorter is what the runs leave out of their window.
func quickNote(c *study.Command, s study.Schedule, shorter string) *quick.Note {
	if !c.Quick() {
		return nil
	}
	return quick.New("one stall can decide a short run's p99, so the edge may be a rate higher or lower", quick.Fewer(s.Repeats, fullRepeats, "runs per rate"), shorter)
}

// closing says what was measured and where the results are. chart is empty if it was not written.
func closing(set curves.Set, csv, chart string, subjects ...*study.Subject) render.Lines {
	lines := append(render.Lines{set.Load()}, append(study.Servers(subjects...), "runs: "+csv)...)
	if chart != "" {
		lines = append(lines, "chart: "+chart)
	}
	return lines
}

// rateSweep measures each rate several times. Its result is the sheet.
type rateSweep struct {
	*study.Scheduled
	floor study.Floor
	note  *quick.Note
}

func (s *rateSweep) Progress(last *study.Result) string {
	if last != nil {
		return fmt.Sprintf("%s  %s\n", s.Status(), study.Describe(last.Row))
	}
	text := fmt.Sprintf("%s: %d runs, %d done, seed %d\n", s.CSV(), s.Runs(), len(s.Subject.Results), s.Seed)
	if order := listing.JoinFunc(s.Left(s.Subject), " ", func(c study.Cell) string { return ladder.FormatRate(c.Load.Rate.Or(0)) }); order != "" {
		text += "order: " + order + "\n"
	}
	return text
}

func (s *rateSweep) Report() (render.Result, error) {
	if s.Subject.Results == nil || s.Subject.Changed() {
		return nil, nil
	}
	set := setOf(s.Name(), option.MEASURE.String(), s.Runs(), s.Subject)
	r := sweepResult{productResult: resultOf(s.Subject, set.Sweeps[0], s.CSV()), Answer: set.Answer(), Seed: s.Seed, Quick: s.note}
	r.RateSLO = s.judgeFloor(set.Sweeps[0].Zone, r.Runs)
	undrawn := set.Draw(s.Chart())
	if undrawn == nil {
		r.Chart = s.Chart()
	}
	d := slices.Insert(set.Document(), 1, render.Block(study.FloorLines(r.RateSLO)))
	result := render.With(r, append(d, s.note.Lines(), closing(set, s.CSV(), r.Chart, s.Subject)))
	if s.Subject.Problems != nil || undrawn != nil { // a failure decides the exit status
		return result, undrawn
	}
	return result, cmp.Or(undecidedRate(s.Rates, s.Subject.Results, option.MEASURE.String()), noGoodRate(set.Sweeps), study.FloorError(r.RateSLO))
}

// sweepResult is the result of sweep.
type sweepResult struct {
	productResult
	Answer  string            `json:"answer"`
	Chart   string            `json:"chart"`
	Seed    uint64            `json:"seed"`
	RateSLO *record.Objective `json:"rate_slo,omitempty"`
	Quick   *quick.Note       `json:"quick,omitempty"`
}

// judgeFloor holds the floor against the edge of the comfort zone.
func (s *rateSweep) judgeFloor(z zone.Zone, runs []study.Brief) *record.Objective {
	sustained, limited := 0.0, z.FirstFailing != nil && z.MetAboveFailure() == nil && z.FirstFailing.Distrust == nil && !z.FirstFailing.Unproven() && s.Subject.Refutes(z.FirstFailing.Rate)
	if z.AtEdge != nil {
		sustained = min(z.AtEdge.Achieved, float64(z.AtEdge.Rate))
		if sustained > s.floor.Rate && !slices.ContainsFunc(runs, func(b study.Brief) bool { return b.Valid && float64(b.Rate) > s.floor.Rate && b.Rate <= z.AtEdge.Rate }) {
			sustained, limited = 0, false // only INVALID runs show it
		}
	}
	return s.floor.Judge(sustained, limited)
}
