package record

import (
	"strings"
	"testing"
)

func TestLoadOptionsOmitDefaults(t *testing.T) {
	r := &Run{Knobs: Knobs{Mode: "open", Rate: 500, Burst: 1, Arrival: "uniform", Idle: "kernel", Size: 64, Keys: 10000, KeyDist: "uniform", Lanes: 1, Seed: 7}}
	if options := r.LoadOptions(); options != nil {
		t.Errorf("the default load has %q", options)
	}
	r.Knobs.Burst, r.Knobs.Arrival, r.Knobs.KeyDist, r.Knobs.Size = 10, "poisson", "zipf", 200
	if got := strings.Join(r.LoadOptions("SIZE"), " "); got != "BURST=10 ARRIVAL=poisson KEY_DIST=zipf" {
		t.Error(got)
	}
}
