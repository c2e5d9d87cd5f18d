package loadgen

import (
	"math/bits"
	"slices"
	"time"
)

// waits sums up how long the threads of a closed loop waited from one reply to the next, within
// the measured window. Unlike the latency histogram, it includes the waits for a leader, for
// requests of the warm-up, and for replies that never came. Times are in microseconds, so that
// the sums of many threads stay below mostCounted.
type waits struct {
	// outstanding is the part of them in which a request had been sent.
	outstanding int64
	// byLength has four buckets per power of two, up to 2^33 us. The last one takes longer waits.
	byLength [128]struct{ count, sum int64 }
}

func microseconds(ns int64) int64 { return (max(0, ns) + 500) / 1000 }

func (w *waits) add(us int64) {
	shift := max(0, bits.Len64(uint64(us))-3)
	b := &w.byLength[min(4*shift+int(us>>shift), len(w.byLength)-1)]
	b.count++
	b.sum += us
}

// beyond returns the time by which waits exceeded the bound, in total.
func (w *waits) beyond(bound time.Duration) (us int64) {
	for _, b := range w.byLength {
		us += max(0, b.sum-b.count*bound.Microseconds())
	}
	return us
}

func (w *waits) merge(from *waits) {
	w.outstanding += from.outstanding
	for i, b := range &from.byLength {
		w.byLength[i].count += b.count
		w.byLength[i].sum += b.sum
	}
}

// appendNumbers is for Part's encoding.
func (w *waits) appendNumbers(all []*int64) []*int64 {
	all = append(slices.Grow(all, 1+2*len(w.byLength)), &w.outstanding)
	for i := range w.byLength {
		all = append(all, &w.byLength[i].count, &w.byLength[i].sum)
	}
	return all
}

// Stalled returns the share of the measured window in which a closed loop's threads had been
// waiting for longer than bound, on average. A steady load would have sent that share of its
// requests into such a wait, where a closed loop sends none. It is 0 in an open loop.
func (r *Result) Stalled(bound time.Duration) float64 { return r.shareOfThreads(r.waits.beyond(bound)) }

// shareOfThreads divides a time by that of all threads in the measured window.
func (r *Result) shareOfThreads(us int64) float64 {
	all := 1e6 * r.Run.MeasuredS * float64(r.Run.Knobs.Threads)
	if all == 0 {
		return 0
	}
	return float64(us) / all
}
