package operations

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	named := study.Only(c, All, study.Default(c, All, []Operation{ReplaceFollower, ColdStart, Spike}))
	s := &strategy{
		command:    c,
		operations: results.Where(All, func(o Operation) bool { return slices.Contains(named, o) }),
		state:      study.Read(c, option.STATE, parseSize, study.Default[int64](c, defaultState, 16<<20)),
		size:       study.Read(c, option.SIZE, parseSize, defaultSize),
		rate:       c.Rate(option.RATE, 0),
	}
	switch {
	case c.Options.Given(option.DURABLE) && c.Options.Text(option.DURABLE) == record.Memory:
		return nil, option.About(option.DURABLE, exit.Usagef("DURABLE=memory: a restarted node needs its log; use written or synced"))
	case c.Quick() && c.Options.Has(option.FIGURES):
		return nil, option.About(option.FIGURES, exit.Usagef("FIGURES: quick runs are not published: omit QUICK"))
	case s.state > 1<<30:
		return nil, option.About(option.STATE, exit.Usagef("STATE: use at most 1G"))
	}
	_, subjects, err := c.Subjects(ctx)
	if err != nil {
		return nil, err
	}
	if v := c.Options.Get(option.DURABLE); v.Value == record.Memory {
		c.Notef("measuring with DURABLE=written instead of %s from %s, because a restarted node needs its log", v.Value, v.Origin)
	}
	journal := &study.Journal{Path: c.Path("results/operations", c.Name()+".journal")}
	for _, subject := range subjects {
		s.add(ctx, subject)
	}
	s.subjects, s.Grid = subjects, study.NewGrid(s.cells)
	return c.Execute(ctx, &study.Plan{
		Strategy: s, Subjects: subjects, Cluster: study.PerRun, Journal: journal,
		Servers: func(kind string) string { return kind }, Auxiliary: []string{string(throughput)},
		Settings: study.Settings(option.PRODUCTS, study.Names(subjects), option.ONLY, s.operations, option.STATE, s.state, option.SIZE, s.size, option.RATE, s.rate),
	})
}

func (s *strategy) Report() (render.Result, error) {
	all, note := s.results(), s.quickNote()
	if s.command.Options.Text(option.FORMAT) == "csv" { // which has no place for the note
		fmt.Fprint(s.command.Progress, render.Document{note.Lines()}.Text(0))
	}
	return render.Append(note.Add(all), study.Servers(s.subjects...)), all.keep(s.command.Options.Text(option.FIGURES))
}

func parseSize(text string) (int64, error) {
	if record.IsSizeMix(text) {
		return 0, errors.New("this command does not take a mix: give a single size")
	}
	n, err := typed.Size(text)
	if err == nil && n < 1 {
		err = errors.New("expected at least one byte")
	}
	return n, err
}

// keep stores the records in a folder of figures, if there is one. An operation without a record keeps its earlier one.
func (all Report) keep(folder string) (err error) {
	for _, r := range all {
		if folder != "" && r.Record != "" {
			_, kept := figures.KeepRuns(folder, r.Product, string(r.Operation), []string{r.Record})
			err = errors.Join(err, kept)
		}
	}
	return err
}

// quickNote returns nil for a full plan.
func (s *strategy) quickNote() *quick.Note {
	if !s.command.Quick() {
		return nil
	}
	leftOut := []string{quick.Fewer(int(s.state>>20), defaultState>>20, "MiB of state")}
	for _, operation := range All {
		if !slices.Contains(s.operations, operation) {
			leftOut = append(leftOut, string(operation))
		}
	}
	return quick.New("each figure is one run, and times and memory grow with the state", leftOut...)
}
