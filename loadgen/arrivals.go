package loadgen

import (
	"math"
	"math/rand/v2"
)

// arrivals yields the times at which one lane of an open loop sends BURST requests, in nanoseconds
// from the run's origin. No reply and no delay of the system can move them, which is what prevents
// coordinated omission.
//
// The whole run has one sequence of arrivals, and the lanes take them in turn: lane i has arrivals
// i, i+LANES and so on. LANES therefore does not change what the system is offered.
//
// The rate is constant within a [segment], and always positive. Arrival k is when the integral of the
// rate reaches k*BURST, so the part of a gap that extends past a segment's end is rescaled to the next rate.
type arrivals struct {
	lane, lanes int
	started     bool // next has been called

	// rate, in requests per second, lasts until end. The last segment ends at never, so upcoming is
	// not empty whenever an arrival reaches end.
	rate, end int64
	upcoming  []segment
	// gapTimesRate is BURST*1e9: the mean gap between two of the run's arrivals, times the rate.
	gapTimesRate int64

	uniform uniformArrivals
	poisson poissonArrivals // in use if it has a random source
}

// uniformArrivals are at floor(k*BURST*1e9/RATE). Adding up a rounded gap would drift, so the time
// is kept as an exact fraction: at + remainder/rate.
type uniformArrivals struct {
	at, remainder int64
	// The gap between two of the lane's arrivals is step + stepRemainder/rate.
	step, stepRemainder int64
}

// poissonArrivals are the running sum of exponentially distributed gaps.
type poissonArrivals struct {
	random      *rand.Rand
	at, meanGap float64
}

func newArrivals(c Config, lane int) *arrivals {
	a := &arrivals{lane: lane, lanes: c.Lanes, upcoming: c.segments(), gapTimesRate: int64(c.Burst) * 1e9}
	a.enterNextSegment()
	if c.Arrival == Poisson {
		// All lanes have the same seed, because each walks the same sequence.
		a.poisson.random = rand.New(rand.NewPCG(c.Seed, 0))
		return a
	}
	first := a.gapTimesRate * int64(lane)
	a.uniform.at, a.uniform.remainder = first/a.rate, first%a.rate
	return a
}

func (a *arrivals) enterNextSegment() {
	a.rate, a.end = a.upcoming[0].rate, a.upcoming[0].end
	a.upcoming = a.upcoming[1:]

	laneGap := a.gapTimesRate * int64(a.lanes)
	a.uniform.step, a.uniform.stepRemainder = laneGap/a.rate, laneGap%a.rate
	a.poisson.meanGap = float64(a.gapTimesRate) / float64(a.rate)
}

// shiftChangesEarlier moves every coming change of the rate by that many nanoseconds. The changes
// belong to the measured window, so they move with it when the warm-up is shortened. Each lane has
// its own copy of the segments.
func (a *arrivals) shiftChangesEarlier(by int64) {
	if a.end != never {
		a.end -= by
	}
	advance(a.upcoming, by)
}

// next returns the time of the lane's next arrival.
func (a *arrivals) next() int64 {
	first := !a.started
	a.started = true
	if a.poisson.random != nil {
		return a.nextPoisson(first)
	}
	return a.nextUniform(first)
}

func (a *arrivals) nextUniform(first bool) int64 {
	u := &a.uniform
	if !first {
		u.at += u.step
		u.remainder += u.stepRemainder
		if u.remainder >= a.rate {
			u.remainder -= a.rate
			u.at++
		}
	}
	for u.at >= a.end {
		// The time past the segment's end, times the rate, is the same at the next rate.
		segmentEnd, overshoot := a.end, (u.at-a.end)*a.rate+u.remainder
		a.enterNextSegment()
		u.at, u.remainder = segmentEnd+overshoot/a.rate, overshoot%a.rate
	}
	return u.at
}

func (a *arrivals) nextPoisson(first bool) int64 {
	p := &a.poisson
	gaps := a.lanes // the other lanes' arrivals are skipped
	if first {
		gaps = a.lane + 1
	}
	for range gaps {
		// 1-Float64() is in (0, 1], so the logarithm is finite.
		p.at -= math.Log(1-p.random.Float64()) * p.meanGap
		for p.at >= float64(a.end) {
			segmentEnd, formerRate := float64(a.end), float64(a.rate)
			a.enterNextSegment()
			p.at = segmentEnd + (p.at-segmentEnd)*formerRate/float64(a.rate)
		}
	}
	return int64(p.at)
}
