package results

import (
	"cmp"
	"math"
	"slices"
)

// Latencies, and throughputs or CPU times, that differ by less than these factors are called equal.
// They are the tolerances within which results are expected to repeat.
const LatencyTie, RateTie = 1.05, 1.10

// Scoring is how the values of a column compare.
type Scoring struct {
	// Tie is the factor within which two medians are equal. If it is 0, nothing is ranked.
	Tie            float64
	HigherIsBetter bool
	// MinRepeats is the number of samples below which a value is not ranked.
	MinRepeats int
}

// Score is a value among others.
type Score struct {
	Value
	// Ratio says how many times worse than the best it is, and Place counts from 1. Both are 0
	// if it is not ranked. Tied is set if another has the same place.
	Ratio float64
	Place int
	Tied  bool
}

// SameFloor reports whether the leaders' positions can have changed no latency by more than a tie.
// On a real fleet the floors are measured, and so are never equal.
func SameFloor(all []*Score) bool {
	all = Where(all, (*Score).Known)
	return !slices.ContainsFunc(all, func(a *Score) bool {
		return slices.ContainsFunc(all, func(b *Score) bool {
			return a.Remote != b.Remote || math.Abs(a.FloorUS-b.FloorUS) > (LatencyTie-1)*a.Median()
		})
	})
}

// cost puts a figure on a scale on which lower is better.
func (s Scoring) cost(x float64) float64 {
	if s.HigherIsBetter {
		return 1 / x
	}
	return x
}

// Rank sets the ratios and places of values that may be compared. docs/report.md has the rules.
func (s Scoring) Rank(all []*Score) {
	all = Where(all, func(e *Score) bool { return e.Median() > 0 && !e.Cold })
	slices.SortStableFunc(all, func(a, b *Score) int { return cmp.Compare(s.cost(a.Median()), s.cost(b.Median())) })
	ranked := Where(all, func(e *Score) bool { return e.IsExact() && len(e.Samples) >= s.MinRepeats })
	if s.Tie == 0 || len(ranked) < 2 || ranked[0] != all[0] || !SameFloor(all) {
		return
	}
	// The best of the remaining values shares its place with those after it, up to the first that it clearly beats.
	for place := 1; len(ranked) > 0; {
		head := ranked[0]
		tied := slices.IndexFunc(ranked, func(e *Score) bool {
			return (head.High() < e.Low() || e.High() < head.Low()) && s.cost(e.Median()) > s.Tie*s.cost(head.Median())
		})
		if tied < 0 {
			tied = len(ranked)
		}
		for _, e := range ranked[:tied] {
			e.Ratio, e.Place, e.Tied = s.cost(e.Median())/s.cost(all[0].Median()), place, tied > 1
		}
		place, ranked = place+tied, ranked[tied:]
	}
}
