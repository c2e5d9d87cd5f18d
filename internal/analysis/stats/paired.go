// Package stats tests whether systems differ, on hosts whose speed drifts.
//
// Drift is confounded with the system unless runs are interleaved, so every test here
// requires that. [Compare] tests two builds on pairs of adjacent runs; [Order] ranks
// several searches.
package stats

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/sweep/ladder"
)

const (
	// Alpha is the false-positive rate of a whole comparison.
	Alpha = 0.05
	// CostShare is the part of it that Compare leaves for tests of CPU time, syncs and bytes.
	// With more, 7 pairs, or 8 at an interim analysis, could show no difference in speed.
	CostShare = 0.06
	// MinPairs is the smallest number of pairs that can show a significant difference.
	MinPairs = 7
	// MaxPairs bounds the exact test, whose memory grows with the square of the pairs.
	MaxPairs = 1000
)

// Run is a run of side A or side B.
type Run struct {
	ladder.Row
	B bool
}

// Metric is a quantity by which runs are compared.
type Metric struct {
	Name string
	Unit table.Unit
	// Of is NaN for a run that lacks it.
	Of func(ladder.Row) float64
	// Rank is that of a latency percentile, and 0 for any other metric.
	Rank float64
}

// Metrics lists throughput and the latency percentiles.
var Metrics = []Metric{{Name: "achieved /s", Unit: table.PerSecond, Of: func(r ladder.Row) float64 { return r.Achieved }}, latency(50), latency(99), latency(99.9)}

// latency takes a percentile as it was measured, even if it is only a bound. Leaving out the runs
// with the worst latencies would favor the side that has them.
func latency(rank float64) Metric {
	return Metric{Name: fmt.Sprintf("p%g us", rank), Unit: table.Microseconds, Rank: rank, Of: func(r ladder.Row) float64 {
		if s, known := r.LatencySample(rank); known {
			return s.Value
		}
		return math.NaN()
	}}
}

// tested is the number of Metrics that Compare tests. Each further one would cost power.
const tested = 3

// Tested returns those Metrics.
func Tested() []Metric { return Metrics[:tested] }

// Pairs returns the runs of A and B that are adjacent in time and have the same load. It
// returns nil if the sides were not interleaved.
func Pairs(runs []Run) (pairs [][2]ladder.Row) {
	runs = slices.Clone(runs)
	slices.SortStableFunc(runs, func(x, y Run) int { return cmp.Compare(x.Started, y.Started) })
	sides := map[bool]int{}
	for _, r := range runs {
		sides[r.B]++
	}
	for i := 0; i+1 < len(runs); i++ {
		x, y := runs[i], runs[i+1]
		if x.B == y.B || x.Load() != y.Load() {
			continue
		}
		if x.B {
			x, y = y, x
		}
		pairs = append(pairs, [2]ladder.Row{x.Row, y.Row})
		i++
	}
	if 2*len(pairs) <= min(sides[false], sides[true]) {
		return nil
	}
	return pairs
}

// Interval returns the Hodges-Lehmann estimate of the center of paired differences and its
// exact confidence interval, by Wilcoxon's signed-rank test. It assumes only that the
// differences are symmetric. With too few of them the interval is unbounded.
func Interval(differences []float64, alpha float64) (low, center, high float64) {
	n := len(differences)
	var walsh []float64
	for i, x := range differences {
		for _, y := range differences[:i+1] {
			walsh = append(walsh, (x+y)/2)
		}
	}
	slices.Sort(walsh)
	// The null distribution of the sum of the positive ranks.
	p := make([]float64, len(walsh)+1)
	p[0] = math.Pow(0.5, float64(n))
	for rank := 1; rank <= n; rank++ {
		for sum := len(walsh); sum >= rank; sum-- {
			p[sum] += p[sum-rank]
		}
	}
	k := 0
	for tail := p[0]; tail <= alpha/2; tail += p[k] {
		k++
	}
	if k == 0 {
		return math.Inf(-1), results.Median(walsh), math.Inf(1)
	}
	return walsh[k-1], results.Median(walsh), walsh[len(walsh)-k]
}

