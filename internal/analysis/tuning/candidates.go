package tuning

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
)

// goal is the figure that the search has compared.
func (r *Result) goal() table.Figure {
	f := figureNamed(r.Goal + ", " + Unit(r.Goal))
	f.Better = table.Lower
	if r.Goal == Throughput {
		f.Better = table.Higher
	}
	return f
}

func (c Candidate) label() string { return cmp.Or(strings.Join(c.Changes, " "), "starting point") }

func (c Candidate) value() results.Value {
	return results.Value{Samples: slices.Sorted(slices.Values(c.Figures))}
}

// Candidates has a row for each one of the race.
func (r *Result) Candidates() table.Table {
	t := table.Table{Header: []string{"settings", "runs", "median, " + Unit(r.Goal), "change"}}
	for _, c := range r.Race {
		runs := table.Plain(strconv.Itoa(len(c.Figures) + c.Overloaded))
		t.Add([]string{c.label()}, runs, table.Cell{r.goal().With(c.value())}, r.effectOf(c))
	}
	return t
}

// Chart has a row for each candidate, with a dot for each of its runs.
func (r *Result) Chart() table.Chart {
	goal := r.goal()
	p := table.Panel{Title: goal.Heading, Format: table.Format{Notation: table.Trimmed, Decimals: 3}, Reference: table.Reference{Value: r.start()}}
	if r.Goal == Throughput {
		p.Format = table.Format{Notation: table.ExactRate}
	}
	winner := results.Map(r.Changes, func(c Change) string { return c.Setting })
	for _, c := range r.Race {
		p.Series = append(p.Series, table.Series{
			Name: c.label(), Product: r.Product, Note: r.effectOf(c),
			Strong: r.Outcome == Better && slices.Equal(c.Changes, winner), Hollow: len(c.Changes) > 1,
			Points: results.Map(c.Figures, func(sample float64) table.Point {
				v := goal.Number(sample)
				return table.Point{Value: v, Tip: table.Cell{table.Text(c.label() + ": "), v, table.Text(" " + Unit(r.Goal))}}
			}),
		})
	}
	return table.Chart{
		Kind: table.Dots, Title: r.Product + ": " + r.Goal + " by setting", Summary: r.Headline(), Panels: []table.Panel{p},
		Subtitle: "Each mark is one short run, hollow for a combination of changes. Percentages compare medians with the starting point, the dashed line, and include noise.",
	}
}

// start is the median of the starting point, or 0 if it has none.
func (r *Result) start() float64 { return r.Race[0].value().Median() }

// effectOf compares a candidate's median with that of the starting point.
func (r *Result) effectOf(c Candidate) table.Cell {
	switch {
	case c.Failure != "":
		return table.Plain("skipped")
	case c.Overloaded >= len(c.Figures):
		return table.Plain("overloaded")
	case r.start() == 0 || len(c.Changes) == 0:
		return nil
	}
	v := change(100 * (c.value().Median()/r.start() - 1))
	v.Figure.Format.Decimals = 0 // the race's runs are short
	return table.Cell{v}
}
