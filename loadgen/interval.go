package loadgen

import "time"

// shortestInterval is the resolution of an HdrHistogram log's timestamps.
const shortestInterval = time.Millisecond

// intervals is the state behind Options.Interval.
type intervals struct {
	end time.Duration // of the previous one, from the run's first instant
	// held are values that arrived before every lane had completed another second. They go
	// into the next interval, because theirs would have no length.
	held    Histograms
	holding bool
}

// interval hands h to Options.Interval. Intervals do not overlap, begin no earlier than the
// measured window, and have a positive length.
func (r *Rig) interval(h Histograms, last bool) {
	if r.opt.Interval == nil {
		return
	}
	iv := &r.intervals
	from, to := max(iv.end, r.warmup()), time.Duration(len(r.coll.rows))*time.Second
	if last {
		to = max(to, from+shortestInterval)
	}
	if !iv.holding && h.Lag.TotalCount()+h.Latency.TotalCount() == 0 {
		iv.end = to
		return
	}
	tooShort := to-from < shortestInterval
	if tooShort || iv.holding {
		if iv.held.Latency == nil {
			iv.held = newHistograms(r.cfg.longest())
		} else if !iv.holding {
			iv.held.reset()
		}
		iv.held.merge(h)
		h = iv.held
	}
	if iv.holding = tooShort; tooShort {
		return
	}
	if r.cfg.Mode == Closed {
		h.Service = h.Latency
	}
	iv.end = to
	r.opt.Interval(r.started.Add(from), r.started.Add(to), h)
}
