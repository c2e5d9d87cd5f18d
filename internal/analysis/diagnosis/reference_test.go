package diagnosis

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/internal/dev/simtest"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// onFleet moves the cluster to the reference's fleet, of which only NODE_RTT gives the round trips.
// The reference publishes no CPU use: Aeron spins six threads, and the others use two cores.
func (f fixture) onFleet(product string) {
	f.Product, f.Knobs.Burst, f.Cluster.Durable, f.Cluster.RTT = product, 10, record.Memory, new(record.RTT)
	f.Hosts = []record.HostShare{{Members: []int{0}, Cores: 8, Run: 0.25, Idle: 0.75}}
	f.without(signals.MinRTT, signals.RTT, signals.Syncs, signals.SyncTime, signals.SyncLongest, signals.SyncShortest, signals.SentBytes, signals.InFlightBytes)
	for i, n := range everyNode {
		f.Cluster.Nodes[i].Zone = fmt.Sprint("zone-", n)
		f.Cluster.RTT.Pairs = append(f.Cluster.RTT.Pairs, record.RTTPair{From: n, To: n%3 + 1, P50US: 390})
		f.Hosts = append(f.Hosts, record.HostShare{Members: []int{n}, Cores: 8})
	}
	f.set(signals.Cores, level(8), everyNode...)
	if product != "aeron" {
		f.uses(2, everyNode...)
		f.signal(signals.MinRTT, 0, 1, level(80e-6))
		return
	}
	f.uses(6, everyNode...)
	f.set(signals.BusyThreads, level(6), everyNode...)
	f.part(signals.BusyThread, "receiver", level(1), everyNode...)
	f.part(signals.BusyThread, "sender", level(1), everyNode...)
}

func (f fixture) uses(cores float64, nodes ...int) {
	for _, n := range nodes {
		f.set(signals.CPUTime, rising(cores), n)
		f.Hosts[n].Run, f.Hosts[n].Idle = cores/8, 1-cores/8
	}
}

// simulate replaces the client's figures by those of a run in virtual time, with a log-normal latency.
func (f fixture) simulate(t *testing.T, rate, capacity int64, inflight int, p50US, p99US float64) {
	var latencies [1000]int64
	for i := range latencies {
		z := math.Sqrt2 * math.Erfinv((2*float64(i)+1)/1000-1)
		latencies[i] = int64(1e3 * p50US * math.Pow(p99US/p50US, max(0, z)/2.326))
	}
	r := simtest.Play(t, loadgen.Config{
		Mode: loadgen.Open, Rate: rate, Burst: 10, MaxInflight: inflight, Lanes: 1, Size: 64, Measure: 2 * time.Second, DrainTimeout: time.Second,
	}, sim.Script{Capacity: capacity, Latency: func(n int, _ int64) int64 { return latencies[n*617%1000] }})
	r.Product, r.Cluster, r.Hosts, r.Observed = f.Product, f.Cluster, f.Hosts, f.Observed
	*f.Run = *r
}

// The reference's knees are below any latency that is a symptom by itself. Its sweeps show them.
func TestReferenceKnees(t *testing.T) {
	type load struct {
		rate, capacity    int64
		p50, p99, leading float64
	}
	run := func(product string, l load) *record.Run {
		return edited(func(f fixture) {
			f.onFleet(product)
			f.uses(l.leading, 1)
			f.simulate(t, l.rate, l.capacity, 2000, l.p50, l.p99)
		})
	}
	lighter := map[string]load{"braft": {p50: 725, p99: 975}, "aeron": {p50: 505, p99: 621}}
	for _, c := range []struct {
		product string
		load
		alone, want string
	}{
		{"braft", load{125e3, 0, 888, 1256, 7}, None, "^cause: none"},
		{"braft", load{160e3, 0, 2340, 7111, 7}, None, "^cause: server-cpu: the CPU is saturated on node 1.*is high"},
		{"braft", load{160e3, 0, 2340, 7111, 4}, None, "^cause: unknown: requests take 2.3.*is high"},
		{"braft", load{200e3, 175e3, 620, 918, 7}, ServerCPU, "^cause: server-cpu: the CPU is saturated on node 1.*p50 11.* ms is high"},
		{"aeron", load{520e3, 0, 977, 1328, 6.5}, None, "^cause: server-cpu: probably one saturated thread on the leader: receiver or sender.*is high"},
	} {
		r := run(c.product, c.load)
		text := fullText(Against(r, lighter[c.product].p50, lighter[c.product].p99))
		if causeNames(Of(r)) != c.alone || !regexp.MustCompile("(?s)"+c.want).MatchString(text) || strings.Contains(text, "blame") {
			t.Errorf("%+v:\n%salone:\n%s", c, text, fullText(Of(r)))
		}
	}
}

// Aeron's median steps up one rate after its knee, at which only its drops and its p99 rise.
func TestPublishedMedians(t *testing.T) {
	for product, knee := range map[string]int64{"braft": 160e3, "openraft": 110e3, "aeron": 520e3} {
		published, err := ladder.ReadCSV("../../../sweep/published/" + product + ".csv")
		if err != nil {
			t.Fatal(err)
		}
		var lighter []float64
		for _, row := range published.Rows {
			r := edited(func(f fixture) { f.onFleet(product); f.serve(row.Achieved, row.P50US/1e6) })
			d := Against(r, results.Quantile(lighter, 0.5), 0)
			if row.Offered >= knee && d.Healthy || row.Offered <= knee/2 && !d.Healthy || row.Offered < knee && !Of(r).Healthy {
				t.Errorf("%s at %d:\n%s", product, row.Offered, fullText(d))
			}
			if row.Offered < knee {
				lighter = append(lighter, row.P50US)
			}
		}
	}
}

