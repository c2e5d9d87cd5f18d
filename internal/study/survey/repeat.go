package survey

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/sweep/engine"
	"raftrig/sweep/ladder"
	"raftrig/sweep/zone"
)

// Repeats are one product's results from several comparisons under equal conditions.
type Repeats struct {
	// All had the whole host, and OneCore had everything pinned to one core.
	All, OneCore []Result
}

// Replay returns the results of the comparisons at DefaultRate that made these runs of one
// product. A comparison's runs follow each other in the order of Parts.
func Replay(runs []*record.Run) (results []Result) {
	runs = slices.SortedFunc(slices.Values(runs), func(a, b *record.Run) int { return a.Started.Compare(b.Started) })
	var groups [][]study.Result
	last := math.MaxInt
	for _, run := range runs {
		kind, place := ceiling, 2+run.Knobs.Threads
		if run.Knobs.Mode == "open" {
			if place = slices.Index([]int64{DefaultRate / 10, DefaultRate}, run.Knobs.Rate); place < 0 {
				continue
			}
			kind = Parts[place]
		}
		if place <= last {
			groups = append(groups, nil)
		}
		group := &groups[len(groups)-1]
		*group, last = append(*group, study.Result{Result: engine.Result{Run: run, Row: ladder.FromRun(run)}, Kind: kind}), place
	}
	for _, group := range groups {
		r := Result{Product: group[0].Product}
		r.add(group)
		results = append(results, r)
	}
	return results
}

// RepeatsHeader names the cells of Repeats.Cells.
var RepeatsHeader = []string{"p50 at 200/s", "p50 at 2k/s", "p99", "p50 over floor", "spread", "one core", "ceiling", "syncs", "packets", "bytes"}

// Cells formats the medians of the VALID runs, and how far the others were from them. A
// distance beyond the tolerance is bold.
func (r Repeats) Cells() []string {
	loaded, pinned := figures(r.All, Result.LoadedP50), figures(r.OneCore, Result.LoadedP50)
	cells := []string{
		digits(middle(r.All, func(r Result) float64 { return p50(r.Light) }) / 1e3), r.Latency(),
		digits(r.loaded(func(m *Measurement) float64 { return m.P99US }) / 1e3),
		digits(r.loaded(func(m *Measurement) float64 { return m.P50US / cmp.Or(m.FloorUS, math.Inf(1)) })),
		"-", "-", r.Ceiling(),
		digits(r.loaded(func(m *Measurement) float64 { return m.SyncsPerWrite })),
		digits(r.loaded(func(m *Measurement) float64 { return m.PacketsPerWrite })),
		digits(r.loaded(func(m *Measurement) float64 { return m.BytesPerWrite })),
	}
	if len(loaded) > 1 {
		cells[4] = distance(loaded, zone.Median(loaded), latencyTie)
	}
	if made := len(slices.DeleteFunc(slices.Clone(r.All), func(r Result) bool { return r.Moderate == nil })); made > len(loaded) {
		cells[4] += fmt.Sprintf(", %d of %d VALID", len(loaded), made)
	} else if made > 1 {
		cells[4] += fmt.Sprintf(", n=%d", made)
	}
	if len(loaded) > 0 && len(pinned) > 0 {
		cells[5] = distance(pinned, zone.Median(loaded), latencyTie)
	} else if len(pinned) == 0 && len(r.OneCore) > 0 {
		cells[5] = "**INVALID**"
	}
	return cells
}

// Latency formats the median p50 at the moderate load, in milliseconds.
func (r Repeats) Latency() string {
	if len(r.All) > 0 && len(figures(r.All, Result.LoadedP50)) == 0 {
		return "INVALID"
	}
	return digits(middle(r.All, Result.LoadedP50) / 1e3)
}

// Ceiling formats the median ceiling. It is the product's only if it was in every comparison
// that had the whole host, and is then followed by how far those and the pinned ones agree.
func (r Repeats) Ceiling() string {
	all, own := r.Ceilings(), figures(r.All, Result.OwnCeiling)
	switch {
	case len(all) == 0:
		return "-"
	case r.CeilingIsBound():
		return "at least " + rate(zone.Median(all)) + "/s"
	}
	text := rate(zone.Median(all)) + "/s"
	if own = append(own, figures(r.OneCore, Result.OwnCeiling)...); len(own) > 1 {
		text += fmt.Sprintf(" (%s, n=%d)", distance(own, zone.Median(all), ceilingTie), len(own))
	}
	return text
}

// CeilingIsBound reports whether something other than the product set the ceiling in some comparison.
func (r Repeats) CeilingIsBound() bool {
	return len(figures(r.All, Result.OwnCeiling)) < len(r.Ceilings())
}

func p50(m *Measurement) float64 {
	if !m.valid() {
		return 0
	}
	return m.P50US
}

// loaded returns the median of a figure of the VALID runs at the moderate load.
func (r Repeats) loaded(of func(*Measurement) float64) float64 {
	return middle(r.All, func(r Result) float64 {
		if !r.Moderate.valid() {
			return 0
		}
		return of(r.Moderate)
	})
}

// figures returns the values that are not 0.
func figures(results []Result, of func(Result) float64) (values []float64) {
	for _, r := range results {
		if v := of(r); v > 0 {
			values = append(values, v)
		}
	}
	slices.Sort(values) // so that distance breaks a tie in the same way in any order
	return values
}

func middle(results []Result, of func(Result) float64) float64 {
	return zone.Median(figures(results, of))
}

// distance formats the largest relative distance of the values from center.
func distance(values []float64, center, tie float64) string {
	off := slices.MaxFunc(values, func(a, b float64) int { return cmp.Compare(math.Abs(a-center), math.Abs(b-center)) })/center - 1
	text := fmt.Sprintf("%+.1f%%", 100*off)
	if math.Abs(off) > tie-1 {
		return "**" + text + "**"
	}
	return text
}
