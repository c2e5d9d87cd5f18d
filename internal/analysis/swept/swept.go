// Package swept gives the values of package results for the rows of sweeps, which need no records.
package swept

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/display"
	"raftrig/sweep/ladder"
)

// Latency is results.Latency for the ranks that rows have: 50, 99 and 99.9.
func Latency(rank float64, all ...ladder.Row) results.Value {
	return results.Pool(all, func(r ladder.Row) (results.Sample, bool) { return r.LatencySample(rank) })
}

// Ranks are those that Latency takes.
var Ranks = []float64{50, 99, 99.9}

// Figures lists p50, p99, and then the further figures of the rows.
func Figures(all ...ladder.Row) []table.Figure {
	return table.Union([]table.Figure{table.P50, table.P99}, Further(all...))
}

// Further is Figures without p50 and p99.
func Further(all ...ladder.Row) []table.Figure {
	return table.WithoutP50AndP99(table.Union(results.Map(all, ladder.Row.Further)...))
}

// Measure is table.Figure.Measure for one of Figures.
func Measure(f table.Figure, all ...ladder.Row) table.Value {
	return f.With(results.Pool(all, func(r ladder.Row) (results.Sample, bool) { return r.FigureSample(f) }))
}

// MeasureFurther returns the known values of Further.
func MeasureFurther(all ...ladder.Row) table.Values {
	return table.Known(results.Map(Further(all...), func(f table.Figure) table.Value { return Measure(f, all...) }))
}

// Achieved is the rate of the answered requests, as a bare number.
func Achieved(all ...ladder.Row) table.Value {
	v := results.Pool(all, func(r ladder.Row) (results.Sample, bool) { return r.Sample(r.Achieved), true })
	return table.Throughput.In(table.Format{Marks: table.Unmarked}).With(v)
}

// Text formats a percentile with its bound and its unit, as in ">=11.5 s". An unknown one is a dash.
func Text(rank float64, all ...ladder.Row) string { return Format(Latency(rank, all...)) }

// Format is Text for any latency.
func Format(v results.Value) string {
	if !v.Known() {
		return "-"
	}
	return v.Relation() + display.Latency(v.Median())
}

// HasBound reports whether a percentile of the rows is only such a bound.
func HasBound(b results.Bound, all ...ladder.Row) bool {
	return slices.ContainsFunc(Ranks, func(rank float64) bool { return Latency(rank, all...).Bound == b })
}

// Bounds lists the percentiles that are only bounds, as in "p50 at most 500 us".
func Bounds(all ...ladder.Row) string {
	var texts []string
	for _, rank := range Ranks {
		if v := Latency(rank, all...); v.Bound != results.Exact {
			texts = append(texts, fmt.Sprintf("%s %s us", v.Label(rank), ladder.FormatUS(v.Median())))
		}
	}
	return strings.Join(texts, ", ")
}

// Served states the medians of the served requests' percentiles, over the rows whose own p99 falls
// among the other requests. It is "" without such a row.
func Served(all ...ladder.Row) string {
	var p50, p99 []float64
	for _, r := range all {
		if r.ServedP50US > 0 && Latency(99, r).Bound == results.AtLeast {
			if p50 = append(p50, r.ServedP50US); r.ServedP99US > 0 {
				p99 = append(p99, r.ServedP99US)
			}
		}
	}
	if p50 == nil {
		return ""
	}
	text := "p50 " + display.Latency(results.Median(p50))
	if len(p99) == len(p50) {
		text += ", p99 " + display.Latency(results.Median(p99))
	}
	return text
}
