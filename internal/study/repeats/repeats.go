// Package repeats is the command client with REPEATS, which shows how much the runs of one load differ.
package repeats

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/difference"
	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/stats"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	s, runs := new(repeats), c.Count(option.REPEATS, 1, 1, study.MaxRuns)
	var err error
	if s.subject, err = c.Subject(); err != nil {
		return nil, err
	}
	s.Grid = study.FixedGrid(cells(runs, s.subject.Options().Text(option.HDR_OUT))...)
	result, err := c.Execute(ctx, &study.Plan{Strategy: s, Subjects: []*study.Subject{s.subject}})
	if errors.Is(err, engine.ErrInterrupted) { // nothing resumes it, and the interruption is the status
		result, _ = s.Report()
	}
	return result, err
}

type repeats struct {
	*study.Grid
	subject *study.Subject
}

// cells returns that many runs of the user's load. If histograms is not empty, it begins the names of their files.
func cells(runs int, histograms string) []study.Cell {
	cells := make([]study.Cell, runs)
	for i := range cells {
		cells[i].Progress = fmt.Sprintf("run %d of %d  ", i+1, runs)
		if histograms != "" {
			cells[i].Load.HDROut.Set(fmt.Sprintf("%s-%d", histograms, i+1))
		}
	}
	return cells
}

func (s *repeats) Progress(last *study.Result) string {
	if last == nil {
		return ""
	}
	text := study.Describe(last.Row)
	if failover := study.Failover(*last); failover != "" {
		text = fmt.Sprintf("%-7s %s, %s", last.Row.Load(), failover, last.Row.Verdict)
	}
	return fmt.Sprintf("%2d  %s\n    %s\n", len(s.subject.Results), text, last.Row.Record)
}

func (s *repeats) Report() (render.Result, error) {
	all := s.subject.Results
	if all == nil {
		return nil, nil
	}
	counted, head := s.counted()
	point := zone.Point{Rows: study.Rows(counted)}
	medians := table.Table{Header: []string{head, "median", "from..to"}}
	for _, m := range stats.Metrics {
		if v := difference.Measure(m, point); len(v.Samples) == len(counted) {
			medians.Add([]string{v.Figure.Heading}, table.Cell{v}, v.Range(".."))
		}
	}
	var lines render.Lines
	if variations := all[0].Variations(); len(variations) > 0 {
		lines = append(lines, "load: "+strings.Join(variations, ", "))
	}
	if bounds := swept.Bounds(point.Rows...); bounds != "" {
		lines = append(lines, "bounds: "+bounds)
	}
	if served := swept.Served(point.Rows...); served != "" {
		lines = append(lines, "served only: "+served)
	}
	runs := study.Records(all)
	countedRuns := study.Records(counted)
	causes := explain.Repeats(runs, func(r *record.Run) bool { return slices.Contains(countedRuns, r) }, false)
	if o := study.JudgeRepeats(all); o != nil {
		lines = append(lines, fmt.Sprintf("SLO %s: %s", runs[0].SLO.SLO, o))
		runs = results.Map(runs, func(r *record.Run) *record.Run { return withRepeats(*r, o) })
	}
	return render.With(results.Map(runs, withFurther), render.Document{medians, slices.Concat(lines, furtherFigures(countedRuns), causes)}), study.MissedSLO(all)
}

// listedRun is a record in the JSON array, with the figures of table.Further.
type listedRun struct {
	*record.Run
	Further table.Values `json:"further,omitempty"`
}

func withFurther(r *record.Run) listedRun {
	return listedRun{r, table.MeasureFurther(r)}
}

// withRepeats returns a copy of a record for the JSON array, which has no other place for the result.
func withRepeats(r record.Run, o *record.Repeats) *record.Run {
	if r.SLO != nil {
		r.SLO = new(*r.SLO)
		r.SLO.Repeats = o
	}
	return &r
}

// counts reports whether a run's figures are the system's own. Those of an overloaded run are, and
// medians without it would flatter the system.
func counts(row ladder.Row) bool {
	codes := row.Invalid()
	overloaded := slices.ContainsFunc(codes, record.ByLoad)
	return !slices.ContainsFunc(codes, func(code string) bool { return !record.EffectOfLoad(code, overloaded) })
}

// counted returns the runs of the medians, and their description. If no run counts, all do.
func (s *repeats) counted() (runs []study.Result, text string) {
	all := s.subject.Results
	runs = results.Where(all, func(r study.Result) bool { return counts(r.Row) })
	valid := results.Where(runs, func(r study.Result) bool { return r.Row.Invalid() == nil })
	switch {
	case len(runs) == 0 || len(valid) == 0 && len(runs) == len(all):
		return all, fmt.Sprintf("%d INVALID runs", len(all))
	case len(valid) == 0:
		return runs, fmt.Sprintf("%d INVALID runs of %d", len(runs), len(all))
	}
	text = fmt.Sprintf("%d %s", len(valid), valid[0].Row.Verdict) // the word says whether the limits were relaxed
	if len(valid) < len(runs) {
		text += fmt.Sprintf(" and %d INVALID", len(runs)-len(valid))
	}
	return runs, fmt.Sprintf("%s runs of %d", text, len(all))
}

// Answer implements [study.Answerer].
func (s *repeats) Answer() string {
	all := s.subject.Results
	text := fmt.Sprintf("None of %d runs of %s is VALID", len(all), s.subject.Product)
	if slices.ContainsFunc(all, func(r study.Result) bool { return r.Row.Invalid() == nil }) {
		counted, which := s.counted()
		rows := study.Rows(counted)
		achieved := results.Median(results.Map(rows, func(r ladder.Row) float64 { return r.Achieved }))
		text = fmt.Sprintf("%s served %.0f req/s with p50 %s and p99 %s, as medians of %s",
			s.subject.Product, achieved, swept.Text(50, rows...), swept.Text(99, rows...), which)
	}
	if o := study.JudgeRepeats(all); o != nil {
		text += "; the SLO is " + o.String()
	}
	return text + "."
}

// furtherFigures has a line for each, with its median and its range.
func furtherFigures(runs []*record.Run) []string {
	return results.Map(table.FurtherOf(runs...), func(f table.Figure) string {
		name, v := f.Heading, f.Measure(runs...)
		if f.SLO != nil {
			name += " of the SLO"
		}
		if !v.Known() {
			return name + ": - (too few requests)"
		}
		return fmt.Sprintf("%s: median %s (%s)", name, v, v.Range(".."))
	})
}
