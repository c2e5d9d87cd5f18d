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
func Outage(writes []liveness.Write, period liveness.Span, hit bool) (longest time.Duration, open bool) {
	byStart := slices.SortedFunc(slices.Values(writes), func(a, b liveness.Write) int { return cmp.Compare(a.From, b.From) })
	served, next := period.From, 0 // byStart[next] is the first write that was sent since then
	wait := func(until time.Duration) time.Duration {
		for next < len(byStart) && byStart[next].From < served && (byStart[next].To <= served || served > period.From) {
			next++
		}
		if next == len(byStart) || byStart[next].From >= min(until, period.To) {
			return 0
		}
		from := max(byStart[next].From, period.From)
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
	if rest := wait(last); rest > max(longest, 2*drain) {
		return rest, true
	}
	return longest, false
}
