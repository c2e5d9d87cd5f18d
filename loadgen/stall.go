package loadgen

import "time"

const (
	// stallMargin is the least time by which a reply must be overdue for a stall.
	stallMargin = int64(2e6)
	// stallsPerStep is after how many stalls in one second the next must be twice as long. That
	// bounds their rate, and still reports the longest.
	stallsPerStep = 3
)

// stallDetector notices that a lane gets no reply although requests are outstanding.
type stallDetector struct {
	report func(lasted time.Duration, over bool) // Options.Stalled
	from   int64                                 // the last reply, or the first request after it
	open   bool                                  // its start has been reported
	count  int                                   // in this second
}

// watchStalls reports the start or the end of a stall, and returns when one could start next.
// The lane calls it before it waits, while held is still that of the previous wait.
func (l *lane) watchStalls(now int64) (next int64) {
	d, idle := &l.stalls, l.inflight() == 0
	if d.open {
		if l.heard <= d.from && !idle {
			return never
		}
		d.open = false
		d.report(time.Duration(now-d.from), true)
	}
	if d.from = max(d.from, l.heard); l.held == 0 {
		d.from = now
	}
	if idle {
		return never
	}
	usual := max(l.usual[Write], l.usual[Read])
	if next = d.from + (usual+max(usual/2, stallMargin))<<(d.count/stallsPerStep); now < next {
		return next
	}
	d.open, d.count = true, d.count+1
	d.report(time.Duration(now-d.from), false)
	return never
}
