package compare

import (
	"context"
	"slices"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/study/groups"
	"raftrig/internal/study/sweep"
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	if c.Options.Has(option.RATES) {
		return sweep.Compare(ctx, c)
	}
	if option.ComparesGroups(c.Options) {
		return groups.Compare(ctx, c)
	}
	y := &Strategy{
		Rate:    c.Rate(option.RATE, option.RateForApply(c.Options, DefaultRate)),
		Window:  c.Window(10 * time.Second),
		Repeats: c.Count(option.REPEATS, 1, 1, 100),
		Only:    study.Only(c, Parts, study.Default(c, nil, []string{moderate, ceiling})),
	}
	var err error
	if _, y.subjects, err = c.Subjects(ctx); err != nil {
		return nil, err
	}
	if c.Quick() {
		y.quick = y.quickNote()
	}
	settings := study.Settings(option.PRODUCTS, study.Names(y.subjects), option.ONLY, strings.Join(y.Only, ","), option.RATE, y.Rate, option.WINDOW, y.Window)
	if y.Repeats > 1 { // older journals lack it
		settings = append(settings, option.REPEATS.Is(y.Repeats))
	}
	y.Grid = study.NewGrid(y.cells)
	journal := &study.Journal{Path: c.Path("results/compare", c.Name()+".journal")}
	return c.Execute(ctx, &study.Plan{Strategy: y, Subjects: y.subjects, Cluster: study.Shared, Journal: journal, Settings: settings})
}

// Report implements study.Strategy.
func (y *Strategy) Report() (render.Result, error) {
	return render.Append(y.quick.Add(y.Result()), study.Servers(y.subjects...)), nil
}

func (y *Strategy) quickNote() *quick.Note {
	var leftOut []string
	for _, part := range Parts {
		if !slices.Contains(y.Only, part) {
			leftOut = append(leftOut, "the "+part+" load")
		}
	}
	doubt := "each figure is one run, so run-to-run variation is unknown"
	if y.Repeats > 1 {
		doubt = "each product had one cluster, so the variation between clusters is unknown"
	}
	return quick.New(doubt, leftOut...)
}
