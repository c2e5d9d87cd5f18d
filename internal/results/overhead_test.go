package results

import (
	"testing"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// sharedRun is an open loop at 8,000 req/s beside three nodes on a calm host.
func sharedRun(p50US, p99US float64, edits ...func(*record.Run)) *record.Run {
	r := &record.Run{
		Knobs: record.Knobs{Mode: "open", Rate: 8000}, MeasuredS: 10, Measured: record.Counters{Offered: 80_000, OK: 80_000},
		Latency: record.Distribution{Count: 80_000, MeanUS: p50US, Percentiles: []record.Percentile{{Rank: 50, US: p50US}, {Rank: 99, US: p99US}}},
		Hosts:   []record.HostShare{{Members: []int{0, 1, 2, 3}, Cores: 2, Run: 0.2, Idle: 0.8}},
		Verdict: record.Verdict{Valid: true},
	}
	for _, edit := range edits {
		edit(r)
	}
	return r
}

func withHost(run, idle float64) func(*record.Run) {
	return func(r *record.Run) { r.Hosts[0].Run, r.Hosts[0].Idle, r.Hosts[0].Others = run, idle, 1-run-idle }
}

func withWaits(perS, longestS float64) func(*record.Run) {
	return func(r *record.Run) {
		r.Observed = &record.Observed{Signals: []record.Signal{
			{Name: signals.RunQueueTime, Node: 1, AtS: []float64{0, 10}, Values: []float64{0, 10 * perS}},
			{Name: signals.StallWait, Node: 1, AtS: []float64{0, 10}, Values: []float64{0, longestS}},
		}}
	}
}

func withLag(us float64) func(*record.Run) {
	return func(r *record.Run) { r.Lag.Percentiles = []record.Percentile{{Rank: 50, US: 10}, {Rank: 99, US: us}} }
}

func withOverload(r *record.Run) {
	r.CarriedOver, r.Verdict = 16_000, record.Verdict{Reasons: []record.Reason{{Code: "overload"}}}
}

// withStall suspends the client, and drops so many requests at the in-flight cap.
func withStall(awayS float64, dropped int64) func(*record.Run) {
	return func(r *record.Run) {
		r.Rig.AwayS, r.Rig.AwayLongestS = awayS, awayS
		r.Measured.OK, r.Measured.DroppedCap = r.Measured.OK-dropped, dropped
		r.Latency.Percentiles[1].AtLeast = true
		r.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "dropped"}, {Code: "away"}}}
	}
}

func withErrors(r *record.Run) { r.Measured.OK, r.Measured.Failed = r.Measured.OK-4000, 4000 }

func withOutage(seconds float64) func(*record.Run) {
	return func(r *record.Run) { r.Faults = []record.Fault{{OutageS: seconds}} }
}