// Difference is the change from A to B in one metric, in percent, with its confidence
// interval.
type Difference struct {
	Figure  string  `json:"figure"`
	Percent float64 `json:"percent"`
	From    float64 `json:"from"`
	To      float64 `json:"to"`
	// Differs is set if the interval excludes 0.
	Differs bool `json:"differs"`
	// Visible is the minimum detectable effect at 80% power.
	Visible float64 `json:"visible"`
}

// Worse reports whether B is significantly slower by this metric.
func (d Difference) Worse() bool {
	return d.Differs && (d.Percent < 0) == (d.Figure == Metrics[0].Name)
}

// extreme stands for the logarithm of a ratio with zero on one side. It outranks every other
// one, and is -100% exactly.
const extreme = 100

// Finite bounds the logarithm of a ratio with zero on one side.
func Finite(ln float64) float64 { return max(-extreme, min(ln, extreme)) }

// LogRatios returns ln(B/A) of the pairs that have it.
func LogRatios(pairs [][2]ladder.Row, of func(ladder.Row) float64) []float64 {
	d := make([]float64, 0, len(pairs))
	for _, x := range pairs {
		if ln := math.Log(of(x[1]) / of(x[0])); !math.IsNaN(ln) {
			d = append(d, Finite(ln))
		}
	}
	return d
}

// Compare tests throughput, p50 and p99, with a false-positive rate of at most alpha for
// the three together. It omits a metric that too few pairs have on both sides, and p99 unless
// all pairs with a p50 have it. The error explains why the runs allow no test.
func Compare(runs []Run, alpha float64) (found []Difference, pairs int, err error) {
	p := Pairs(runs)
	switch {
	case slices.ContainsFunc(runs, func(r Run) bool { return r.Started == "" }):
		return nil, 0, errors.New("some runs have no start time, so it is unknown whether A and B were interleaved")
	case len(p) == 0:
		return nil, 0, errors.New("the sides were not interleaved, so the build's effect is confounded with drift over time: use the order A B B A")
	case len(p) > MaxPairs:
		return nil, len(p), fmt.Errorf("%d interleaved pairs: the test takes at most %d", len(p), MaxPairs)
	case len(p) < MinPairs:
		return nil, len(p), fmt.Errorf("%d interleaved pairs: significance requires at least %d, and 16 detect a 10%% difference on a quiet host", len(p), MinPairs)
	}
	withMedian := 0
	for _, m := range Tested() {
		d := LogRatios(p, m.Of)
		if isMedian := m.Name == Metrics[1].Name; isMedian {
			withMedian = len(d)
		}
		// The slowest runs lack a higher percentile first, so the other pairs would understate it.
		if len(d) < MinPairs || len(d) < withMedian {
			continue
		}
		low, center, high := Interval(d, alpha*(1-CostShare)/tested)
		if len(d) < len(p) && math.IsInf(low, 0) {
			continue
		}
		percent := func(ln float64) float64 { return 100 * math.Expm1(ln) }
		found = append(found, Difference{m.Name, percent(center), percent(low), percent(high), low > 0 || high < 0, percent(1.6 * (high - low) / 2)})
	}
	return found, len(p), nil
}

// Sequential is a comparison of a planned number of pairs that may stop halfway if the
// difference is already clear.
type Sequential struct{ Pairs int }

func (s Sequential) interim() bool { return s.Pairs >= 2*MinPairs }

// Alpha returns the false-positive rate of each analysis.
func (s Sequential) Alpha() float64 {
	if s.interim() {
		return Alpha / 2
	}
	return Alpha
}

// Done reports whether the comparison ends after these runs.
func (s Sequential) Done(runs []Run) bool {
	if s.interim() && len(runs) == 2*((s.Pairs+1)/2) {
		found, _, _ := Compare(runs, s.Alpha())
		return slices.ContainsFunc(found, func(d Difference) bool { return d.Differs })
	}
	return len(runs) >= 2*s.Pairs
}
