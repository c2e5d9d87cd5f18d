package operations

import (
	"fmt"
	"slices"

	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
)

// The figures of an operation. Their keys are those of a Result in JSON.
var (
	offered   = table.Figure{Key: "rate", Heading: "req/s", Unit: table.PerSecond, Format: table.Format{Notation: table.ExactRate}}
	doneIn    = table.Figure{Key: "done_s", Heading: "done in", Unit: table.Seconds, Format: table.Format{Decimals: 1, Suffix: " s"}, Better: table.Lower}
	longest   = table.Figure{Key: "outage_s", Heading: "outage", Unit: table.Seconds, Format: table.Format{Decimals: 2, Suffix: " s"}, Better: table.Lower}
	p99Before = table.Figure{Key: "p99_before_us", Heading: "p99 before", Unit: table.Microseconds, Format: milliseconds, Better: table.Lower}
	p99During = table.Figure{Key: "p99_during_us", Heading: "during", Unit: table.Microseconds, Format: milliseconds, Better: table.Lower}
	snapshots = table.Figure{Key: "snapshots_installed", Heading: "snapshots", Unit: table.Count}
	received  = table.Figure{Key: "received_bytes", Heading: "received", Unit: table.Bytes, Format: mebibytes, Better: table.Lower}
	memory    = table.Figure{Key: "peak_memory_bytes", Heading: "memory", Unit: table.Bytes, Format: mebibytes, Better: table.Lower}

	milliseconds = table.Format{Decimals: 1, Per: 1e3, Suffix: " ms", Marks: table.SpacedRelations}
	mebibytes    = table.Format{Per: 1 << 20, Suffix: " MiB", Marks: table.SpacedRelations}
)

// column shows a figure of the results that have figures.
type column struct {
	table.Figure
	value func(table.Figure, Result) table.Value
}

var columns = []column{
	{offered, func(f table.Figure, r Result) table.Value { return f.Number(float64(r.Rate)) }},
	{doneIn, func(f table.Figure, r Result) table.Value { return optional(f, r.DoneS) }},
	{longest, func(f table.Figure, r Result) table.Value { return optional(f, r.OutageS) }},
	{p99Before, func(f table.Figure, r Result) table.Value { return latency(f, r.P99BeforeUS) }},
	{p99During, func(f table.Figure, r Result) table.Value {
		return latency(f, r.P99DuringUS).Bounded(results.AtLeast.If(r.P99DuringAtLeast))
	}},
	{snapshots, func(f table.Figure, r Result) table.Value { return f.Number(float64(r.Snapshots)) }},
	{received, func(f table.Figure, r Result) table.Value {
		return size(f, r.ReceivedBytes).Bounded(results.AtLeast.If(r.ReceivedAtLeast))
	}},
	{memory, func(f table.Figure, r Result) table.Value { return size(f, r.PeakMemoryBytes) }},
}

func optional(f table.Figure, sample *float64) table.Value {
	if sample == nil {
		return table.Value{Figure: f}
	}
	return f.Number(*sample)
}

// latency has no decimal from 100 ms.
func latency(f table.Figure, us results.Optional) table.Value {
	if us >= 100e3 {
		f.Format.Decimals = 0
	}
	return f.Positive(float64(us))
}

// size shows less than a MiB as one, because 0 would mean nothing at all.
func size(f table.Figure, bytes int64) table.Value {
	if bytes < 1<<20 {
		f.Format.Notation = table.RoundedUp
	}
	return f.Positive(float64(bytes))
}

// Report is the results as a table with notes.
type Report []Result

// Document implements render.Result.
func (all Report) Document() render.Document {
	t := table.New([]string{"operation", "product"}, results.Map(columns, func(c column) table.Figure { return c.Figure })...)
	var notes, timelines render.Notes
	for _, r := range all {
		t.Add([]string{string(r.Operation), r.Product}, results.Map(columns, r.cell)...)
		for _, note := range slices.Concat([]string{r.Unsupported, r.Error}, r.Notes) {
			if note != "" {
				notes = append(notes, fmt.Sprintf("%s %s: %s", r.Product, r.Operation, note))
			}
		}
		if r.Timeline != "" {
			timelines = append(timelines, fmt.Sprintf("%s %s: timeline %s", r.Product, r.Operation, r.Timeline))
		}
	}
	return render.Document{t, append(notes, timelines...)}
}

// cell puts whatever qualifies a row into the column of the time that the operation took.
func (r Result) cell(c column) table.Cell {
	isTime := c.Key == doneIn.Key
	if why := r.withoutFigures(); why != "" && isTime {
		return table.Plain(why)
	} else if why != "" {
		return table.Unknown()
	}
	v := c.value(c.Figure, r).From(r.started)
	v.Invalid = r.Verdict != "VALID"
	cell := table.Cell{v}
	if !isTime {
		return cell
	}
	if !v.Known() {
		cell = table.Plain("never")
	}
	if v.Invalid {
		cell = cell.Then(" " + r.Verdict)
	}
	if r.Cold {
		cell = cell.Then(" cold")
	}
	return cell
}

// withoutFigures says in a word why a result has none, or is empty.
func (r Result) withoutFigures() string {
	switch {
	case r.Unsupported != "":
		return "n/a"
	case r.Verdict == "":
		return "failed"
	case r.Verdict == "VIOLATED":
		return r.Verdict
	}
	return ""
}
