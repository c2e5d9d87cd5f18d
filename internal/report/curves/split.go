package curves

import (
	"cmp"
	"slices"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/display"
	"raftrig/record"
)

// split has the writes and the reads of a mixed load as separate results, or is empty. It reads all
// records, because a row has neither their floors nor their bounds.
func (s Set) split() render.Document {
	mixed := results.Where(s.Sweeps, func(w Sweep) bool {
		return results.Mixed(cmp.Or(w.sample(), new(record.Run)).Knobs.Reads) && !w.violated()
	})
	if len(mixed) == 0 {
		return nil
	}
	rates, apart := s.rates(), []results.Requests{results.Writes, results.Reads}
	t := table.Table{Header: append([]string{"product", "requests"}, results.Map(rates, func(rate int64) string { return "at " + perSecond(rate) })...)}
	timings := map[results.Requests][]results.Timing{}
	for _, w := range mixed {
		splits := results.Map(rates, w.splitAt)
		for _, q := range apart {
			t.Add([]string{w.Product, string(q)}, results.Map(splits, func(at atRate) table.Cell { return at.cell(q) })...)
			timings[q] = append(timings[q], results.Map(splits, func(at atRate) results.Timing { return q.Timing(at.runs...) })...)
		}
	}
	floors := results.Distinct(apart, func(q results.Requests) string { return q.FloorNote(timings[q], display.Latency) })
	return render.Document{t, append(render.Notes{"Writes and reads have p50 / p99 in ms, and in parentheses p50 over their own floor."}, floors...)}
}

// atRate is the result of a sweep's runs at one rate.
type atRate struct {
	runs    []*record.Run
	invalid bool
}

func (w Sweep) splitAt(rate int64) atRate {
	i := slices.IndexFunc(w.Points, func(p zone.Point) bool { return p.Rate == rate })
	if i < 0 {
		return atRate{}
	}
	runs := results.Map(w.Points[i].Rows, w.recordOf)
	if slices.Contains(runs, nil) { // the others may not have the median
		return atRate{}
	}
	return atRate{runs, w.Points[i].Invalid()}
}

func (s atRate) cell(q results.Requests) table.Cell {
	latency := func(rank float64) table.Value {
		v := table.Percentile(q, rank).In(cellFormat).Measure(s.runs...)
		v.Invalid = s.invalid
		return v
	}
	p50 := latency(50)
	if !p50.Known() {
		return table.Unknown()
	}
	cell := append(table.Cell{p50, table.Text(" / "), latency(99)}, table.OverFloor(p50.Value)...)
	if s.invalid {
		return cell.Then(" INVALID")
	}
	return cell
}

// cellFormat is the format of latencies in tables of several sweeps.
var cellFormat = table.Milliseconds.Marked(table.Relations)
