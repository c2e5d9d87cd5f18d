package compare

import (
	"cmp"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
)

// The figures that only all requests together have. Costs are per write, or with reads per request.
var (
	syncs         = cost("syncs", "syncs", table.Count)
	packets       = cost("packets", "packets", table.Count)
	frameBytes    = cost("bytes", "bytes", table.Bytes)
	amplification = cost("write_amplification", "disk B/B", table.Ratio)
)

func cost(key, heading string, unit table.Unit) table.Figure {
	return table.Figure{Key: key, Heading: heading, Unit: unit, Format: table.Format{Notation: table.ThreeDigits}, Better: table.Lower}
}

// total is a column that follows the latencies.
type total struct {
	heading string
	cell    func(Result) table.Cell
}

func totals(withDisk bool) []total {
	atModerateLoad := func(f table.Figure, of func(*Measurement) float64) total {
		return total{f.Heading, func(r Result) table.Cell { return r.Moderate.cell(f, of) }}
	}
	all := []total{
		{table.Ceiling.Heading, Result.ceilingCell},
		{"limited by", func(r Result) table.Cell { return table.Plain(cmp.Or(r.LimitedBy, "-")) }},
		atModerateLoad(syncs, func(m *Measurement) float64 { return cmp.Or(m.SyncsPerWrite, m.SyncsPerRequest) }),
		atModerateLoad(packets, func(m *Measurement) float64 { return cmp.Or(m.PacketsPerWrite, m.PacketsPerRequest) }),
		atModerateLoad(frameBytes, func(m *Measurement) float64 { return cmp.Or(m.BytesPerWrite, m.BytesPerRequest) }),
	}
	if !withDisk {
		return all
	}
	return append(all, total{amplification.Heading, func(r Result) table.Cell {
		atHighestLoad := cmp.Or(r.Ceiling, r.Moderate, r.Light)
		return atHighestLoad.cell(amplification, func(m *Measurement) float64 { return m.WriteAmplification })
	}})
}

// further lists the further figures that a run at one of the two rates has.
func further(products []Result) (all []table.Figure) {
	for _, r := range products {
		for _, m := range []*Measurement{r.Light, r.Moderate} {
			if m != nil {
				all = table.Union(all, m.Further.Figures())
			}
		}
	}
	return all
}

// furtherTotals have each of them at both rates.
func furtherTotals(products []Result) []total {
	return results.Map(further(products), func(f table.Figure) total {
		return total{f.Heading, func(r Result) table.Cell {
			return table.Join(" / ", r.Light.furtherCell(f), r.Moderate.furtherCell(f))
		}}
	})
}

// furtherCell has a further figure of a run, which may be nil.
func (m *Measurement) furtherCell(f table.Figure) table.Cell {
	switch {
	case m == nil:
		return table.Unknown()
	case !m.valid():
		return table.Plain("INVALID")
	}
	return table.Cell{m.Further.Of(f)}
}

// table has a row per product. With reads, its writes and its reads have rows of their own.
func (y *Strategy) table(products []Result) table.Table {
	reads, totals := products[0].Reads, append(furtherTotals(products), totals(products[0].hasDisk())...)
	header := []string{"product", "at " + perSecond(float64(max(1, y.Rate/10))), "at " + perSecond(float64(y.Rate))}
	header = append(header, results.Map(totals, func(t total) string { return t.heading })...)
	t := table.Table{Header: results.Labeled(header, "requests", reads)}
	for _, r := range products {
		for i, q := range results.Rows(reads) {
			cells := []table.Cell{r.latencyCell(r.Light, q), r.latencyCell(r.Moderate, q)}
			for _, column := range totals {
				var cell table.Cell
				if i == 0 {
					cell = column.cell(r)
				}
				cells = append(cells, cell)
			}
			t.Add(results.Labeled([]string{r.name()}, q, reads), cells...)
		}
	}
	return t
}

func (r Result) name() string {
	if slices.ContainsFunc([]*Measurement{r.Light, r.Moderate, r.Ceiling}, func(m *Measurement) bool { return m != nil && m.RemoteLeader }) {
		return r.Product + figures.RemoteLeaderNote
	}
	return r.Product
}

func (r Result) ceilingCell() table.Cell {
	switch {
	case r.Ceiling == nil:
		return table.Unknown()
	case !r.Ceiling.valid():
		return table.Plain("INVALID")
	}
	return table.Cell{table.Ceiling.With(r.Highest()).From(r.Ceiling.started)}
}

// cell has a figure of a run, which may be nil.
func (m *Measurement) cell(f table.Figure, of func(*Measurement) float64) table.Cell {
	if m == nil {
		return table.Unknown()
	}
	v := f.Positive(of(m)).From(m.started)
	v.Invalid = !m.valid()
	return table.Cell{v}
}

// latencyCell is as in "2.1 / 4.5 (1.05)": p50, p99, and p50 over the floor.
func (r Result) latencyCell(m *Measurement, q results.Requests) table.Cell {
	switch {
	case m == nil:
		return table.Unknown()
	case !m.valid():
		return table.Plain("INVALID")
	}
	p50, p99 := m.timing(q).Latencies()
	cell := table.Cell{m.latency(q, 50, p50), table.Text(" / "), m.latency(q, 99, p99)}
	if slices.Contains(results.Apart(r.Reads), q) { // a mix has no floor
		cell = append(cell, table.OverFloor(p50)...)
	}
	if m.Cold {
		return cell.Then(", cold")
	}
	return cell
}

func (m *Measurement) latency(q results.Requests, rank float64, v results.Value) table.Value {
	marks := table.BoundWords
	if m.CPULimited && v.Bound == results.AtMost { // a saturated host has a sentence of its own
		marks = table.Unmarked
	}
	v.Cold, v.Remote = m.Cold, m.RemoteLeader
	return table.Percentile(q, rank).In(table.Milliseconds.Marked(marks)).With(v).From(cmp.Or(m.startedOf[q], m.started))
}
