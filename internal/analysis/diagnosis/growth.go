package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

const (
	// shortestTrend is the window in which each third has two seconds.
	shortestTrend = 6
	// notable is the factor from which a quantity has changed.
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

func roundCount(x float64) string {
	if x < 10 {
		return fmt.Sprintf("%.2g", x)
	}
	return fmt.Sprintf("%.0f", x)
}

func coreCount(x float64) string { return fmt.Sprintf("%.2f cores", x) }
func fineShare(x float64) string { return roundCount(100*x) + "%" }

// grew compares the window's first third with its last, or its slow part, if latency rose by half between them.
func (v *view) grew() []string {
	first, last := *v, *v
	first.focus, last.focus = period{0, v.window / 3}, period{2 * v.window / 3, v.window}
	if v.focus.from >= v.window/3 {
		last.focus = v.focus
	}
	latency := Change{Name: "latency", From: first.usualLatency(), To: last.usualLatency(), Unit: inSeconds}
	if latency.From == 0 || v.window < shortestTrend || latency.To < 1.5*latency.From+0.001 {
		return nil
	}
	changes := compare(quantities, []*view{&first}, []*view{&last}, 1)
	if changes == nil {
		return []string{latency.String(), "nothing else that was observed"}
	}
	return results.Map(slices.Insert(changes, 0, latency), Change.String)
}

// changed compares the runs at two rates. It returns the quantities that changed most beyond
// what the throughput explains, and then the stages that gained the most time.
func changed(before, after []*view) []Change {
	throughput := func(runs []*view) float64 {
		return results.Median(results.Map(runs, func(v *view) float64 { return v.rate }))
	}
	table := results.Where(quantities, func(q quantity) bool { return q.is&accumulates == 0 })
	changes := compare(table, before, after, max(1, ratio(throughput(after), throughput(before))))
	slices.SortStableFunc(changes, func(a, b Change) int { return cmp.Compare(b.factor, a.factor) })
	changes = changes[:min(len(changes), maxChanges)]
	for _, figure := range []string{"p50", "p99"} {
		if grown := compare(stagesOf(figure), before, after, 1); grown != nil {
			changes = append(changes, slices.MaxFunc(grown, func(a, b Change) int { return cmp.Compare(a.To-a.From, b.To-b.From) }))
		}
	}
	return changes
}

// compare returns the first quantity of each topic that changed while the load grew by a factor.
func compare(table []quantity, before, after []*view, load float64) (changes []Change) {
	told := map[string]bool{}
	for _, q := range table {
		if c, ok := q.change(before, after, load); ok && !told[q.topic] {
			changes, told[q.topic] = append(changes, c), q.topic != ""
		}
	}
	return changes
}

// change compares medians, but requires a difference from every earlier run, so that the scatter
// between repeats does not count.
func (q quantity) change(before, after []*view, load float64) (Change, bool) {
	values := func(runs []*view) []float64 { return slices.DeleteFunc(results.Map(runs, q.of), math.IsNaN) }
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
	if q.is&capacity != 0 && c.To >= saturated && c.To > slices.Max(was)+q.least {
		c.factor = max(c.factor, 1+(1.01-min(1, c.From))/(1.01-min(1, c.To)))
	}
	if q.unit == asShare { // see percent
		c.From, c.To = min(1, c.From), min(1, c.To)
	}
	return c, c.factor > 1
}

// focusedSeconds are those of the focus in which requests were served.
func (v *view) focusedSeconds() []second {
	return results.Where(v.seconds, func(s second) bool { return s.ok > 0 && v.focus.overlaps(period{s.at, s.at + 1}) })
}

// usualLatency is the median within the focus.
func (v *view) usualLatency() float64 {
	if !v.loaded {
		return v.timePer(signals.WriteTime, signals.Writes, v.leader)
	}
	return results.Quantile(results.Map(v.focusedSeconds(), func(s second) float64 { return s.p50 }), 0.5)
}

// Duration formats seconds as a Change does.
func Duration(s float64) string { return duration(s) }
