package ratesearch

import (
	"testing"

	"raftrig/record"
)

// At 50 req/s, three requests in flight at the end are 2% of a short window.
func TestRequestsInFlightAreNoSaturation(t *testing.T) {
	for _, c := range []struct {
		carried        int64
		met, saturated bool
		want           Outcome
	}{{3, false, false, Missed}, {3, true, false, Met}, {30, false, true, Missed}} {
		run := &record.Run{
			Knobs: record.Knobs{Rate: 50}, MeasuredS: 3, Measured: record.Counters{Offered: 150, OK: 150}, CarriedOver: c.carried,
			SLO: &record.Objective{SLO: "p50<60ms", Met: c.met}, Verdict: record.Verdict{Valid: true},
			Latency: record.Distribution{Percentiles: []record.Percentile{{Rank: 50, US: 55_000}}},
		}
		if !c.met {
			run.SLO.Late = 1.2
		}
		if got := Classify(run); got.Outcome != c.want || got.Saturated != c.saturated {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
