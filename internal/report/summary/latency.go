package summary

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/render"
	"raftrig/internal/results/served"
	"raftrig/internal/text/display"
	"raftrig/record"
)

// latencies prints the percentile table and what qualifies it.
func latencies(w *page, r *record.Run, withStages bool) {
	open := r.Knobs.Mode == record.OpenLoop
	latency, lag := "from the send", "reply to next send"
	if open {
		latency, lag = "from the scheduled time", "scheduled to sent"
	}
	header := []string{"", "p50", "p90", "p99", "p99.9", "p99.99", "max", ""}
	rows := render.Table{header, percentiles("latency", r.Latency, latency)}
	if d := served.Of(r); d != nil {
		rows = append(rows, percentiles("served", *d, "answered requests only"))
	}
	rows = append(rows, percentiles("service", r.Service, "from the send"), percentiles("lag", r.Lag, lag))
	var counted int64
	for _, name := range slices.Sorted(maps.Keys(r.Kinds)) {
		d := r.Kinds[name].Latency
		counted += d.Count + d.Beyond
		meaning := fmt.Sprintf("of %d", d.Count+d.Beyond)
		if name == "reads" {
			meaning += ", " + r.Knobs.Consistency
		}
		rows = append(rows, percentiles(name, d, meaning))
	}
	w.table(render.Styled{Rows: slices.Concat(rows, operations(r), tails(r)), First: 1, End: len(header) - 1})
	if n := r.Measured.Offered - counted; len(r.Kinds) > 0 && n > 0 {
		fmt.Fprintf(w, "  in this older record, the rows by kind omit %d dropped requests\n", n)
	}
	operationNotes(w, r)
	hitRate(w, r)
	readers(w, r)
	if text := staleness(r); text != "" {
		fmt.Fprintln(w, " ", text)
	}
	all := slices.Concat(r.Latency.Percentiles, r.Service.Percentiles)
	if slices.ContainsFunc(all, func(p record.Percentile) bool { return p.AtLeast }) {
		fmt.Fprintln(w, "  >= lower bound: falls among the failed, unanswered and dropped requests")
	}
	if slices.ContainsFunc(all, func(p record.Percentile) bool { return p.AtMost }) {
		fmt.Fprintln(w, "  <= upper bound: includes load-generator stalls")
	}
	if s := r.Stages; s != nil && withStages {
		stages(w, "p50", s.P50)
		stages(w, "p99", s.P99)
	}
	if !open {
		fmt.Fprintf(w, "  closed loop: hides stalls (coordinated omission), use MODE=open; longest reply gap %s\n", display.Latency(1e6*r.Silence.S))
	}
}

// percentiles is a row of the percentile table.
func percentiles(name string, d record.Distribution, meaning string) []string {
	row := []string{name}
	for _, rank := range []float64{50, 90, 99, 99.9, 99.99, 100} {
		row = append(row, unspaced(percentile(d, rank)))
	}
	return append(row, meaning)
}

// unspaced is for a cell, so that every row has its percentiles in the same fields.
func unspaced(text string) string { return strings.ReplaceAll(text, " ", "") }

// stages prints the breakdown of the write latency around a percentile, in one unit.
func stages(w io.Writer, rank string, bar []record.Stage) {
	if len(bar) == 0 {
		return
	}
	format, perUnit, unit := "%s %.0f", 1.0, "us"
	if slices.ContainsFunc(bar, func(s record.Stage) bool { return s.US >= 10e3 }) {
		format, perUnit, unit = "%s %.1f", 1e3, "ms"
	}
	var parts []string
	for _, s := range bar {
		parts = append(parts, fmt.Sprintf(format, s.Name, s.US/perUnit))
	}
	fmt.Fprintf(w, "  of %s: %s %s\n", rank, strings.Join(parts, ", "), unit)
}
