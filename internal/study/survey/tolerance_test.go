package survey

import "testing"

func TestLatencyClaim(t *testing.T) {
	repeats := func(limited int, p50s ...float64) (r Repeats) {
		for i, us := range p50s {
			r.All = append(r.All, Result{Moderate: &Measurement{P50US: us, CPULimited: i < limited}})
		}
		r.All = append(r.All, Result{Moderate: &Measurement{P50US: 900, Invalid: []string{"others"}}})
		return r
	}
	if c, ok := repeats(0, 99, 100, 101).LatencyClaim(); !ok || c != (Claim{100, 0.05}) {
		t.Errorf("close runs: %+v, %v", c, ok)
	}
	if c, ok := repeats(1, 91, 100, 101).LatencyClaim(); !ok || c != (Claim{100, 0.14}) {
		t.Errorf("a distant run: %+v, %v", c, ok)
	}
	if _, ok := repeats(2, 99, 100, 101).LatencyClaim(); ok {
		t.Error("the latency of a saturated host is claimed for other hosts")
	}
}
