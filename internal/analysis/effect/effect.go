package effect

import (
	"math"
	"slices"

	"raftrig/internal/analysis/stats"
	"raftrig/internal/results"
	"raftrig/sweep/ladder"
)

// Results of a Figure. Higher and Lower are significant changes of a ratio that its
// denominator may have caused.
const (
	Better         = "better"
	Worse          = "worse"
	Higher         = "higher"
	Lower          = "lower"
	NotSignificant = "not significant"
)

// Figure is the change in one metric, with the medians of the paired runs.
type Figure struct {
	stats.Difference
	A      float64 `json:"a"`
	B      float64 `json:"b"`
	Result string  `json:"result"`
	Cost   bool    `json:"cost"`

	// metric and pairs give the samples behind A and B.
	metric stats.Metric
	pairs  pairs
}

// Figures are those that enough pairs have.
type Figures []Figure

// Costlier reports whether B is worse in any cost.
func (all Figures) Costlier() bool {
	return slices.ContainsFunc(all, func(f Figure) bool { return f.Cost && f.Result == Worse })
}

// Of tests the runs of a comparison that has ended; alpha is that of [stats.Compare]. It
// returns nil if they allow no test.
func Of(runs []stats.Run, alpha float64) (all Figures) {
	speeds, _, err := stats.Compare(runs, alpha)
	if err != nil {
		return nil
	}
	p, metrics := pairs(stats.Pairs(runs)), stats.Tested()
	for i, x := range p {
		if x[0].Product != x[1].Product { // their clients may differ too
			p[i][0].ClientCPUUS = math.NaN()
		}
	}
	// As in Holm's method, a significant metric passes its share of alpha on. A comparison only
	// stops early with such a metric, so the costs' own share is spent once.
	passed := 0.0
	for _, d := range speeds {
		f := p.figure(d, metrics[slices.IndexFunc(metrics, func(m stats.Metric) bool { return m.Name == d.Figure })])
		if d.Differs {
			passed += alpha * (1 - stats.CostShare) / float64(len(metrics))
			if f.Result = Better; d.Worse() {
				f.Result = Worse
			}
		}
		all = append(all, f)
	}
	costs := slices.DeleteFunc(testedCosts(), func(c cost) bool { return p.change(c.Of).df == 0 })
	for _, c := range costs {
		all = append(all, p.test(c, max(passed, stats.Alpha*stats.CostShare)/float64(len(costs))))
	}
	return all
}

type pairs [][2]ladder.Row

// change estimates ln(B/A).
func (p pairs) change(of measure) estimate {
	d := stats.LogRatios(p, of)
	if len(d) < stats.MinPairs {
		return estimate{}
	}
	return trimmedMean(d)
}

// test uses a t-test, because a rank test needs 12 pairs to reach so small an alpha.
func (p pairs) test(c cost, alpha float64) Figure {
	e := p.change(c.Of)
	margin, sign := e.margin(alpha), e.sign(alpha)
	percent := func(ln float64) float64 { return 100 * math.Expm1(stats.Finite(ln)) }
	f := p.figure(stats.Difference{
		Figure: c.Name, Percent: percent(e.center), From: percent(e.center - margin), To: percent(e.center + margin),
		Differs: sign != 0, Visible: percent(1.25 * margin), // by the noncentral t distribution
	}, c.Metric)
	f.Cost, f.Result = true, [...]string{Better, NotSignificant, Worse}[1+sign]
	confirms := func(check measure) bool { return p.change(check).sign(stats.Alpha/float64(len(c.checks))) == sign }
	if c.checks != nil && !slices.ContainsFunc(c.checks, confirms) {
		f.Result = [...]string{Lower, NotSignificant, Higher}[1+sign]
	}
	return f
}

func (p pairs) figure(d stats.Difference, m stats.Metric) Figure {
	var sides [2][]float64
	for _, x := range p {
		if a, b := m.Of(x[0]), m.Of(x[1]); !math.IsNaN(a + b) {
			sides[0], sides[1] = append(sides[0], a), append(sides[1], b)
		}
	}
	return Figure{Difference: d, A: results.Median(sides[0]), B: results.Median(sides[1]), Result: NotSignificant, metric: m, pairs: p}
}
