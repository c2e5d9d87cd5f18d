package zone_test

import (
	"testing"

	"raftrig/internal/analysis/zone"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// At 1k/s for 10 s, the number of Poisson arrivals has a standard deviation of 1%.
func TestFewerArrivalsAreNoShortfall(t *testing.T) {
	for _, c := range []struct {
		arrival, verdict string
		achieved         float64
		passes           bool
	}{
		{"poisson", "VALID", 975, true},
		{"poisson", "INVALID others", 975, true},
		{"poisson", "INVALID achieved", 975, false},
		{"poisson", "", 975, false},
		{"poisson", "VALID", 940, false},
		{"uniform", "VALID", 975, false},
	} {
		row := ladder.Row{Mode: "open", Offered: 1000, Achieved: c.achieved, MeasureS: 10, P50US: 500, P99US: 900, Verdict: c.verdict, Settings: record.Identity{"arrival": c.arrival}}
		if p := zone.Judge(1000, []ladder.Row{row}, zone.DefaultLimits()); p.Passes() != c.passes {
			t.Errorf("%+v: %s", c, p.Result())
		}
	}
}

func TestLowerLatencyIsNoEdge(t *testing.T) {
	for p99, edge := range map[float64]string{2700: "5k", 2900: "2k"} {
		z := zone.OfOpen(ladder.Ladder{Rows: []ladder.Row{
			{Mode: "open", Offered: 2000, Achieved: 2000, MeasureS: 10, P50US: 1000, P99US: 2800},
			{Mode: "open", Offered: 5000, Achieved: 5000, MeasureS: 10, P50US: 600, P99US: p99},
		}}, zone.DefaultLimits())
		if got := rate(z.Edge); got != edge {
			t.Errorf("with p99 at %v us, the edge is %s, want %s", p99, got, edge)
		}
	}
}
