package summary

import (
	"strings"
	"testing"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/record"
)

func TestConditions(t *testing.T) {
	// 120 writes of 16 KiB per second on a link that carries 70.
	overloaded := func(r *record.Run) {
		r.Conditions.BitsPerS, r.CarriedOver, r.Hosts[0].Idle = 10e6, 200, 0
		r.Emulation = &record.Emulation{Seconds: 4, Packets: 8400, Bytes: 280 * 35_000, LinkUse: 0.96}
	}
	fleet := func(r *record.Run) {
		r.Conditions, r.Cluster.Topology, r.Cluster.Durable = nil, "multi_az", record.Synced
		r.Cluster.RTT = &record.RTT{Pairs: []record.RTTPair{{From: 1, To: 2, P50US: 480}, {From: 1, To: 3, P50US: 900}, {From: 2, To: 3, P50US: 700}}}
		for i, zone := range []string{"a", "b", "c"} {
			r.Cluster.Nodes[i] = record.Node{ID: i + 1, Zone: zone, Disk: &record.Disk{P50US: 1000}, Cost: &record.Cost{SentBytes: 48_000, SentPackets: 480, Flushes: 240}}
		}
	}
	for name, c := range map[string]struct {
		edit func(*record.Run)
		want string // separated by |; ! negates
	}{
		"exact": {func(*record.Run) {}, "floor 20.0 ms (quorum round trip); writes take 1.50 times that at p50, 5.00 at p99|!note"},
		"bounds": {func(r *record.Run) {
			r.Latency.Beyond, r.Latency.Percentiles[0].AtMost, r.Latency.Percentiles[1].AtLeast = 100, true, true
		}, "take <= 1.50 times that at p50, >= 5.00 at p99"},
		// The mean of the smaller of two triangular deviations is -7/30 of their bound.
		"jitter":                    {func(r *record.Run) { r.Conditions.JitterUS = 10e3 }, "floor 17.7 ms (quorum round trip under jitter)"},
		"jitter, one near follower": {func(r *record.Run) { r.Conditions.JitterUS, r.Conditions.RTTUS = 10e3, []float64{20e3, 60e3, 60e3} }, "floor 20.0 ms"},
		"long round trip": {func(r *record.Run) {
			r.Conditions = &record.Conditions{RTTUS: []float64{300}, MeasuredRTTUS: []float64{310, 320, 400}, ClientAt: 2}
		}, "nodes 2 and 3 measured 400 us instead of 300 us (+33%)|floor 600 us (quorum round trip plus the client's round trip)"},
		"full link without drops": {overloaded, "35000 B between sites|used 96% of BANDWIDTH|limited by BANDWIDTH"},
		"a batch in flight": {func(r *record.Run) {
			overloaded(r)
			r.CarriedOver, r.BacklogAtStart, r.Emulation.DrainBytes = 300, 50, 250*35_000
		}, "35000 B between sites"},
		"older record":          {func(r *record.Run) { overloaded(r); r.Emulation.LinkUse = 0 }, "used 98%|limited by BANDWIDTH"},
		"drops on an idle link": {func(r *record.Run) { overloaded(r); r.Emulation.LinkUse, r.Emulation.Congested = 0.21, 240 }, "used 21%|!limited by BANDWIDTH"},
		"fleet":                 {fleet, "fleet: leader node 1 in a; its round trips 480 us, 900 us; syncs 1.00 ms|floor 1.48 ms|0.5 disk flushes on the leader, 0.5 per follower; 3 packets and 300 B"},
		"reads": {func(r *record.Run) {
			fleet(r)
			r.Knobs.Reads, r.Kinds = 0.75, map[string]record.Kind{"writes": {OK: 120, Latency: r.Latency}}
		}, "per request: 0.5 disk flushes on the leader, 0.5 per follower; 3 packets|!per write"},
		"counters read early": {func(r *record.Run) { fleet(r); r.Hosts[0].Members, r.Hosts[0].SpanS = []int{1, 2, 3}, 5 }, "2.4 packets and 240 B"},
		"remote leader":       {func(r *record.Run) { fleet(r); r.Cluster.LeaderBefore, r.Cluster.LeaderAfter = 3, 3 }, "node 3 in c|floor 2.60 ms|client's round trip"},
		"before node-rtt": {func(r *record.Run) {
			fleet(r)
			r.Cluster.RTT, r.Cluster.Nodes[0].MinRTTUS = nil, []float64{0, 800, 400}
		}, "floor 1.40 ms"},
		"no round trips":       {func(r *record.Run) { fleet(r); r.Cluster.RTT = nil }, "run raftrig node-rtt|!writes take"},
		"a silent host":        {func(r *record.Run) { fleet(r); r.Cluster.Nodes[1] = record.Node{ID: 2} }, "!writes take|!per write"},
		"disk without a cache": {func(r *record.Run) { fleet(r); r.Cluster.Nodes[1].Cost.Flushes = 0 }, "per write: 3 packets"},
		"loopback":             {func(r *record.Run) { fleet(r); r.Cluster.Topology = "local" }, "!writes take|!per write"},
	} {
		r := &record.Run{MeasuredS: 4, Measured: record.Counters{OK: 480}, Hosts: []record.HostShare{{Cores: 2, Idle: 0.5}},
			Conditions: &record.Conditions{RTTUS: []float64{20e3}, MeasuredRTTUS: []float64{20.1e3, 20.1e3, 20.1e3}},
			Cluster:    record.Cluster{LeaderBefore: 1, LeaderAfter: 1, Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}},
			Latency:    record.Distribution{Count: 2000, Percentiles: []record.Percentile{{Rank: 50, US: 30e3}, {Rank: 99, US: 100e3}}}}
		c.edit(r)
		var out strings.Builder
		conditions(&out, r)
		writeLimit(&out, r)
		for want := range strings.SplitSeq(c.want, "|") {
			if text, unwanted := strings.CutPrefix(want, "!"); strings.Contains(out.String(), text) == unwanted {
				t.Errorf("%s: expected %q in:\n%s", name, want, &out)
			}
		}
	}
}

func TestLimitAgreesWithTheCause(t *testing.T) {
	for cause, want := range map[string]string{
		diagnosis.ServerCPU:   "  limited by the host's CPU: the product sustains at least",
		diagnosis.None:        "  the host CPU was saturated, so the latencies are upper bounds",
		diagnosis.DiskLatency: "  the host CPU was saturated, so the latencies are upper bounds",
	} {
		r := &record.Run{
			MeasuredS: 4, Measured: record.Counters{Offered: 480, OK: 480}, Knobs: record.Knobs{Mode: "open"},
			Hosts: []record.HostShare{{Cores: 2, Run: 0.9, Idle: 0.1}}, Diagnosis: &record.Diagnosis{Causes: []record.Cause{{Name: cause}}},
		}
		var out strings.Builder
		if writeLimit(&out, r); !strings.HasPrefix(out.String(), want) {
			t.Errorf("%s: want %q, got %q", cause, want, &out)
		}
	}
}
