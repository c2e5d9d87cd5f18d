package zone

import (
	"testing"

	"raftrig/sweep/ladder"
)

func TestLooseRatioStaysOutOfOverload(t *testing.T) {
	row := func(rate int64, p50US, p99US float64, verdict string) ladder.Row {
		return ladder.Row{Product: "p", Mode: "open", Offered: rate, Achieved: float64(rate), P50US: p50US, P99US: p99US, MeasureS: 10, Verdict: verdict}
	}
	const busy = "INVALID others"
	sweep := ladder.Ladder{Product: "p", Rows: []ladder.Row{
		row(2000, 2130, 5000, "VALID"), row(4000, 3000, 11_000, busy), row(8000, 5000, 19_000, busy), row(16_000, 126_000, 336_000, busy),
	}}
	s, err := SensitivityOf(sweep, DefaultLimits(), []float64{3, 4})
	if err != nil {
		t.Fatal(err)
	}
	if usual, loose := s.Edges[0], s.Edges[1]; *usual.Edge != 2000 || usual.Invalid || *loose.Edge != 8000 || !loose.Invalid || loose.LowerBound {
		t.Errorf("%d %+v, %d %+v", *usual.Edge, usual, *loose.Edge, loose)
	}
	if got := OfOpen(sweep, DefaultLimits()).Points[3].Result(); got != "beyond the edge; a run is INVALID (others)" {
		t.Errorf("the highest rate: %s", got)
	}
}
