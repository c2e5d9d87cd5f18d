package survey

import (
	"slices"

	"raftrig/record"
)

// LatencyTie and CeilingTie are the factors within which two latencies or two throughputs are
// called equal.
const LatencyTie, CeilingTie = latencyTie, ceilingTie

// SeeksCeiling reports whether a run has one of the loads with which a comparison looks for the ceiling.
func SeeksCeiling(run *record.Run) bool {
	return run.Knobs.Mode == "closed" && slices.Contains(outstanding, run.Knobs.Threads)
}

// Ceilings returns the throughputs of which Ceiling formats the median, in ascending order.
func (r Repeats) Ceilings() []float64 {
	return figures(r.All, func(r Result) float64 {
		if !r.Ceiling.valid() {
			return 0
		}
		return r.Ceiling.Throughput
	})
}

// Milliseconds formats a latency as the tables do, without its unit.
func Milliseconds(us float64) string { return digits(us / 1e3) }

// Rate formats a throughput as the tables do, without its unit.
func Rate(perS float64) string { return rate(perS) }
