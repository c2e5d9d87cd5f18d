package groupprobe

import (
	"cmp"
	"slices"
	"time"

	"raftrig/internal/fault/liveness"
)

// Outage returns a group's longest wait for an acknowledgement that began in a period, and whether
// that wait outlasted the writes, which are in the order in which they ended.
//
// A wait begins with the first write after the last acknowledged one, so the gaps between the probe's
// writes to a healthy group are no outage. For a group that a fault has hit, the first wait counts
// from the period's start if its write failed or was overdue, because the probe can only ask a moment later.
// margin is how long the delays of a healthy cluster can make a write take.
func Outage(writes []liveness.Write, period liveness.Span, hit bool, margin time.Duration) (longest time.Duration, open bool) {
	sent := slices.SortedFunc(slices.Values(writes), byStart)
	served, next := period.From, 0 // sent[next] is the first write that was sent since then
	wait := func(until time.Duration) time.Duration {
		for next < len(sent) && sent[next].From < served && (sent[next].To <= served || served > period.From) {
			next++
		}
		if next == len(sent) || sent[next].From >= min(until, period.To) {
			return 0
		}
		from := max(sent[next].From, period.From)
		if hit && served == period.From && until-from > Retry {
			from = period.From
		}
		return until - from
	}
	var last time.Duration
	for _, w := range writes {
		if last = w.To; w.Acknowledged && w.To > served {
			longest, served = max(longest, wait(w.To)), w.To
		}
	}
	// The end of the run may cut a healthy group's last write short.
	if rest := wait(last); rest > max(longest, 2*drain+margin) {
		return rest, true
	}
	return longest, false
}

// AtMost returns an upper bound of a group's outage in a period, whatever happened between the
// probe's writes: a request waits no longer than until the next write that was sent after it is acknowledged.
func AtMost(writes []liveness.Write, period liveness.Span) (bound time.Duration) {
	since := period.From
	for _, w := range slices.SortedFunc(slices.Values(writes), byStart) {
		if w.Acknowledged && w.From >= since && since < period.To {
			bound, since = max(bound, w.To-since), w.From
		}
	}
	return max(bound, period.To-since)
}

func byStart(a, b liveness.Write) int { return cmp.Compare(a.From, b.From) }
