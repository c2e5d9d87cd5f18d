// Package groups is the strategy of raftrig compare with RAFT_GROUPS. Each product gets a fresh
// cluster for each number of groups, which makes one run per Part and a search for the ceiling.
//
// The figures, tables and chart show how costs and outages grow with the number of groups.
// A run that fails is a result, because it shows where a product's limit is.
package groups

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// activeRate leaves room on the default disk for a product that syncs each write twice.
const activeRate = 500

// Compare implements [study.Func].
func Compare(ctx context.Context, c *study.Command) (render.Result, error) {
	only := study.Only(c, Parts, study.Default(c, Parts, []Part{Idle, Active, Failover}))
	y := &strategy{
		command: c, counts: option.GroupCounts(c.Options), rate: c.Rate(option.RATE, option.RateForApply(c.Options, activeRate)), window: c.Window(study.Default(c, 10*time.Second, 4*time.Second)),
		parts: results.Where(Parts, func(p Part) bool { return slices.Contains(only, p) }), failures: map[cluster]map[Part]string{},
	}
	switch {
	case c.Options.Given(option.REPEATS):
		return nil, option.About(option.REPEATS, exit.Usagef("REPEATS: with RAFT_GROUPS, each figure is one run: repeat the command instead"))
	case c.Options.Given(option.DURABLE) && c.Options.Text(option.DURABLE) == record.Memory && slices.Contains(y.parts, Restart):
		return nil, option.About(option.DURABLE, exit.Usagef("DURABLE=memory: a restarted cluster needs its log: use written or synced, or leave restart out of ONLY"))
	}
	// A product is skipped only if it has no groups at all.
	fewest := slices.Min(results.Where(y.counts, func(n int) bool { return n > 1 }))
	c.Fix(spec.Run{Servers: spec.Servers{Groups: spec.Is(fewest)}})
	var err error
	if _, y.subjects, err = c.Subjects(ctx); err != nil {
		return nil, err
	}
	for _, s := range y.subjects {
		y.describe(ctx, s)
	}
	y.Grid = study.NewGrid(y.runs)
	return c.Execute(ctx, &study.Plan{
		Strategy: y, Subjects: y.subjects, Cluster: study.Shared, Servers: study.FirstWord,
		Journal:  &study.Journal{Path: c.Path("results/compare", c.Name()+"-groups.journal")},
		Settings: study.Settings(option.PRODUCTS, study.Names(y.subjects), "counts", y.counts, option.ONLY, y.parts, option.RATE, y.rate, option.WINDOW, y.window),
	})
}

// describe notes a product's design, and the counts that it or the hosts cannot hold.
func (y *strategy) describe(ctx context.Context, s *study.Subject) {
	cell := Cell{Class: BySystem}
	var native bool
	if cell.Design, native = s.Engine.GroupDesign(ctx); !native {
		cell.Class = ByAdapter
	} else if s.Library() {
		cell.Class = ByLibrary
	}
	y.designs = append(y.designs, cell)
	for _, groups := range y.counts {
		if why := s.Engine.CannotHold(ctx, groups); why != "" {
			fmt.Fprintf(y.command.Progress, "SKIP %s: %s\n", Name(s.Name, groups), why)
			y.failures[cluster{s, groups}] = map[Part]string{y.parts[0]: why}
		}
	}
}

// result is the JSON of the command.
type result struct {
	Setting string `json:"setting"`
	Cells   Set    `json:"cells"`
	Chart   string `json:"chart,omitempty"`
	// Runs are each product's, in order.
	Runs map[string][]study.Brief `json:"runs"`
}

// Report implements study.Strategy.
func (y *strategy) Report() (render.Result, error) {
	r := result{Setting: y.setting(), Cells: y.cells(), Runs: map[string][]study.Brief{}}
	for _, s := range y.subjects {
		r.Runs[s.Name] = s.Briefs()
	}
	var err error
	document := slices.Concat(r.Cells.Document(), render.Document{render.Notes{r.Setting}, study.Servers(y.subjects...)})
	if r.Chart, err = y.command.WriteChart(r.Cells.Chart(r.Setting)); r.Chart != "" {
		document = append(document, render.Lines{"chart: " + r.Chart})
	}
	return y.quickNote().Add(render.With(r, document)), err
}

// Answer implements study.Answerer.
func (y *strategy) Answer() string { return y.cells().Answer() }

var _ study.Charter = (*strategy)(nil)

// Charts implements study.Charter. It has no subtitle, because the page has the setting among the notes.
func (y *strategy) Charts() []table.Chart { return []table.Chart{y.cells().Chart("")} }

// cells has the figures of each product with each number of groups.
func (y *strategy) cells() (all Set) {
	for i, s := range y.subjects {
		for _, groups := range y.counts {
			runs := map[Part][]*record.Run{}
			if !s.Violated() && !s.Changed() {
				for _, p := range y.parts {
					runs[p] = study.Records(cluster{s, groups}.resultsOf(p))
				}
			}
			c := CellOf(s.Name, groups, runs)
			c.Class, c.Design, c.Failures = y.designs[i].Class, y.designs[i].Design, y.failures[cluster{s, groups}]
			all = append(all, c)
		}
	}
	return all
}

// setting says what the figures were measured under.
func (y *strategy) setting() string {
	for _, s := range y.subjects {
		if len(s.Results) > 0 {
			r, where := s.Results[0], "the fleet's own network and disks"
			if r.Conditions != nil {
				where = r.Conditions.String()
			}
			where = strings.Join(append([]string{where}, r.Variations()...), ", ")
			return fmt.Sprintf("%d nodes, log %s, %s. Active groups get %s requests/s in all, for %v. Faults are injected at %d requests/s, beside a probe of every group. Each figure is one run.",
				len(r.Cluster.Nodes), r.Cluster.Durable, where, figures.Rate(float64(y.rate)), y.window, y.faultRate())
		}
	}
	return "Nothing was measured."
}

func (y *strategy) quickNote() *quick.Note {
	if !y.command.Quick() {
		return nil
	}
	omitted := results.Where(Parts, func(p Part) bool { return !slices.Contains(y.parts, p) })
	return quick.New("each figure is one run, so run-to-run variation is unknown", results.Map(omitted, func(p Part) string { return "the " + string(p) })...)
}
