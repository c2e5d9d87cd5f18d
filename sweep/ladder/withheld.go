package ladder

import (
	"math"

	"raftrig/record"
)

// requests estimates how many requests the measured window had.
func (r Row) requests() float64 {
	if r.Mode == record.OpenLoop {
		return float64(r.Offered) * r.MeasureS
	}
	return r.Achieved*r.MeasureS + float64(r.Failed+r.Unanswered)
}

// mayLack reports whether a percentile may have been withheld: raftrig made the run, and it
// can have had too few requests. The margin covers random arrivals.
func (r Row) mayLack(rank float64) bool {
	ours := r.Record != "" || r.Verdict != ""
	return ours && min(r.requests(), r.Achieved*r.MeasureS) < 2*float64(record.RequestsFor(rank))
}

// ReadFigures is ReadCSV for printing and judging: the rows lack the percentiles that their
// runs' summaries withhold.
func ReadFigures(path string) (Ladder, error) {
	l, err := ReadCSV(path)
	for i := range l.Rows {
		l.Rows[i].withhold()
	}
	return l, err
}

// withhold removes the percentiles of too few requests from a row that an older plan wrote.
// It keeps those that may fall among the unacknowledged requests, as the summary does.
func (r *Row) withhold() {
	if r.Record == "" || r.Achieved == 0 || r.Dropped+r.Failed+r.Unanswered >= 10 {
		return
	}
	n := max(r.requests(), r.Achieved*r.MeasureS) + 0.5
	for _, p := range []struct {
		rank float64
		us   *float64
	}{{50, &r.P50US}, {99, &r.P99US}, {99.9, &r.P999US}, {50, &r.LagP50US}, {99, &r.LagP99US}} {
		if n < float64(record.RequestsFor(p.rank)) {
			*p.us = math.NaN()
		}
	}
}
