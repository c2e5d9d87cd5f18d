package evidence

import "raftrig/internal/results"

// Focus is the period in which lasting causes are sought, with the signals of that time. It is the
// whole window, unless only a part was slow, which the rest would hide.
type Focus struct {
	Period
	signals *Signals
}

// Node returns a node's signal within the focus.
func (f Focus) Node(name string, node int) Series { return f.Link(name, node, 0) }

// Link returns a signal of the connection from one node to another, within the focus.
func (f Focus) Link(name string, from, to int) Series {
	return f.signals.Link(name, from, to).Within(f.Period)
}

// MeanTime divides the increase of a node's timer by that of the matching counter.
func (f Focus) MeanTime(timer, counter string, node int) float64 {
	return ratio(f.Node(timer, node).Increase(), f.Node(counter, node).Increase())
}

// IsWindow reports whether the focus is the whole window.
func (f Focus) IsWindow() bool { return f.Period == f.signals.Window() }

// scrapesForMedian are needed before the median of a focus is used. Empirical.
const scrapesForMedian = 5

// fewScrapes reports whether the focus is too short for medians. The members are scraped at different
// times, so its first and last readings are partly normal, and only means over all of it are comparable.
func (f Focus) fewScrapes() bool {
	return f.signals.scraped && f.Length() < min(f.signals.duration, scrapesForMedian*f.signals.interval)
}

const (
	// fastQuantile picks the second that the others are compared with. It is low, so that a slow
	// part is found even if it fills most of the window. Empirical.
	fastQuantile = 0.2
	// A slow part must span minSlowReadings and minSlowDuration, because a shorter one is left to the
	// rules for stalls. Empirical.
	minSlowReadings, minSlowDuration = 2, 3.0
)

// slowMedian is the p50 from which a second is slow, compared with the fast ones.
func slowMedian(seconds Seconds) float64 {
	return OutlierFactor*seconds.served().quantile(fastQuantile, p50Of) + SlowStep
}

// slowPart returns the longest sequence of slow seconds, or nil if it is too short. A queue that
// is still growing as the window closes need not have lasted as long.
func slowPart(seconds Seconds, interval float64) (part Seconds) {
	slow, from := slowMedian(seconds), 0
	for i, s := range seconds {
		if s.P50 < slow {
			from = i + 1
		} else if i+1-from > len(part) {
			part = seconds[from : i+1]
		}
	}
	if len(part) < minSlowReadings {
		return nil
	}
	last := part[len(part)-1]
	justBegun := len(part) == minSlowReadings && last == seconds[len(seconds)-1] && last.P50 > part[0].P50
	if float64(len(part))*interval < minSlowDuration && !justBegun {
		return nil
	}
	return part
}

// chooseFocus returns the focus, and the load and the latency with the rate, median and mean of that time.
func chooseFocus(all *Signals, load Load, latency Latency) (Focus, Load, Latency) {
	part := slowPart(latency.Seconds, all.interval)
	if part == nil {
		return Focus{all.Window(), all}, load, latency
	}
	focus := Focus{Period{part[0].At, part[len(part)-1].At + all.interval}, all}
	if latency.P50 < slowMedian(latency.Seconds) {
		latency.MedianStages = nil // they describe the window's median, which is not slow
	}
	load.Rate = results.Quantile(results.Map(part, func(s Second) float64 { return s.OK }), 0.5)
	latency.P50, latency.Mean = part.TypicalP50(), part.quantile(0.5, meanOf)
	if focus.fewScrapes() {
		latency.P50, latency.Mean = part.mean(), part.mean()
	}
	return focus, load, latency
}
