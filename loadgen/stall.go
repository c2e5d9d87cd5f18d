package loadgen

import "time"

const (
	// stallMargin is the least time by which a reply must be overdue for a stall.
	stallMargin = int64(2e6)
	// stallsPerStep is after how many stalls in one second the next must be twice as long. That
	// bounds their rate, and still reports the longest.
	stallsPerStep = 3
)

// stallDetector notices that the system sends no reply although requests are outstanding.
type stallDetector struct {
	report func(lasted time.Duration, over bool) // Options.Stalled

	since      int64 // the last reply, or the first request after it
	stalled    bool  // the start of a stall has been reported, and its end has not
	wasWaiting bool  // requests were outstanding at the previous check
	count      int   // stalls in this second
}

// enabled reports whether anybody wants to hear of stalls.
func (d *stallDetector) enabled() bool { return d.report != nil }

// check reports the start or the end of a stall, and returns when one could start next.
// The lane calls it before each wait, with the typical service time.
func (d *stallDetector) check(now, lastReply, serviceTime int64, inFlight int) (next int64) {
	waiting, wasWaiting := inFlight > 0, d.wasWaiting
	d.wasWaiting = waiting
	if d.stalled {
		if waiting && lastReply <= d.since {
			return never
		}
		d.stalled = false
		d.report(time.Duration(now-d.since), true)
	}
	d.since = max(d.since, lastReply)
	if !wasWaiting {
		d.since = now
	}
	if !waiting {
		return never
	}
	overdueAfter := serviceTime + max(serviceTime/2, stallMargin)
	if next = d.since + overdueAfter<<(d.count/stallsPerStep); now < next {
		return next
	}
	d.stalled = true
	d.count++
	d.report(time.Duration(now-d.since), false)
	return never
}

func (d *stallDetector) newSecond() { d.count = 0 }
