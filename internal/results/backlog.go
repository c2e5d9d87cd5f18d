package results

import (
	"math"
	"slices"

	"raftrig/record"
)

// InFlightNoise is by how many requests the queue of a steady open loop may differ between the two
// ends of its window. The number in flight is about Poisson with the mean of Little's law, and this
// is three standard deviations of a difference. At a low rate it is a large share of the window.
func InFlightNoise(r *record.Run) float64 {
	const fewest = 10 // below that, a Poisson count is far from normal
	median, _ := r.Latency.At(50)
	burst, inFlight := float64(max(1, r.Knobs.Burst)), float64(r.Knobs.Rate)*median.US/1e6
	return max(fewest, 3*burst, 3*math.Sqrt(2*inFlight*burst))
}

// overloaded reports whether a run did not sustain its load. One that ended early is too short for
// the verdict's test, so its backlog counts too.
func overloaded(r *record.Run) bool {
	return slices.ContainsFunc(r.Verdict.Codes(), record.ByLoad) ||
		r.Knobs.Mode == record.OpenLoop && float64(r.CarriedOver) > max(InFlightNoise(r), 0.01*float64(r.Measured.Offered))
}
