package curves

import (
	"cmp"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/results"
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
	rows := render.Table{append([]string{"product", "requests"}, results.Map(rates, func(rate int64) string { return "at " + perSecond(rate) })...)}
	timings := map[results.Requests][]results.Timing{}
	for _, w := range mixed {
		splits := results.Map(rates, w.splitAt)
		for _, q := range apart {
			row := []string{w.Product, string(q)}
			for _, split := range splits {
				row, timings[q] = append(row, split.cell(q)), append(timings[q], split.Of(q))
			}
			rows = append(rows, row)
		}
	}
	floors := results.Distinct(apart, func(q results.Requests) string { return q.FloorNote(timings[q], display.Latency) })
	return render.Document{rows, append(render.Notes{"Writes and reads have p50 / p99 in ms, and in parentheses p50 over their own floor."}, floors...)}
}

// atRate is the result of a sweep's runs at one rate.
type atRate struct {
	results.Split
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
	return atRate{results.SplitOf(runs...), w.Points[i].Invalid()}
}

func (s atRate) cell(q results.Requests) string {
	t := s.Of(q)
	if t.P50US == 0 {
		return "-"
	}
	text := t.P50Bound.Relation() + figures.Milliseconds(t.P50US) + " / " + t.P99Bound.Relation() + figures.Milliseconds(t.P99US) + t.Multiple()
	if s.invalid {
		text += " INVALID"
	}
	return text
}
