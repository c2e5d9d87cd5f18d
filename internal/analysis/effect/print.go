package effect

import (
	"fmt"
	"math"
	"raftrig/internal/analysis/stats"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/sweep/ladder"
)

// The change from A to B that the pairs show, and the ends of its confidence interval.
var (
	pairedChange = table.Figure{Key: "percent", Unit: table.Percent, Format: table.Format{Notation: table.Change, Decimals: 1}}
	changeFrom   = table.Figure{Key: "from", Unit: table.Percent, Format: pairedChange.Format}
	changeTo     = table.Figure{Key: "to", Unit: table.Percent, Format: pairedChange.Format}
)

// Table has a row per figure.
func (all Figures) Table() table.Table {
	t := table.Table{Header: []string{"figure", "A median", "B median", "paired change", "confidence interval", "result"}}
	for _, f := range all {
		result := f.Result
		if !f.Differs && !f.Cost {
			result += fmt.Sprintf(" (minimum detectable effect %.1f%%)", f.Visible)
		}
		a, b := f.sides()
		t.Add([]string{a.Figure.Heading}, table.Cell{a}, table.Cell{b}, table.Cell{pairedChange.Number(unbounded(f.Percent))}.Then(" %"),
			table.Cell{changeFrom.Number(unbounded(f.From)), table.Text(".."), changeTo.Number(unbounded(f.To))}, table.Plain(result))
	}
	return t
}

// sides returns the values of A and B in the pairs that both have the figure.
func (f Figure) sides() (a, b table.Value) {
	complete := results.Where(f.pairs, func(x [2]ladder.Row) bool { return !math.IsNaN(f.metric.Of(x[0]) + f.metric.Of(x[1])) })
	side := func(i int) table.Value {
		return FigureOf(f.metric).With(results.Pool(complete, func(x [2]ladder.Row) (results.Sample, bool) {
			if f.metric.Rank > 0 {
				return x[i].LatencySample(f.metric.Rank)
			}
			return x[i].Sample(f.metric.Of(x[i])), true
		}))
	}
	return side(0), side(1)
}

// FigureOf declares a metric for a table. It leaves bounds unmarked, because the notes below the table list them.
func FigureOf(m stats.Metric) table.Figure {
	if m.Rank > 0 {
		return table.Percentile(results.All, m.Rank).In(table.Format{Notation: table.Latency, Marks: table.Unmarked})
	}
	f := table.Figure{Key: table.KeyOf(m.Name), Heading: m.Name, Unit: m.Unit, Format: NumberFormat, Better: table.Lower}
	if m.Unit == table.PerSecond {
		f.Better = table.Higher
	}
	return f
}

// Readable returns a metric's name for people. A latency loses its unit, which comes with each value.
func Readable(metric string) string { return strings.TrimSuffix(metric, " us") }

// Conclusion names the significant changes, in a sentence per result.
func (all Figures) Conclusion() (lines []string) {
	for _, result := range []string{Worse, Better, Higher, Lower} {
		var changes []string
		for _, f := range all {
			if f.Result == result {
				name := Readable(f.Figure)
				changes = append(changes, fmt.Sprintf("%s (%s%%)", name, Percent(f.Percent)))
			}
		}
		if changes == nil {
			continue
		}
		line := "B is " + result + " in " + strings.Join(changes, ", ")
		if result == Higher || result == Lower {
			line += ": either part of the ratio may have changed"
		}
		lines = append(lines, line)
	}
	if lines == nil && len(all) > 0 {
		return []string{"B is neither significantly better nor worse"}
	}
	return lines
}

// NumberFormat has at least three significant digits.
var NumberFormat = table.Format{Notation: table.PaddedDigits, Marks: table.Unmarked}

// Number prints a value in NumberFormat.
func Number(v float64) string { return NumberFormat.Number(v) }

// Percent formats a change.
func Percent(change float64) string { return pairedChange.Format.Number(unbounded(change)) }

// unbounded undoes stats.Finite, because a change from nothing is infinite.
func unbounded(change float64) float64 {
	if change > 1e9 {
		return math.Inf(1)
	}
	return change
}