// aeronAt misses an SLO above 1 ms.
func aeronAt(latency float64, edit func(fixture)) func(fixture) {
	return func(f fixture) {
		f.onFleet("aeron")
		if f.serve(400e3, latency); latency > ms {
			f.missed("p50<1ms")
		}
		edit(f)
	}
}

// overloadedHost serves a third of its load, on a host that the run fills.
func overloadedHost(edit func(fixture)) func(fixture) {
	return func(f fixture) {
		f.serve(1000, 50*ms)
		f.Measured.Offered, f.Measured.DroppedCap = 30_000, 20_000
		for i := range f.Series {
			f.Series[i].Offered = 3000
		}
		f.Hosts[0].Run, f.Hosts[0].Idle, f.Rig.CPUShare = 1, 0, 1.6
		f.set(signals.CPUTime, rising(2), 1)
		f.set(signals.RunQueueTime, rising(1), 1)
		edit(f)
	}
}

var cpuScenarios = []scenario{
	{"a thread that spins only on the leader", "server-cpu", "leader: archive\n", aeronAt(2*ms, func(f fixture) { f.part(signals.BusyThread, "archive", level(1), 1) })},
	{"a leader in another zone", "none", "", aeronAt(0.95*ms, func(f fixture) {
		f.Cluster.LeaderBefore, f.Cluster.LeaderAfter = 2, 2
		f.set(signals.Leads, level(0), 1)
		f.set(signals.Leads, level(1), 2)
	})},
	{"dropped datagrams", "tcp-window", "node 1 drop 90 datagrams(?s).*rmem_max", aeronAt(2*ms, func(f fixture) { f.set(signals.DroppedDatagrams, rising(90), 1) })},
	{"harmless drops", "none", "", aeronAt(0.5*ms, func(f fixture) { f.set(signals.DroppedDatagrams, rising(90), 1) })},
	{"drops of a minority", "server-cpu", "", aeronAt(2*ms, func(f fixture) { f.set(signals.DroppedDatagrams, rising(90), 3) })},
	{"drops in one second", "server-cpu", "", aeronAt(2*ms, func(f fixture) { f.set(signals.DroppedDatagrams, during(0, 4, 0, 900), 1) })},

	{"the run fills its host", "server-cpu", `: the run itself uses 100% of 4 cores on the host\n`, overloadedHost(func(fixture) {})},
	{"a snapshot during an overload", "server-cpu", "", overloadedHost(func(f fixture) { f.hiccup(3, 0.3); f.set(signals.SnapshotTime, spent(3, 0.3), 1) })},
	{"a client that stalls during an overload", "server-cpu", "", overloadedHost(func(f fixture) { f.Rig.AwayS, f.Rig.AwayLongestS = 0.2, 0.2 })},
	{"drops during an overload", "server-cpu", "evidence: the UDP", overloadedHost(func(f fixture) { f.set(signals.DroppedDatagrams, rising(90), 1) })},
	{"some steal during an overload", "server-cpu", "the run itself.*loses 6%", overloadedHost(func(f fixture) { f.Hosts[0].Run, f.Hosts[0].Stolen = 0.94, 0.06 })},
	{"steal that causes an overload", "server-cpu", "is to blame: CPU steal", overloadedHost(func(f fixture) { f.Hosts[0].Run, f.Hosts[0].Stolen = 0.4, 0.6 })},
	{"servers that are not ours", "server-cpu", "cpu: the servers and other processes", overloadedHost(func(f fixture) { f.Hosts[0].Blind, f.Hosts[0].Others = true, 0.6 })},
}

func TestStoredBlame(t *testing.T) {
	const founded = "the host is to blame: other processes used 79% of its CPU"
	r := edited(overloadedHost(func(fixture) {}))
	r.Diagnosis = &record.Diagnosis{Causes: []record.Cause{{Summary: "the host is to blame: its 4 cores are 100% busy; p99 is 1 s"}, {Summary: founded}}}
	got := Stored(r).Causes
	if got[0].Summary != Of(r).Causes[0].Summary+"; p99 is 1 s" || got[1].Summary != founded || r.Diagnosis.Causes[0].Summary == got[0].Summary {
		t.Errorf("%+v", got)
	}
}

// At a light load, a few short waits for a core can triple p99. Busy servers have no such excuse.
func TestSchedulingNoiseIsNoKnee(t *testing.T) {
	for _, c := range []struct {
		p99, cores float64
		want       string
	}{{1.5 * ms, 0.05, None}, {9 * ms, 0.05, ServerCPU}, {1.5 * ms, 1.5, ServerCPU}} {
		r := edited(func(f fixture) {
			f.Cluster.Durable = record.Memory
			f.trips(20e-6, 20e-6, 20e-6)
			f.serve(510, 0.2*ms)
			f.p99(c.p99)
			for i := range f.Series {
				f.Series[i].MaxUS = 1e6 * c.p99
			}
			f.set(signals.CPUTime, rising(c.cores), 1)
			f.set(signals.StallWait, level(c.p99), 1)
		})
		if d := Against(r, 200, 450); d.Causes[0].Name != c.want {
			t.Errorf("%+v:\n%s", c, fullText(d))
		}
	}
}