func TestOnlyTheSystemsOwnLatencyMisses(t *testing.T) {
	crowded, full := withHost(0.75, 0.25), withHost(0.97, 0.03)
	for name, c := range map[string]struct {
		slo  string
		run  *record.Run
		want record.Confounder
	}{
		"a calm host":                    {"p99<40ms", sharedRun(3e3, 62e3), ""},
		"lag beyond the excess":          {"p99<40ms", sharedRun(3e3, 62e3, withLag(30e3)), record.LateClient},
		"lag below the excess":           {"p99<10ms", sharedRun(3e3, 62e3, withLag(30e3)), ""},
		"lag only in the tail":           {"p99<1ms", sharedRun(3e3, 5e3, withLag(4.5e3)), ""},
		"other processes, tolerated":     {"p50<1ms", sharedRun(2e3, 5e3, withHost(0.1, 0.1)), ""},
		"lag under back-pressure":        {"p99<40ms", sharedRun(3e3, 62e3, withLag(30e3), func(r *record.Run) { r.Rig.Waited = 900 }), ""},
		"nodes that wait for cores":      {"p99<8ms", sharedRun(3e3, 11e3, crowded, withWaits(1.2, 0.003)), record.SharedHost},
		"an outage on a crowded host":    {"p99<8ms", sharedRun(3e3, 2e6, crowded, withWaits(1.2, 0.05)), ""},
		"a slow system that never waits": {"p50<100ms", sharedRun(200e3, 210e3, crowded, withWaits(0.02, 0.001)), ""},
		"a crowded host, not observed":   {"p99<8ms", sharedRun(3e3, 11e3, crowded), record.SharedHost},
		"overload with CPU left":         {"p99<40ms", sharedRun(1e6, 2e6, crowded, withWaits(1.2, 0.01), withOverload), ""},
		"overload of a shared host":      {"p99<40ms", sharedRun(1e6, 2e6, full, withWaits(3, 0.01), withOverload), record.SharedHost},
		"overload of a node's own host":  {"p99<40ms", sharedRun(1e6, 2e6, full, withOverload, func(r *record.Run) { r.Hosts[0].Members = []int{1} }), ""},
		"an outage on a full host":       {"p99<40ms", sharedRun(3e3, 2e6, full, withWaits(3, 0.01), withOutage(2.1)), ""},
		"an outage within the budget":    {"p99<40ms", sharedRun(3e3, 2e6, full, withWaits(3, 0.01), withOutage(0.1)), record.SharedHost},
		"drops after a stall":            {"p99<40ms", sharedRun(3e3, 5e6, withStall(2, 12_000)), record.LateClient},
		"more drops than the stall's":    {"p99<40ms", sharedRun(3e3, 5e6, withStall(0.2, 12_000)), ""},
		"a stall and a slow median":      {"p99<40ms", sharedRun(60e3, 5e6, withStall(2, 12_000)), ""},
		"a stall and errors":             {"p99<40ms", sharedRun(3e3, 5e6, withStall(2, 12_000), withErrors), ""},
		"throughput after a stall":       {"rate>7500", sharedRun(3e3, 5e6, withStall(2, 12_000)), record.LateClient},
		"throughput beyond the offered":  {"rate>9000", sharedRun(3e3, 5e6, withStall(2, 12_000)), ""},
		"a bound that no host can meet":  {"p50<1µs", sharedRun(3e3, 11e3, full, withWaits(3, 0.01), withLag(30e3)), ""},
		"throughput on a full host":      {"rate>9000", sharedRun(3e3, 11e3, full), record.SharedHost},
		"throughput on a calm host":      {"rate>9000", sharedRun(3e3, 11e3), ""},
		"throughput of a busy client":    {"rate>9000", sharedRun(3e3, 11e3, func(r *record.Run) { r.Rig.BusiestLaneShare = 0.99 }), record.LateClient},
	} {
		o := Attribute(c.run, record.Objective{SLO: c.slo, Missed: c.slo, Late: 2})
		c.run.SLO = &o
		if o.Confounder != c.want || c.run.Missed() != (c.want == "") || o.Undecided != (c.want != "") || o.Exceeded() != c.slo {
			t.Errorf("%s: %+v, want the confounder %q", name, o, c.want)
		}
	}
}

func TestOneProvenBoundDecides(t *testing.T) {
	const slo = "p50<1ms,p99<40ms"
	if o := Attribute(sharedRun(3e3, 62e3, withLag(30e3)), record.Objective{SLO: slo, Missed: slo}); o.Undecided || o.Missed != "p50<1ms" || o.Exceeded() != slo {
		t.Errorf("%+v", o)
	}
}

func TestLatencyIsABoundOnlyIfTheRigHasAShare(t *testing.T) {
	full := withHost(0.97, 0.03)
	for name, c := range map[string]struct {
		run  *record.Run
		want Bound
	}{
		"waits for cores":        {sharedRun(3e3, 11e3, full, withWaits(1.2, 0.003)), AtMost},
		"unknown waits":          {sharedRun(3e3, 11e3, full), AtMost},
		"negligible waits":       {sharedRun(400, 900, withHost(0.1, 0.1), withWaits(0.01, 0)), Exact},
		"the servers' own queue": {sharedRun(1e6, 2e6, full, withWaits(3, 0.01), withOverload), Exact},
		"the client's queue":     {sharedRun(1e6, 2e6, full, withWaits(3, 0.01), withOverload, withLag(1.5e6)), AtMost},
	} {
		if got := Latency(99, c.run).Bound; got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
