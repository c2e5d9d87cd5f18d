package survey

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/figures"
	"raftrig/record"
)

// Repeats are one product's runs from several comparisons at DefaultRate under equal conditions.
type Repeats struct {
	// All had the whole host, and OneCore had everything pinned to one core.
	All, OneCore []*record.Run
}

func at(rate int64, runs []*record.Run) []*record.Run {
	return results.Where(runs, func(r *record.Run) bool { return r.Knobs.Mode == "open" && r.Knobs.Rate == rate })
}

// P50 is that at the moderate load.
func (r Repeats) P50() results.Value {
	return results.Latency(50, results.Valid(at(DefaultRate, r.All))...)
}

// Highest is the ceiling.
func (r Repeats) Highest() results.Value {
	return results.CeilingOf(results.Where(r.All, func(r *record.Run) bool { return r.Knobs.Mode == "closed" }), results.StepOf).Value
}

// RepeatsHeader names the cells of Repeats.Cells.
var RepeatsHeader = []string{"p50 at 200/s", "p50 at 2k/s", "p99", "p50 over floor", "spread", "one core", "ceiling"}

// Cells formats the medians of the VALID runs, and how far the others were from them. A
// distance beyond the tolerance is bold.
func (r Repeats) Cells() []string {
	made, p50, pinned := at(DefaultRate, r.All), r.P50(), Repeats{All: r.OneCore}.P50()
	valid := results.Valid(made)
	cells := []string{
		results.Latency(50, results.Valid(at(DefaultRate/10, r.All))...).Format(figures.Milliseconds), r.Latency(),
		results.Latency(99, valid...).Format(figures.Milliseconds), figures.Digits(p50.Median() / cmp.Or(p50.FloorUS, math.Inf(1))), "-", "-", r.Ceiling(),
	}
	if len(p50.Samples) > 1 {
		cells[4] = distance(p50.Samples, p50.Median(), results.LatencyTie)
	}
	if n := len(p50.Samples); len(made) > n {
		cells[4] += fmt.Sprintf(", %d of %d VALID", n, len(made))
	} else if n > 1 {
		cells[4] += fmt.Sprintf(", n=%d", n)
	}
	if p50.Known() && pinned.Known() {
		cells[5] = distance(pinned.Samples, p50.Median(), results.LatencyTie)
	} else if !pinned.Known() && len(r.OneCore) > 0 {
		cells[5] = "**INVALID**"
	}
	return cells
}

// Latency formats P50 in milliseconds.
func (r Repeats) Latency() string {
	if len(r.All) > 0 && !r.P50().Known() {
		return "INVALID"
	}
	return r.P50().Format(figures.Milliseconds)
}

// Ceiling formats Highest. An exact one is followed by how far its samples and the pinned ones agree.
func (r Repeats) Ceiling() string {
	c, pinned := r.Highest(), Repeats{All: r.OneCore}.Highest()
	text, all := c.Format(perSecond), c.Samples
	if pinned.IsExact() {
		all = slices.Concat(all, pinned.Samples)
	}
	if c.IsExact() && len(all) > 1 {
		text += fmt.Sprintf(" (%s, n=%d)", distance(all, c.Median(), results.RateTie), len(all))
	}
	return text
}

// MinRepeats is the number of samples from which their spread gives a tolerance.
const MinRepeats = 3

// Tolerance is the relative distance within which a rerun agrees with a published value, if that
// is exact and has MinRepeats: one and a half times that of the farthest sample, in whole percent,
// and at least a tie.
func Tolerance(v results.Value, tie float64) (_ float64, exact bool) {
	percent := math.Round(100 * (tie - 1))
	for _, x := range v.Samples {
		percent = max(percent, math.Ceil(150*math.Abs(x/v.Median()-1)))
	}
	return percent / 100, v.IsExact() && len(v.Samples) >= MinRepeats
}

// distance formats the largest relative distance of the values from center.
func distance(values []float64, center, tie float64) string {
	off := slices.MaxFunc(values, func(a, b float64) int { return cmp.Compare(math.Abs(a-center), math.Abs(b-center)) })/center - 1
	text := fmt.Sprintf("%+.1f%%", 100*off)
	if off >= 1 {
		text = "×" + figures.Digits(1+off)
	}
	if math.Abs(off) > tie-1 {
		return "**" + text + "**"
	}
	return text
}
