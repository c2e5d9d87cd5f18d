package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/render"
	"raftrig/internal/render/terminal"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
	"raftrig/sweep/ladder"
)

// Previewer is a Strategy with its own table of the results so far, instead of the medians of each load.
type Previewer interface {
	// SoFar returns a table that has only figures, because a test that is repeated
	// after every run loses its false-positive rate, and a later run can still fail a check.
	SoFar() table.Table
}

// soFar returns the results so far as a terminal shows them.
func (p *Plan) soFar() terminal.Panel {
	if !slices.ContainsFunc(p.Subjects, func(s *Subject) bool { return s.Results != nil }) {
		return terminal.Panel{}
	}
	preview := p.medians
	if own, ok := p.Strategy.(Previewer); ok {
		preview = own.SoFar
	}
	return render.Panel("Results so far (preliminary):", preview().Print())
}

// medians has a row for each subject, kind of run and load.
func (p *Plan) medians() table.Table {
	scheduled := p.Sheet != nil // its kinds only number the repeats
	kindOf := func(r Result) string {
		if scheduled || strings.HasPrefix(r.Kind, "{") { // JSON is for the log
			return ""
		}
		return r.Kind
	}
	t := table.Table{Header: []string{"median of", "load", "runs", "req/s", "p50", "p99", ""}}
	for _, s := range p.Subjects {
		groups := rank.GroupBy(s.Results, func(r Result) [2]string { return [2]string{kindOf(r), r.Row.Load()} })
		if scheduled {
			slices.SortFunc(groups, func(a, b []Result) int { return cmp.Compare(a[0].Row.Offered, b[0].Row.Offered) })
		}
		for _, runs := range groups {
			rows := Rows(runs)
			t.Add([]string{strings.TrimSpace(s.Name + " " + kindOf(runs[0])), rows[0].Load(), fmt.Sprint(len(rows))},
				table.Cell{swept.Achieved(rows...)}, table.Cell{swept.Measure(table.P50, rows...)}, table.Cell{swept.Measure(table.P99, rows...)},
				table.Plain(remarks(runs, rows)))
		}
	}
	return t
}

// remarks says what limits the figures of some runs, the gravest first, and what their faults cost.
func remarks(runs []Result, rows []ladder.Row) string {
	var all []string
	invalid, outage := 0, 0.0
	for _, r := range runs {
		if Violation(r.Result) != nil {
			return "VIOLATED"
		}
		if r.Row.Invalid() != nil {
			invalid++
		}
		for i := 0; r.Run != nil && i < len(r.Faults); i++ {
			if f := r.Faults[i]; f.Err == "" {
				outage = max(outage, f.OutageS)
			}
		}
	}
	if invalid > 0 {
		all = append(all, fmt.Sprint(invalid, " INVALID"))
	}
	if slices.ContainsFunc(rows, ladder.Row.Cold) {
		all = append(all, "cold")
	}
	if outage > 0 {
		all = append(all, fmt.Sprintf("worst outage %.2f s", outage))
	}
	return strings.Join(all, ", ")
}
