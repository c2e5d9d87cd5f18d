package ladder

import (
	"strings"
	"time"

	"raftrig/internal/results"
)

// latencyRanks are the percentiles that have a column, and an entry in the column "bounds" unless they are exact.
var latencyRanks = []float64{50, 99, 99.9}

// startedLayout is that of Row.Started.
const startedLayout = "2006-01-02T15:04:05.000Z"

// LatencySample returns the run's p50, p99 or p99.9 in microseconds, and whether the row has it.
func (r Row) LatencySample(rank float64) (results.Sample, bool) {
	switch rank {
	case 50:
		return r.latencySample(r.P50US, boundIn(r.Bounds, "p50"))
	case 99:
		return r.latencySample(r.P99US, boundIn(r.Bounds, "p99"))
	case 99.9:
		return r.latencySample(r.P999US, boundIn(r.Bounds, "p99.9"))
	}
	return results.Sample{}, false
}

func (r Row) latencySample(us float64, bound results.Bound) (results.Sample, bool) {
	s := r.Sample(us)
	s.Bound = bound
	return s, us > 0 // false for NaN too
}

// Sample returns one of the run's figures as an exact sample.
func (r Row) Sample(value float64) results.Sample {
	s := results.Sample{Value: value, Cold: r.Cold()}
	if len(r.Started) == len(startedLayout) {
		s.Run, _ = time.Parse(startedLayout, r.Started) // another program's time leaves the run unnamed
	}
	return s
}

// boundIn reads a percentile's bound from a cell such as "p50 at most; p99 at least". A spreadsheet
// may have replaced the semicolons with commas.
func boundIn(cell, percentile string) (bound results.Bound) {
	for entry := range strings.FieldsFuncSeq(cell, func(r rune) bool { return r == ';' || r == ',' }) {
		name, words, _ := strings.Cut(strings.TrimSpace(entry), " ")
		switch {
		case name != percentile:
		case results.Bound(words) == results.AtLeast:
			return results.AtLeast
		case results.Bound(words) == results.AtMost:
			bound = results.AtMost
		}
	}
	return bound
}
