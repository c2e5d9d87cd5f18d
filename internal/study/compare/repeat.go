package compare

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/results"
	"raftrig/record"
)

// Repeats are one product's runs from several comparisons at DefaultRate under equal conditions.
type Repeats struct {
	// All had the whole host, and OneCore had everything pinned to one core.
	All, OneCore []*record.Run
}

func at(rate int64, runs []*record.Run) []*record.Run {
	return results.Where(runs, func(r *record.Run) bool { return r.Knobs.Mode == record.OpenLoop && r.Knobs.Rate == rate })
}

// Rate is the load that was repeated. Up to release aefe450, that was the moderate one.
func (r Repeats) Rate() int64 {
	if light := len(at(figures.LightRate, r.All)); light < MinRepeats && light < len(at(DefaultRate, r.All)) {
		return DefaultRate
	}
	return figures.LightRate
}

func latencyAt(rank float64, rate int64, runs []*record.Run) results.Value {
	return results.Latency(rank, results.Valid(at(rate, runs))...)
}

// P50 is that at Rate.
func (r Repeats) P50() results.Value { return latencyAt(50, r.Rate(), r.All) }

// CPUUS estimates the part of P50 that depends on the host's speed: the CPU time per write of the
// leader and one follower. Some of that time delays no write, so the distance from the floor caps it.
// follower is that follower's part.
func (r Repeats) CPUUS() (path, follower float64) {
	runs, p50 := results.Valid(at(r.Rate(), r.All)), r.P50()
	follower = results.FollowerCPU(runs...).Median()
	path = max(0, min(results.LeaderCPU(runs...).Median()+follower, p50.Median()-p50.FloorUS))
	return path, min(path, follower)
}

// Highest is the ceiling.
func (r Repeats) Highest() results.Value {
	return results.CeilingOf(results.Where(r.All, func(r *record.Run) bool { return r.Knobs.Mode == record.ClosedLoop }), results.StepOf).Value
}

// RepeatsHeader names the cells of Repeats.Cells.
var RepeatsHeader = []string{"p50 at 200/s", "p99 at 200/s", "spread", "one core", "p50 at 2k/s", "p99 at 2k/s", "ceiling"}

// Cells formats the medians of the VALID runs, and how far the other p50s at Rate were from theirs. A
// distance beyond a tie is bold.
func (r Repeats) Cells() []string {
	made, p50, pinned := at(r.Rate(), r.All), r.P50(), latencyAt(50, r.Rate(), r.OneCore)
	spread, oneCore := "-", "-"
	if len(p50.Samples) > 1 {
		spread = distance(p50.Samples, p50.Median(), results.LatencyTie)
	}
	if n := len(p50.Samples); len(made) > n {
		spread += fmt.Sprintf(", %d of %d VALID", n, len(made))
	} else if n > 1 {
		spread += fmt.Sprintf(", n=%d", n)
	}
	if p50.Known() && pinned.Known() {
		oneCore = distance(pinned.Samples, p50.Median(), results.LatencyTie)
	} else if !pinned.Known() && len(r.OneCore) > 0 {
		oneCore = "**INVALID**"
	}
	ms := func(rank float64, rate int64) string {
		return orRejected(latencyAt(rank, rate, r.All).Format(figures.Milliseconds), at(rate, r.All))
	}
	return []string{ms(50, figures.LightRate), ms(99, figures.LightRate), spread, oneCore, ms(50, DefaultRate), ms(99, DefaultRate), r.Ceiling()}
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

// ToleranceMS is Tolerance for a latency, in milliseconds. Its least value is at
// most half a sync of the presets, because a tie at a long distance would hide a whole one.
func ToleranceMS(v results.Value) (_ float64, exact bool) {
	us := min((results.LatencyTie-1)*v.Median(), 1000)
	for _, x := range v.Samples {
		us = max(us, 1.5*math.Abs(x-v.Median()))
	}
	return math.Round(us/10) / 100, v.IsExact() && len(v.Samples) >= MinRepeats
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
