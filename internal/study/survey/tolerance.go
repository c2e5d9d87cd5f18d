package survey

import (
	"math"

	"raftrig/sweep/zone"
)

// Claim is a published median, and the relative distance within which a rerun agrees with it.
type Claim struct{ Median, Tolerance float64 }

// claim allows one and a half times the distance of the farthest value, in whole percent, and
// at least the ratio within which two products tie.
func claim(values []float64, tie float64) (Claim, bool) {
	if len(values) == 0 {
		return Claim{}, false
	}
	c := Claim{Median: zone.Median(values)}
	percent := math.Round(100 * (tie - 1))
	for _, v := range values {
		percent = max(percent, math.Ceil(150*math.Abs(v/c.Median-1)))
	}
	c.Tolerance = percent / 100
	return c, true
}

// LatencyClaim is the p50 at the moderate load in microseconds, if any run was VALID and the host did not set it.
func (r Repeats) LatencyClaim() (Claim, bool) {
	c, ok := claim(figures(r.All, Result.LoadedP50), latencyTie)
	return c, ok && !r.HostLimited()
}

// HostLimited reports whether at least half of the VALID runs at the moderate load saturated the
// host's CPU. Their median is then an upper bound, which another host need not reproduce.
func (r Repeats) HostLimited() bool {
	limited := 0
	for _, result := range r.All {
		if result.LoadedP50() > 0 && result.Moderate.CPULimited {
			limited++
		}
	}
	return limited > 0 && 2*limited >= len(figures(r.All, Result.LoadedP50))
}

// CeilingClaim is the ceiling in requests per second, if the product set it in every comparison.
func (r Repeats) CeilingClaim() (Claim, bool) {
	own := figures(r.All, Result.OwnCeiling)
	for _, result := range r.All {
		if result.Ceiling.valid() && result.OwnCeiling() == 0 {
			return Claim{}, false
		}
	}
	return claim(own, ceilingTie)
}

// LoadedP50 is the p50 at the moderate load in microseconds, or 0 without a VALID run.
func (r Result) LoadedP50() float64 { return p50(r.Moderate) }

// OwnCeiling is the ceiling if its run was VALID and the product set it, and otherwise 0.
func (r Result) OwnCeiling() float64 {
	if r.LimitedBy != byProduct || !r.Ceiling.valid() {
		return 0
	}
	return r.Ceiling.Throughput
}
