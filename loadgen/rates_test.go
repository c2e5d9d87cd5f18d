package loadgen

import (
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

func changing(rng *rand.Rand) Config {
	rate := func() int64 { return 1 + rng.Int64N(int64(math.Pow(10, 1+3*rng.Float64()))) }
	span := func() time.Duration { return 1 + time.Duration(rng.Int64N(3e8)) }
	c := Config{Mode: Open, Rate: rate(), Burst: 1 + rng.IntN(3), Lanes: 1 + rng.IntN(5), Warmup: span() * time.Duration(rng.IntN(2)), Measure: time.Second + span(), Change: new(RateChange)}
	if rng.IntN(2) == 0 {
		c.Change.RampTo = rate()
		return c
	}
	for at := time.Duration(0); at < c.Measure; at += span() * time.Duration(rng.IntN(2)) {
		s := Spike{at, span(), rate()}
		c.Change.Spikes, at = append(c.Change.Spikes, s), at+s.For
	}
	return c
}

// Instant k is the floor of the time at which the integral of the rate reaches k*BURST.
func TestChangingScheduleIsExact(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		c := changing(rng)
		for lane := range c.Lanes {
			s, segments := newArrivals(c, lane), c.segments()
			from, before := int64(0), new(big.Int) // the integral up to from, in requests times nanoseconds
			for k, got := int64(lane), int64(0); got < (c.Warmup + c.Measure).Nanoseconds(); k += int64(c.Lanes) {
				work := new(big.Int).Mul(big.NewInt(k*int64(c.Burst)), big.NewInt(1e9))
				for {
					after := new(big.Int).Mul(big.NewInt(segments[0].end-from), big.NewInt(segments[0].rate))
					if after.Add(after, before).Cmp(work) > 0 {
						break
					}
					from, before, segments = segments[0].end, after, segments[1:]
				}
				want := from + work.Sub(work, before).Div(work, big.NewInt(segments[0].rate)).Int64()
				if got = s.next(); got != want {
					t.Fatalf("%+v %+v: t(%d) = %d, want %d", c, c.Change, k, got, want)
				}
			}
		}
	}
}

// A ramp follows the straight line between its rates, in either direction.
func TestRampIsLinear(t *testing.T) {
	for _, x := range [][2]int64{{10_000, 100_000}, {100_000, 10_000}, {1, MaxRate}, {500, 510}} {
		c := Config{Mode: Open, Rate: x[0], Warmup: time.Second, Measure: MaxDuration, Change: &RateChange{RampTo: x[1]}}
		if got := c.Scheduled(0, c.Warmup); got != float64(x[0]) {
			t.Errorf("%v: %v requests in the warm-up", x, got)
		}
		for _, part := range []float64{0.5, 0.75, 1} {
			span := time.Duration(part * float64(c.Measure))
			want := span.Seconds() * (float64(x[0]) + part*float64(x[1]-x[0])/2)
			if got := c.Scheduled(c.Warmup, c.Warmup+span); math.Abs(got/want-1) > 0.002 {
				t.Errorf("%v: %v requests in %v of the window, want %v", x, got, part, want)
			}
		}
	}
}

func TestLanesShareAChangingSchedule(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	for i := range 40 {
		c := changing(rng)
		c.Arrival, c.Seed = Arrival(i%2), 7
		instants := func(c Config) (all []int64) {
			for lane := range c.Lanes {
				s := newArrivals(c, lane)
				for at := s.next(); at < (c.Warmup + c.Measure).Nanoseconds(); at = s.next() {
					all = append(all, at)
				}
			}
			slices.Sort(all)
			return all
		}
		one := c
		one.Lanes = 1
		got, want := instants(c), c.Scheduled(0, c.Warmup+c.Measure)/float64(c.Burst)
		if !slices.Equal(got, instants(one)) || math.Abs(float64(len(got))-want) > 1+5*math.Sqrt(want)*float64(c.Arrival) {
			t.Errorf("%+v %+v: %d instants, want those of one lane, about %.0f", c, c.Change, len(got), want)
		}
	}
}

func TestChangingScheduleDoesNotAllocate(t *testing.T) {
	for _, arrival := range []Arrival{Uniform, Poisson} {
		// The count includes other goroutines, and is rounded down. Each run has an equal schedule,
		// so one allocation of the schedule counts in full, and a stray one does not.
		const runs = 20
		var fresh []func()
		for range runs + 1 {
			s := newArrivals(Config{Mode: Open, Arrival: arrival, Rate: 100, Burst: 1, Lanes: 2, Measure: 100 * time.Second, Change: &RateChange{RampTo: 5000}}, 1)
			fresh = append(fresh, func() { s.next() })
		}
		if n := testing.AllocsPerRun(runs, func() {
			for range 100_000 {
				fresh[0]()
			}
			fresh = fresh[1:]
		}); n > 0 {
			t.Errorf("%v: %v allocations", arrival, n)
		}
	}
}

func TestValidateChange(t *testing.T) {
	const s = time.Second
	for want, change := range map[string]RateChange{
		"overlaps the previous one; start it at 3s": {Spikes: []Spike{{s, 2 * s, 5}, {2 * s, s, 5}}},
		"has a rate of 0":              {Spikes: []Spike{{s, s, 0}}},
		"a positive duration":          {Spikes: []Spike{{s, 0, 5}}},
		"a ramp cannot have spikes":    {RampTo: 5, Spikes: []Spike{{s, s, 5}}},
		"expected rates from 1":        {RampTo: -1},
		"a ramp records every request": {RampTo: MaxRate},
	} {
		c := Config{Mode: Open, Rate: 100, Burst: 1, Lanes: 1, MaxInflight: 10, Measure: 10 * s, DrainTimeout: s, Change: &change}
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", change, err, want)
		}
	}
}
