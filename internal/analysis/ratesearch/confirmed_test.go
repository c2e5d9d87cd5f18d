package ratesearch

import (
	"slices"
	"strings"
	"testing"

	"raftrig/internal/results"
	"raftrig/record"
)

func TestConfirm(t *testing.T) {
	runs := func(n int, rate int64, o Outcome, late float64) []Trial {
		return slices.Repeat([]Trial{{Rate: rate, Window: results.MinWindow, Outcome: o, Late: late}}, n)
	}
	short := func(n int, rate int64, o Outcome) []Trial {
		return slices.Repeat([]Trial{{Rate: rate, Window: results.MinWindow / 2, Outcome: o}}, n)
	}
	three := runs(3, 100, Met, 0)
	for name, c := range map[string]struct {
		trials       []Trial
		rate, failed int64
		atLeast      bool
	}{
		"three passes":                {slices.Concat(three, runs(1, 120, Missed, 2)), 100, 120, false},
		"two are too few":             {runs(2, 100, Met, 0), 0, 0, false},
		"short runs do not count":     {short(9, 100, Met), 0, 0, false},
		"INVALID runs do not count":   {slices.Concat(runs(2, 100, Met, 0), runs(3, 100, Limited, 0), runs(3, 100, Disturbed, 0)), 0, 0, false},
		"a miss at the rate":          {slices.Concat(runs(9, 100, Met, 0), runs(1, 100, Missed, 1)), 0, 100, false},
		"a miss below it":             {slices.Concat(three, runs(1, 50, Missed, 1), runs(3, 40, Met, 0)), 40, 50, false},
		"a short miss below it":       {slices.Concat(three, short(1, 50, Missed), short(1, 120, Missed)), 100, 50, false},
		"a disturbed miss":            {slices.Concat(three, runs(1, 100, Disturbed, 5)), 100, 0, true},
		"a miss by the client":        {slices.Concat(three, runs(1, 100, Limited, 5)), 0, 0, false},
		"the client limits the next":  {slices.Concat(three, short(1, 110, Limited), short(1, 150, Missed)), 100, 150, true},
		"the client limits far above": {slices.Concat(three, short(1, 110, Missed), short(1, 150, Limited)), 100, 110, false},
		"a violation at any rate":     {slices.Concat(three, short(1, 500, Violated)), 0, 0, false},
	} {
		if got := Confirm(c.trials, results.MinWindow); got.Rate != c.rate || got.LowestFailed != c.failed || (got.AtLeast != "") != c.atLeast || got.Publishable() != (c.rate > 0) {
			t.Errorf("%s: %+v", name, got)
		}
	}
	if got := Confirm(short(3, 100, Met), results.MinWindow/2); got.Rate != 100 || got.Publishable() {
		t.Errorf("short windows: %+v", got)
	}
}

func TestClassify(t *testing.T) {
	for _, c := range []struct {
		codes   string
		met     bool
		laneCPU float64
		want    Outcome
	}{
		{"", true, 0, Met}, {"", false, 0, Missed},
		{"overload", true, 0, Missed}, {"dropped lag", false, 0.7, Missed}, {"dropped lag", false, 0.99, Limited},
		{"overload", false, 0.99, Limited}, {"overload network", false, 0, Limited},
		{"lag", true, 0, Limited}, {"lag away", false, 0, Limited},
		{"others", true, 0, Disturbed}, {"stolen overload", false, 0, Disturbed}, {"a-future-code", true, 0, Disturbed},
		{"node", true, 0, Disturbed}, {"node", false, 0, Missed}, {"leader", false, 0, Missed}, {"fault", true, 0, Missed},
		{"violated others", true, 0, Violated},
	} {
		run := &record.Run{SLO: &record.Objective{Met: c.met}, Rig: record.Rig{LaneCPUShare: c.laneCPU}, Verdict: record.Verdict{Valid: c.codes == ""}}
		for code := range strings.FieldsSeq(c.codes) {
			run.Verdict.Reasons = append(run.Verdict.Reasons, record.Reason{Code: code})
		}
		if c.want == Violated {
			run.Proof.State = record.Violated
		}
		if got := Classify(run); got.Outcome != c.want {
			t.Errorf("%+v: %v", c, got.Outcome)
		}
	}
}

// A backlog raises the median; a stall at the end of a run does not.
func TestSaturated(t *testing.T) {
	for p50, want := range map[float64]bool{1000: false, 15_000: true} {
		run := &record.Run{
			Knobs: record.Knobs{Rate: 1000}, MeasuredS: 1, Measured: record.Counters{Offered: 1000, OK: 1000}, CarriedOver: 30,
			SLO: &record.Objective{SLO: "p99<20ms", Late: 2}, Verdict: record.Verdict{Valid: true},
			Latency: record.Distribution{Percentiles: []record.Percentile{{Rank: 50, US: p50}}},
		}
		if got := Classify(run); got.Saturated != want {
			t.Errorf("p50 %g us: %+v", p50, got)
		}
	}
}

func TestFewerArrivalsAreNoSaturation(t *testing.T) {
	run := &record.Run{
		Knobs: record.Knobs{Rate: 1000}, MeasuredS: 1, Measured: record.Counters{Offered: 970, OK: 970},
		SLO: &record.Objective{SLO: "p99<20ms", Late: 2}, Verdict: record.Verdict{Valid: true},
		Latency: record.Distribution{Percentiles: []record.Percentile{{Rank: 50, US: 15_000}}},
	}
	if got := Classify(run); got.Outcome != Missed || got.Saturated {
		t.Errorf("%+v", got)
	}
}

// A rate above the capacity is a miss even if a loose SLO tolerates the backlog so far.
func TestGrowingBacklogIsAMiss(t *testing.T) {
	for p50, want := range map[float64]Outcome{1000: Met, 80_000: Missed} {
		run := &record.Run{
			Knobs: record.Knobs{Rate: 310}, MeasuredS: 3, Measured: record.Counters{Offered: 930, OK: 930}, CarriedOver: 30,
			SLO: &record.Objective{SLO: "p90<200ms", Met: true}, Verdict: record.Verdict{Valid: true},
			Latency: record.Distribution{Percentiles: []record.Percentile{{Rank: 50, US: p50}}},
		}
		if got := Classify(run); got.Outcome != want || got.Saturated != (want == Missed) {
			t.Errorf("p50 %g us: %+v", p50, got)
		}
	}
}

func TestRoundDown(t *testing.T) {
	for rate, want := range map[float64]int64{0.2: 1, 99.9: 99, 109: 105, 6231: 6200, 29_999: 29_500, 83_834: 83_000, 106_425: 105_000, 1e6: 1e6} {
		if got := RoundDown(rate); got != want {
			t.Errorf("%g: %d, want %d", rate, got, want)
		}
	}
}
