package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// This file says what else changed when latency rose, within one window or between two rates. It names no cause.

const (
	// shortestTrend is the window in which each third has two seconds.
	shortestTrend = 6
	// Latency has grown if it rose by this factor and this time. Empirical.
	growthFactor, growthTime = 1.5, 0.001
	// notable is the factor from which a quantity has changed. Empirical.
	notable = 1.3
	// maxChanges are reported for a knee, besides a stage of the median and one of the tail.
	maxChanges = 4
)

// Change is a quantity that differs between two rates, or between two parts of a window.
type Change struct {
	Name string `json:"name"`
	// From and To are in Unit, which is "s", "bytes", "cores", "share" or "count".
	From float64 `json:"from"`
	To   float64 `json:"to"`
	Unit string  `json:"unit"`
	// factor is by how much it exceeds what was expected.
	factor float64
}

func (c Change) String() string {
	format := map[string]func(float64) string{inSeconds: duration, inBytes: size, inCores: coreCount, asShare: fineShare, asCount: roundCount}[c.Unit]
	return fmt.Sprintf("%s from %s to %s", c.Name, format(c.From), format(c.To))
}

func firstThird(window float64) evidence.Period { return evidence.Period{To: window / 3} }
func lastThird(window float64) evidence.Period {
	return evidence.Period{From: 2 * window / 3, To: window}
}

// grew compares the window's first third with its last, or with a later slow part, if latency rose between them.
func grew(e evidence.Evidence) []string {
	window := e.Signals.Duration()
	early, late := firstThird(window), lastThird(window)
	if e.Focus.From >= early.To {
		late = e.Focus.Period
	}
	latency := Change{Name: "latency", From: usualLatencyIn(e, early), To: usualLatencyIn(e, late), Unit: inSeconds}
	if latency.From == 0 || window < shortestTrend || latency.To < growthFactor*latency.From+growthTime {
		return nil
	}
	changes := compare(quantities, []sample{sampleOf(e, early)}, []sample{sampleOf(e, late)}, 1)
	if changes == nil {
		return []string{latency.String(), "nothing else that was observed"}
	}
	return results.Map(slices.Insert(changes, 0, latency), Change.String)
}

// usualLatencyIn is a run's median within a period, or in a watch the leader's mean.
func usualLatencyIn(e evidence.Evidence, p evidence.Period) float64 {
	if e.Load.Watch {
		return e.At(p, e.Leader).Focus.MeanTime(signals.WriteTime, signals.Writes, e.Leader)
	}
	return e.Latency.Seconds.ServedIn(p).TypicalP50()
}

// changed compares the runs at two rates. It returns the quantities that changed most beyond
// what the throughput explains, and then the stages that gained the most time.
func changed(before, after []sample) []Change {
	throughput := func(runs []sample) float64 {
		return results.Median(results.Map(runs, func(s sample) float64 { return s.throughput }))
	}
	table := results.Where(quantities, func(q quantity) bool { return q.is&accumulates == 0 })
	changes := compare(table, before, after, max(1, ratio(throughput(after), throughput(before))))
	slices.SortStableFunc(changes, func(a, b Change) int { return cmp.Compare(b.factor, a.factor) })
	changes = changes[:min(len(changes), maxChanges)]
	for _, stages := range [][]quantity{medianStages, tailStages} {
		if grown := compare(stages, before, after, 1); grown != nil {
			changes = append(changes, slices.MaxFunc(grown, func(a, b Change) int { return cmp.Compare(a.To-a.From, b.To-b.From) }))
		}
	}
	return changes
}

// compare returns the first quantity of each topic that changed while the load grew by a factor.
func compare(table []quantity, before, after []sample, load float64) (changes []Change) {
	reported := map[string]bool{}
	for _, q := range table {
		if c, ok := q.change(before, after, load); ok && !reported[q.topic] {
			changes = append(changes, c)
			reported[q.topic] = q.topic != ""
		}
	}
	return changes
}

// change compares medians, but requires a difference from every earlier run, so that the scatter
// between repeats does not count.
func (q quantity) change(before, after []sample, load float64) (Change, bool) {
	values := func(runs []sample) []float64 { return slices.DeleteFunc(results.Map(runs, q.of), math.IsNaN) }
	was, now := values(before), values(after)
	if len(was) == 0 || len(now) == 0 {
		return Change{}, false
	}
	c := Change{Name: q.name, From: results.Median(was), To: results.Median(now), Unit: q.unit}
	expected := slices.Max(was)
	if q.is&proportional != 0 {
		expected *= load
	}
	if q.is&onlyWhenFull == 0 {
		c.factor = c.To / (notable*expected + q.least)
	}
	if q.is&eitherWay != 0 {
		c.factor = max(c.factor, slices.Min(was)/(notable*c.To+q.least))
	}
	// The rate explains that a resource fills up, but not the latency that follows.
	if q.is&capacity != 0 && c.To >= evidence.Saturation && c.To > slices.Max(was)+q.least {
		c.factor = max(c.factor, 1+queueGrowth(c.From, c.To))
	}
	if q.unit == asShare { // see percent
		c.From, c.To = min(1, c.From), min(1, c.To)
	}
	return c, c.factor > 1
}

// queueGrowth is the factor by which the time in a queue grows between two utilizations, because
// that time is inversely proportional to the spare capacity.
func queueGrowth(from, to float64) float64 {
	const leastSpare = 0.01 // keeps the factor finite at full utilization
	spare := func(utilization float64) float64 { return 1 + leastSpare - min(1, utilization) }
	return spare(from) / spare(to)
}
