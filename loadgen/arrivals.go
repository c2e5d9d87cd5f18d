package loadgen

import (
	"math"
	"math/rand/v2"
)

// arrivals yields the instants of one lane, as offsets from the run's origin
// in nanoseconds. Nothing that comes back from the system can move them.
//
// Uniform instants are t(k) = floor(k*BURST*1e9/RATE) for k = lane, lane+LANES,
// ..., in integers and from one origin: a rounded interval added up would
// drift. Poisson instants are the running sum of exponential gaps of mean
// BURST*1e9/RATE; every lane walks the whole sequence and keeps its own
// instants, so that LANES does not change what the system is offered.
//
// If the rate changes, instant k is when the integral of the rate reaches k*BURST: the part
// of a gap that extends past a segment's end is rescaled to the next segment's rate.
type arrivals struct {
	lane, lanes int
	first       bool

	// The current rate lasts until end, and the segments follow it.
	rate, end int64
	segments  []segment
	gap       int64 // between two instants of the run, times the rate

	// Uniform: t advances by whole each step, and by one more whenever the
	// remainders add up to rate. That is exactly the floor in t(k).
	t, whole, part, carry int64

	// Poisson
	rng  *rand.Rand
	mean float64
	sum  float64
}

func newArrivals(c Config, lane int) *arrivals {
	s := &arrivals{lane: lane, lanes: c.Lanes, first: true, segments: c.segments(), gap: int64(c.Burst) * 1e9}
	s.nextSegment()
	if c.Arrival == Poisson {
		s.rng = rand.New(rand.NewPCG(c.Seed, 0))
		return s
	}
	at := s.gap * int64(lane)
	s.t, s.carry = at/s.rate, at%s.rate
	return s
}

func (s *arrivals) nextSegment() {
	s.rate, s.end, s.segments = s.segments[0].rate, s.segments[0].end, s.segments[1:]
	step := s.gap * int64(s.lanes)
	s.whole, s.part, s.mean = step/s.rate, step%s.rate, float64(s.gap)/float64(s.rate)
}

// advance makes every coming change of the rate happen that many nanoseconds earlier.
func (s *arrivals) advance(by int64) {
	if s.end != never {
		s.end -= by
	}
	advance(s.segments, by)
}

// next instant of this lane.
func (s *arrivals) next() int64 {
	if s.rng != nil {
		n := s.lanes
		if s.first {
			n, s.first = s.lane+1, false
		}
		for range n {
			// 1-u is in (0, 1]: the logarithm is finite.
			s.sum -= math.Log(1-s.rng.Float64()) * s.mean
			for s.sum >= float64(s.end) {
				from, rate := float64(s.end), float64(s.rate)
				s.nextSegment()
				s.sum = from + (s.sum-from)*rate/float64(s.rate)
			}
		}
		return int64(s.sum)
	}
	if s.first {
		s.first = false
	} else {
		s.t += s.whole
		if s.carry += s.part; s.carry >= s.rate {
			s.carry -= s.rate
			s.t++
		}
	}
	for s.t >= s.end {
		from, excess := s.end, (s.t-s.end)*s.rate+s.carry
		s.nextSegment()
		s.t, s.carry = from+excess/s.rate, excess%s.rate
	}
	return s.t
}
