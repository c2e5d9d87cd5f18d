package loadgen

import (
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/record"
)

// whole are the seconds that lie wholly in the measured window.
func whole(run *record.Run) []record.Second {
	from, to := run.Knobs.WarmupS, run.Knobs.WarmupS+run.MeasuredS
	return slices.DeleteFunc(slices.Clone(run.Series), func(s record.Second) bool {
		return float64(s.Second) < from || float64(s.Second+1) > to
	})
}

// fewest seconds of which trend can say that they rise.
const fewest = 6

// queue is what was outstanding in the first and in the last third of an open
// run's window, in requests, and by how much that grew, as a share of all that was
// offered; 0 when it may be chance. Below capacity it does not grow, and beyond it
// grows by all that the system does not carry.
func queue(run *record.Run) (first, last, grown float64) {
	var open, latency []float64
	for _, s := range whole(run) {
		open = append(open, float64(s.InFlight))
		latency = append(latency, s.MeanUS/1e6)
	}
	n := len(open)
	if n < 2 {
		return 0, 0, 0
	}
	third := max(1, n/3)
	first, last = mean(open[:third]), mean(open[n-third:])
	rate := float64(run.Measured.Offered) / run.MeasuredS
	// Requests that only fill the pipeline of a long round trip are no queue.
	grown = (last - max(first, rate*unqueuedUS(run)/1e6)) / float64(run.Measured.Offered)
	switch {
	case mean(latency[n-third:])*rate < last/2:
		// Who stands in a queue waits for its length. Requests that never have an
		// answer are outstanding too, and make no other wait.
		grown = 0
	case n >= fewest && results.Trend(open) <= 2.33: // chance does as much in 1 of 100 runs
		grown = 0
	case n < fewest && grown < oneStall:
		grown = 0
	}
	return first, last, grown
}

// oneStall is the share of the offered requests that a single stall may leave outstanding.
const oneStall = 0.05

// backlog returns how many more requests were waiting when an open run's window closed than
// when it opened, however unevenly the queue grew. It is 0 unless the typical request waited
// in that queue: steady growth adds half of the final wait to it, while a constant latency,
// batched replies or a stall in the last seconds add nothing.
func backlog(run *record.Run) float64 {
	p50, ok := run.Latency.Figure(50)
	bestUS := unqueuedUS(run)
	perUS := float64(run.Measured.Offered) / run.MeasuredS / 1e6
	// After too short a warm-up, the window still has to fill the pipeline.
	grown := float64(run.CarriedOver) - max(0, perUS*bestUS-float64(run.BacklogAtStart))
	// The mean as well, because the median of reads and writes can jump between the two.
	waitedUS := min(p50.US, run.Latency.MeanUS) - bestUS
	const chance = 10 // requests
	if !ok || grown < chance || perUS*waitedUS < grown/4 || limit.SentLate(run) {
		return 0
	}
	return grown
}

// backlogLimit is the share of the offered requests by which the backlog may grow: what the
// achieved rate may lack, or more in a window that one stall would fill.
func backlogLimit(run *record.Run, l Limits) float64 {
	if run.MeasuredS < fewest {
		return max(l.Queue, l.Achieved, oneStall)
	}
	return max(l.Queue, l.Achieved)
}

// unqueuedUS estimates the latency without a queue: the lowest mean of any second.
func unqueuedUS(run *record.Run) float64 {
	best := math.Inf(1)
	for _, s := range run.Series {
		if s.OK > 0 {
			best = min(best, s.MeanUS)
		}
	}
	return best
}

// drift tells whether a figure of each second was another one in the second half
// of the window than in the first: twice as much, or by a tenth and with a trend
// that chance has in 1 of 100 runs. The halves are medians.
func drift(values []float64) (first, second float64, drifts bool) {
	n := len(values)
	if n < fewest {
		return 0, 0, false
	}
	first, second = results.Median(values[:n/2]), results.Median(values[n-n/2:])
	less, more := min(first, second), max(first, second)
	return first, second, more >= 2*less && more > 0 || more >= 1.1*less && math.Abs(results.Trend(values)) > 2.58
}

func mean(values []float64) (m float64) {
	for _, v := range values {
		m += v / float64(len(values))
	}
	return m
}
