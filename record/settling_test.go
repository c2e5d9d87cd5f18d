package record

import (
	"slices"
	"testing"
)

// Sweeps, comparisons of builds and fault campaigns all refuse runs whose identities differ.
func TestTheTimeToSettleIsNoSetting(t *testing.T) {
	settledAfter := func(seconds float64) *Run {
		return &Run{Knobs: Knobs{WarmupS: seconds}, Settling: &Settling{Awaited: true, LeastS: 10}}
	}
	older := &Run{Knobs: Knobs{WarmupS: 10}}
	for _, other := range []*Run{settledAfter(10), older} {
		if d := settledAfter(17).Identity().Differences(other.Identity()); len(d) > 0 {
			t.Errorf("the runs differ in %v", d)
		}
	}
	if options := settledAfter(17).Options(); !slices.Contains(options, "WARMUP=10s") || !slices.Contains(options, "WARM_JIT=1") {
		t.Errorf("%q would not wait for the cluster", options)
	}
}
