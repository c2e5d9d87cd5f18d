package diagnosis

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// scenarios have the causes in order, and a pattern that the text must match.
var scenarios = append([]scenario{
	{"group commit keeps a healthy disk busy", "none", "^cause: none[^\n]*\n$", func(fixture) {}},
	{"a busy host that delays nothing", "none", "", func(f fixture) { f.Hosts[0].Idle = 0.01 }},
	{"threads that poll", "none", "", func(f fixture) { f.set(signals.CPUTime, rising(4), everyNode...) }},
	{"a slow minority", "none", "", func(f fixture) { f.disks(50*ms, 3) }},
	{"a slow minority beside another symptom", "unknown", "", func(f fixture) { f.disks(50*ms, 3); f.serve(1000, 60*ms) }},
	{"a distant minority", "none", "", func(f fixture) { f.trips(ms, 80*ms, 80*ms) }},
	{"a leader that commits without its disk", "none", "", func(f fixture) { f.disks(50*ms, 1) }},
	{"a paused follower", "none", "", func(f fixture) { f.set(signals.Paused, spent(3, 0.6), 3) }},
	{"harmless snapshots", "none", "", func(f fixture) { f.set(signals.Snapshots, rising(1), 1) }},
	{"an isolated candidate", "none", "", func(f fixture) { f.set(signals.Term, rising(1), 3) }},

	{"slow syncs", "disk-latency", "syncs take 18 ms", func(f fixture) { f.disks(18*ms, everyNode...); f.serve(200, 51*ms); f.existing() }},
	{"slow syncs on both followers", "disk-latency", "nodes 2, 3", func(f fixture) { f.disks(18*ms, 2, 3); f.serve(200, 30*ms) }},
	{"a slow disk fills the window", "disk-latency", "", func(f fixture) { f.disks(40*ms, everyNode...); f.serve(3000, 1); f.Observed.WindowWrites = 128 }},
	{"a slow disk gets large batches", "disk-latency", "", func(f fixture) { f.disks(40*ms, everyNode...); f.serve(1000, 90*ms); f.Knobs.Size = 16e3 }},
	{"a full disk", "disk-throughput", "16 MB/s", func(f fixture) {
		f.disks(200*ms, everyNode...)
		f.set(signals.SyncShortest, level(ms), everyNode...)
		f.serve(1000, 1)
		f.Knobs.Size = 16e3
	}},
	{"a stalled sync", "disk-stalls", "600 ms on node 1", func(f fixture) { f.longSync(1, 4, 0.6); f.hiccup(3, 0.6) }},
	{"a pause during a sync", "pauses", "", func(f fixture) { f.longSync(1, 4, 0.6); f.hiccup(3, 0.6); f.set(signals.Paused, spent(3, 0.6), 1) }},
	{"a snapshot stalls the disk", "snapshots", "", func(f fixture) { f.longSync(1, 4, 0.6); f.hiccup(3, 0.6); f.set(signals.Snapshots, spent(3, 1), 1) }},
	{"a stall among constant snapshots", "disk-stalls", "", func(f fixture) { f.longSync(1, 4, 0.6); f.hiccup(3, 0.6); f.set(signals.Snapshots, rising(1), 1) }},
	{"a snapshot that merely coincides", "unknown", "how long the leader's snapshot", func(f fixture) { f.hiccup(3, 0.6); f.set(signals.Snapshots, spent(3, 1), 1) }},
	{"a blocking snapshot", "snapshots", "", func(f fixture) { f.hiccup(3, 0.6); f.set(signals.SnapshotTime, spent(3, 0.6), 1) }},
	{"a stall at another time", "unknown", "", func(f fixture) { f.hiccup(8, 0.6); f.longSync(1, 2, 0.6) }},
	{"a quota looks like pauses", "server-cpu", "quota", func(f fixture) {
		f.serve(1000, 80*ms)
		f.set(signals.Throttled, rising(0.8), 1)
		f.set(signals.ReplyTime, during(3, 6, 0.2, ms), 1)
	}},
	{"no core left", "server-cpu", "", func(f fixture) { f.serve(1000, 1); f.set(signals.CPUTime, rising(3.9), 1) }},
	{"other processes", "server-cpu", "move the host's other", func(f fixture) {
		f.serve(1000, 80*ms)
		f.set(signals.RunQueueTime, rising(0.9), 1)
		f.Hosts[0].Idle, f.Hosts[0].Others = 0, 0.9
	}},
	{"applies wait for a core", "server-cpu", "", func(f fixture) {
		f.serve(15000, 0.1)
		f.set(signals.ApplyTime, rising(0.8), 1)
		f.set(signals.Applies, rising(15000), 1)
		f.set(signals.RunQueueTime, rising(1.2), 1)
		f.Hosts[0].Idle = 0.02
	}},
	{"slow apply", "slow-apply", "", func(f fixture) {
		f.serve(1000, 1)
		f.set(signals.ApplyTime, rising(0.99), 1)
		f.set(signals.Applies, rising(1000), 1)
	}},

	{"distance", "round-trip", "is normal", fixture.far},
	{"distance in an older record", "round-trip", "", func(f fixture) {
		f.far()
		f.Observed, f.Conditions = nil, &record.Conditions{MeasuredRTTUS: []float64{60e3, 60e3, 60e3}}
	}},
	{"distance does not explain this", "unknown round-trip", "is high.*62 ms", func(f fixture) { f.far(); f.serve(1000, 1); f.existing() }},
	{"two causes", "round-trip disk-latency", "", func(f fixture) { f.far(); f.disks(10*ms, everyNode...); f.serve(1000, 80*ms) }},
	{"a remote leader", "placement", "make node 2 the leader", func(f fixture) { f.far(); f.trips(60*ms, 60*ms, ms) }},
	{"a remote client", "placement", "client is 60 ms", func(f fixture) { f.serve(1000, 65*ms); f.signal(signals.MinRTT, 0, 1, level(60*ms)) }},
	{"loss, on a busy host", "tcp-window round-trip", "1 MB/s", func(f fixture) { f.backlogged(); f.Hosts[0].Idle = 0 }},
	{"a full link retransmits too", "bandwidth round-trip", "8 Mbit/s", func(f fixture) { f.backlogged(); f.links(signals.RTT, level(110*ms)) }},
	{"a full link from the client", "bandwidth", "from the client to node 1 is full at 8 Mbit/s", func(f fixture) { f.clientBacklog(2 * ms) }},
	{"a backlog of the client on loopback", "unknown", "", func(f fixture) { f.clientBacklog(0.02 * ms) }},
	{"peers that do not read", "unknown", "", func(f fixture) { f.backlogged(); f.trips(ms, ms, ms); f.links(signals.ReceiveLimited, rising(1)) }},
	{"a declared window", "replication-window round-trip", "raise Appends", func(f fixture) {
		f.far()
		f.serve(2000, 0.5)
		f.Product, f.Observed.WindowWrites, f.Observed.WindowSettings = "mine", 128, "Appends"
	}},
	{"an undeclared window", "unknown round-trip", "124 writes commit per round trip", func(f fixture) { f.far(); f.serve(2000, 0.5); f.closed(1000) }},
	{"few outstanding", "round-trip concurrency", "THREADS to 260", func(f fixture) { f.far(); f.closed(65) }},
	{"few outstanding, or a full window", "round-trip concurrency", "", func(f fixture) { f.far(); f.serve(2000, 128*ms); f.closed(256) }},
	{"one client", "round-trip concurrency", "", func(f fixture) { f.far(); f.serve(15, 65*ms); f.closed(1) }},
	{"a saturated client", "load-generator", "LANES=2", func(f fixture) { f.closed(64); f.Rig.CPUShare, f.Rig.BusiestLaneShare = 1, 1 }},
	{"a punctual client on a full host", "unknown", "", func(f fixture) {
		f.serve(1000, 80*ms)
		f.Hosts = []record.HostShare{{Members: []int{0}, Cores: 2, Run: 0.05, Others: 0.95}}
	}},
	{"a stalled client", "load-generator", "", func(f fixture) { f.hiccup(3, 0.6); f.Rig.AwayS, f.Rig.AwayLongestS = 0.6, 0.6 }},

	{"a replica falls behind", "lagging-replica", `3600 entries behind \(3.6 s\), growing by 360/s`, func(f fixture) { f.set(signals.Applied, rising(640), 3) }},
	{"its window is too small", "replication-window lagging-replica", "of 1000 to node 3", func(f fixture) {
		f.trips(ms, 200*ms, 200*ms)
		f.set(signals.Applied, rising(630), 3)
		f.Observed.WindowWrites = 128
	}},
	{"a member is down", "node-down", "node 3", func(f fixture) { f.set(signals.Up, level(0), 3) }},
	{"a disk slows down", "disk-latency", "grew: latency from 6 ms to 50 ms, sync time from 2 ms to 20 ms\n", func(f fixture) {
		f.set(signals.Syncs, func(at float64) float64 { return 50*at + 450*min(at, 6) }, everyNode...)
		for s := 6; s < 10; s++ {
			f.Series[s].P50US, f.Series[s].MeanUS = 50e3, 50e3
		}
	}},

	{"an election by a pause", "pauses", "node 1 to 2: pauses.*timeout of 5 s.*5000", func(f fixture) { f.elect(); f.hiccup(5, 1.5); f.set(signals.Paused, spent(3.25, 2.5), 1) }},
	{"an election by a sync", "disk-stalls", "node 1 to 2: disk-stalls.*timeout of 4 s", func(f fixture) { f.elect(); f.hiccup(5, 1.5); f.longSync(1, 6, 2) }},
	{"no timeout avoids a crash", "node-down", "node 1 to 2: node-down[^;]*\n", func(f fixture) { f.elect(); f.hiccup(5, 1.5); f.set(signals.Up, during(0, 3, 1, 0), 1) }},
	{"an election by a full link", "bandwidth round-trip", "node 1 to 2: bandwidth", func(f fixture) {
		f.backlogged()
		f.elect()
		f.links(signals.RTT, level(110*ms))
	}},
	{"a partition leaves a backlog too", "unknown", "node 1 to 2: unknown", func(f fixture) {
		f.elect()
		f.hiccup(5, 1.5)
		f.links(signals.UnsentBytes, level(500e3))
		f.links(signals.ResentBytes, rising(500e3))
	}},
	{"an election by a quota", "server-cpu", "node 1 to 2: server-cpu", func(f fixture) { f.elect(); f.hiccup(5, 1.5); f.set(signals.Throttled, rising(0.9), 1) }},
	{"a transfer", "none", "handed over", fixture.elect},
	{"a transfer before an unrelated restart", "unknown node-down", "node 1 to 2: none", func(f fixture) { f.elect(); f.hiccup(9, 1); f.set(signals.StartTime, during(0, 8, 100, 200), 1) }},
	{"an election without a trace", "unknown", "node 1 to 2: unknown", func(f fixture) { f.elect(); f.watch() }},

	{"a busy device", "disk-throughput", "3000 writes/s", func(f fixture) {
		f.serve(1000, 1)
		f.without(signals.Syncs, signals.SyncTime)
		f.set(signals.DeviceBusyTime, rising(1), 1)
		f.set(signals.DeviceWrites, rising(3000), 1)
		f.set(signals.DeviceWriteTime, rising(60), 1)
	}},
	{"reads on followers", "round-trip", "reads on a follower add", func(f fixture) { f.far(); f.read(1, 65*ms); f.read(2, 130*ms) }},
	{"only one node's reads are slow", "server-cpu", "node 3 is at its CPU limit", func(f fixture) { f.read(3, 90*ms); f.set(signals.Throttled, rising(0.8), 3) }},
	{"only reads are slow", "unknown", "reads are slow", func(f fixture) { f.read(1, 90*ms) }},

	{"servers overestimate their round trips", "none", "", func(f fixture) {
		f.trips(13*ms, 13*ms, 13*ms)
		f.clientTrips(ms / 2)
		f.watch()
	}},
	{"a watch loses its leader", "unknown", "no node reports", func(f fixture) {
		f.watch()
		f.Cluster.LeaderAfter = 0
		f.without(signals.HasLeader)
		f.set(signals.Leads, during(0, 6, 1, 0), 1)
	}},
	{"a healthy watch", "none", "not observed: write latency", fixture.watch},
	{"a watch of slow syncs", "disk-latency", "", func(f fixture) { f.disks(18*ms, everyNode...); f.watch() }},
	{"a watch of a pause", "pauses", "", func(f fixture) { f.set(signals.ReplyTime, during(4, 4, 0.5, ms), 1); f.watch() }},
	{"one late reply", "none", "", func(f fixture) { f.set(signals.ReplyTime, during(4, 4, 0.21, ms), 1); f.watch() }},
	{"the watcher or every member stalls", "unknown", "why every member answered late", func(f fixture) { f.set(signals.ReplyTime, during(4, 4, 0.5, ms), everyNode...); f.watch() }},
	{"an idle watch", "unknown", "idle", func(f fixture) { f.idle(); f.watch() }},
	{"no sync latency", "unknown", "not observed: sync latency", func(f fixture) { f.serve(200, 51*ms); f.existing(); f.without(signals.Syncs, signals.SyncTime) }},

	{"slightly slow syncs", "none", "", func(f fixture) { f.disks(5.5*ms, everyNode...); f.serve(1000, 6.5*ms) }},
	{"a slight distance", "none", "", func(f fixture) { f.trips(6*ms, 6*ms, 6*ms); f.serve(1000, 9*ms) }},
	{"a short pause that p99 does not show", "none", "", func(f fixture) { f.hiccup(3, 0.15); f.set(signals.Paused, spent(3, 0.15), 1) }},
	{"a short pause that it shows", "pauses", "", func(f fixture) { f.hiccup(3, 0.2); f.p99(0.1); f.set(signals.Paused, spent(3, 0.2), 1) }},
	{"a quota that nobody notices", "none", "", func(f fixture) { f.set(signals.Throttled, rising(0.1), 1) }},
	{"a quota that reaches only the tail", "server-cpu", "quota", func(f fixture) { f.p99(80 * ms); f.set(signals.Throttled, rising(0.1), 1) }},
	{"stalls whose backlog never drains", "pauses", "took 50% of the time", func(f fixture) {
		f.serve(1000, 2)
		f.set(signals.PauseLongest, during(1, 10, 0.5, 0), 1)
	}},
	{"failures beside a lost follower", "unknown node-down", "4000 of 10000", func(f fixture) { f.set(signals.Up, level(0), 3); f.Measured.OK = 6000 }},
	{"a stall beside a lost follower", "unknown node-down", "up to 2 s", func(f fixture) { f.set(signals.Up, level(0), 3); f.hiccup(3, 2) }},
	{"more failures than a pause explains", "unknown pauses", "2000 of 10000", func(f fixture) {
		f.hiccup(3, 0.3)
		f.set(signals.Paused, spent(3, 0.3), 1)
		f.Measured.OK = 8000
	}},
	{"a missed p99 is not the floor's", "unknown", "p99 is 40 ms", func(f fixture) { f.p99(40 * ms); f.missed("p99<7ms") }},
	{"a closed loop at a saturated thread", "server-cpu", "one saturated thread", func(f fixture) { f.closed(7); f.serve(1000, 7*ms); f.set(signals.BusyThreads, level(1), 1) }},
	{"a stall beside a transfer", "unknown", "up to 1 s", func(f fixture) { f.elect(); f.hiccup(9, 1) }},
	{"a queue that has begun to grow", "server-cpu", "from 8 s to 10 s is high", func(f fixture) {
		f.Series[8].P50US, f.Series[9].P50US = 40e3, 80e3
		f.set(signals.CPUTime, rising(3.9), 1)
	}},
	{"a sync per write on a fast disk", "disk-latency", "^cause: disk-latency: writes are not batched(?s).*group commit", func(f fixture) { f.serve(500, 1) }},
	{"a slow emulated disk", "disk-latency", `\(DISK, SYNC_LATENCY;`, func(f fixture) {
		f.disks(18*ms, everyNode...)
		f.serve(200, 51*ms)
		f.Emulation = &record.Emulation{Syncs: []record.NodeSyncs{{Count: 1, MeanUS: 18e3}}}
	}},
	{"the latency of writes among reads", "round-trip", "latency: for writes, p50", func(f fixture) { f.far(); f.Knobs.Reads = 0.7 }},
	{"slow syncs of unknown reason", "disk-latency", "slow, or at its IOPS limit", func(f fixture) { f.disks(18*ms, everyNode...); f.timed(40 * ms) }},
	{"a disk that was faster once", "disk-throughput", "a limit of 50 syncs/s, or has become slower", func(f fixture) {
		f.disks(20*ms, everyNode...)
		f.set(signals.SyncShortest, level(ms), everyNode...)
		f.serve(1000, 40*ms)
	}},
	{"short stalls between pings", "disk-stalls", "a sync stalled or the process paused", func(f fixture) {
		f.timed(6 * ms)
		f.set(signals.SyncLongest, in(0.128, 1, 4, 7), 1)
		f.set(signals.WriteLongest, in(0.128, 1, 4, 7), 1)
	}},
	{"a closed loop on a host that it fills", "server-cpu", "^cause: server-cpu: limited by the host's CPU, so the product sustains at least 1000 req/s: the run itself uses 99%[^\n]*\n$", func(f fixture) {
		f.closed(6)
		f.set(signals.RunQueueTime, rising(1), 1)
		f.Hosts[0].Idle, f.Hosts[0].Run = 0.01, 0.99
	}},
	{"a closed loop with room", "concurrency", "^cause: concurrency: [^\n]*raise THREADS to 24\n$", func(f fixture) { f.closed(6) }},
	{"writes too fast for a slow disk", "none", "", func(f fixture) { f.serve(1000, 2*ms); f.without(signals.Syncs, signals.SyncTime) }},
	{"an assumed sync justifies nothing", "unknown", "not observed: sync latency .a slow disk", func(f fixture) { f.serve(1000, 15*ms); f.without(signals.Syncs, signals.SyncTime) }},
	{"a server without an index", "unknown", "not observed: replica lag", func(f fixture) { f.set(signals.Applied, level(0), everyNode...) }},
	{"undiscovered replicas", "unknown", "2 of the 5 replicas", func(f fixture) { f.Cluster.Nodes[0].Settings = map[string]string{record.Replicas: "5"} }},
	{"one failed request", "unknown", "1 of 10000 requests", func(f fixture) { f.Measured.OK-- }},
	{"failures beside a transfer", "unknown", "2000 of 10000", func(f fixture) { f.elect(); f.Measured.OK = 8000 }},
	{"failures at a distance", "round-trip unknown", "5 of 10000", func(f fixture) { f.far(); f.Measured.OK -= 5 }},
	{"an aborted run", "unknown", "aborted", func(f fixture) { f.Rig.Fault = "a wrong reply" }},

	{"a watch of timed writes", "none", "", func(f fixture) { f.timed(6 * ms) }},
	{"a watch of slow writes", "unknown", "is high", func(f fixture) { f.timed(60 * ms) }},
	{"a watch of a queue", "unknown", "500 proposals", func(f fixture) { f.watch(); f.set(signals.Pending, level(500), 1) }},
	{"a watch of failing writes", "unknown round-trip", "failed 3000", func(f fixture) { f.far(); f.watch(); f.set(signals.FailedWrites, rising(300), 2) }},
	{"the log grows without writes", "unknown", "refuses writes(?s).*not measured", func(f fixture) { f.timed(6 * ms); f.set(signals.Revision, level(7), everyNode...) }},
	{"catching up is no write", "unknown", "idle", func(f fixture) { f.watch(); f.set(signals.Revision, level(10e3), 1, 2) }},
	{"writes end", "unknown", "write after 3 s", func(f fixture) { f.watch(); f.set(signals.Revision, spent(0, 3), everyNode...) }},
	{"a full database", "writes-refused disk-latency", "(?s)not measured.*storage quota of node 2 exceeded", func(f fixture) {
		f.disks(18*ms, everyNode...)
		f.timed(40 * ms)
		f.set(signals.NoSpace, level(1), everyNode...)
		f.set(signals.QuotaBytes, level(2e9), everyNode...)
		f.set(signals.StateBytes, level(1e9), 1, 3)
		f.set(signals.StateBytes, level(2.1e9), 2)
	}},
	{"an alarm that has ended", "writes-refused", "CORRUPT.*last seen at 4 s", func(f fixture) { f.watch(); f.set(signals.Corrupt, during(3, 4, 1, 0), everyNode...) }},
	{"a member comes back", "node-down", "node 3 did not answer for about 3 s, from 3 s", func(f fixture) { f.watch(); f.set(signals.Up, during(3, 5, 0, 1), 3) }},
	{"a quick restart", "node-down", "node 3 restarted", func(f fixture) { f.watch(); f.set(signals.StartTime, during(0, 4, 100, 1005), 3) }},

	{"a tunnel to a follower", "unknown", "from here: nodes 1, 3\n.*commits.*\n.*ENDPOINTS", func(f fixture) { f.clientTrips(40 * ms); f.reachesOnly(2) }},
	{"a tunnel to an idle leader", "unknown", "has a leader", func(f fixture) { f.idle(); f.reachesOnly(1) }},
	{"a tunnel, and a member down", "node-down", "has a quorum", func(f fixture) { f.reachesOnly(2); f.set(signals.Peers, level(1), 2) }},
	{"one member behind a firewall", "unknown", "from here: node 3", func(f fixture) { f.reachesOnly(1, 2); f.set(signals.Peers, level(2), 1, 2) }},
	{"the tunnel closes", "node-down", "not observed: whether", func(f fixture) { f.idle(); f.reachesOnly(); f.set(signals.Up, during(0, 3, 1, 0), 2) }},
	{"a lost quorum", "node-down", "no quorum", func(f fixture) { f.idle(); f.reachesOnly(2); f.set(signals.HasLeader, during(0, 8, 1, 0), 2) }},
	{"a leader that has yet to step down", "node-down", "no quorum", func(f fixture) { f.idle(); f.reachesOnly(1); f.set(signals.Peers, level(0), 1) }},
	{"a run loses its quorum", "node-down", "no quorum", func(f fixture) {
		f.idle()
		f.without(signals.HasLeader)
		f.set(signals.Up, during(0, 4, 1, 0), 2, 3)
		f.Measured.OK /= 2
	}},

	{"the first probes", "unknown", "not observed: round trips", func(f fixture) { f.trips(13*ms, 13*ms, 13*ms); f.watch(); f.Started = time.Unix(110, 0) }},
	{"first probes that the client confirms", "round-trip", "", func(f fixture) { f.far(); f.clientTrips(30 * ms); f.watch(); f.Started = time.Unix(110, 0) }},
	{"the first probes of a fleet", "unknown", "not observed: round trips", func(f fixture) {
		f.trips(13*ms, 13*ms, 13*ms)
		f.watch()
		f.Started, f.Cluster.Foreign = time.Unix(110, 0), false
	}},
	{"settled probes", "round-trip", "", func(f fixture) { f.trips(13*ms, 13*ms, 13*ms); f.watch() }},
}, slices.Concat(tailScenarios, watchScenarios, cpuScenarios, hangScenarios)...)

type scenario struct {
	name, causes, text string
	edit               func(fixture)
}

func causeNames(d *record.Diagnosis) string {
	var names []string
	for _, c := range d.Causes {
		names = append(names, c.Name)
	}
	return strings.Join(names, " ")
}

func fullText(d *record.Diagnosis) string {
	lines, _ := Fitted(d, func([]string) bool { return true })
	return strings.Join(lines, "\n") + "\n"
}

func TestScenarios(t *testing.T) {
	for _, s := range scenarios {
		f := fixture{edited(s.edit)}
		d := Of(f.Run)
		if causeNames(d) != s.causes || !regexp.MustCompile(s.text).MatchString(fullText(d)) {
			t.Errorf("%s: want %s and %q, got\n%s", s.name, s.causes, s.text, fullText(d))
		}
		if want := int(f.Cluster.TermAfter - f.Cluster.TermBefore); len(d.Elections) != want {
			t.Errorf("%s: %d elections, want %d", s.name, len(d.Elections), want)
		}
		for _, c := range d.Causes {
			if (c.Advice == "") != (c.Name == None) {
				t.Errorf("%s: %s has the advice %q", s.name, c.Name, c.Advice)
			}
		}
		if brief := Lines(d, true); len(brief) > 8 || !strings.HasPrefix(brief[0], "cause: ") {
			t.Errorf("%s: brief form %q", s.name, brief)
		}
		checkBlind(t, s.name, f.Run)
	}
}

// checkBlind removes what a run has requested, and then falsifies it.
func checkBlind(t *testing.T, name string, r *record.Run) {
	t.Helper()
	bare, forged := *r, *r
	bare.Conditions, bare.Cluster.Options, bare.Verdict = nil, nil, record.Verdict{}
	forged.Conditions = &record.Conditions{RTTUS: []float64{90e3}, SyncUS: []float64{70e3}, Loss: 0.1, BitsPerS: 1, ClientAt: 3}
	forged.Cluster.Options, forged.Cluster.Topology = []string{"SYNC_LATENCY=70ms"}, "multi_az"
	if r.Cluster.Topology == "existing" { // which says how it was reached
		forged.Cluster.Topology = r.Cluster.Topology
	}
	if c := r.Conditions; c != nil {
		bare.Conditions, forged.Conditions.MeasuredRTTUS = &record.Conditions{MeasuredRTTUS: c.MeasuredRTTUS}, c.MeasuredRTTUS
	}
	if d := Of(r); !reflect.DeepEqual(d, Of(&bare)) || !reflect.DeepEqual(d, Of(&forged)) {
		t.Errorf("%s: the diagnosis depends on what was requested", name)
	}
}

func TestRulesDoNotSeeTheRecord(t *testing.T) {
	rules, _ := filepath.Glob("*.go")
	sources, _ := filepath.Glob("evidence/*.go")
	for _, file := range slices.Concat(rules, sources) {
		source, err := os.ReadFile(file)
		forbidden := `record\.Run\b`
		if filepath.Base(file) == "record.go" {
			forbidden = `r\.Conditions(\.[^M]|[^. ])|\.(Script|Options|Verdict|Floor)\b|(LinkUse|DiskUse|BandwidthLimited)\b|(?m)^\t\S* *\*?record\.Run$`
		}
		if use := regexp.MustCompile(forbidden).Find(source); err != nil || use != nil && !strings.HasSuffix(file, "_test.go") {
			t.Errorf("%s uses %s (%v)", file, use, err)
		}
	}
}

// A diagnosis that panics, or that JSON cannot hold, would lose the run's record.
func TestDamagedObservations(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	runs := []*record.Run{{}}
	for i := range 400 {
		f := newFixture()
		scenarios[i%len(scenarios)].edit(f)
		f.Cluster.Nodes = f.Cluster.Nodes[:min(3, random.IntN(10))]
		for j := 0; j < 30 && f.Observed != nil; j++ {
			s := &f.Observed.Signals[random.IntN(len(f.Observed.Signals))]
			if n := random.IntN(12); n < len(s.AtS) && i%2 == 0 {
				s.AtS, s.Values = s.AtS[:n], s.Values[:n]
			} else if n < len(s.AtS) {
				s.AtS[n], s.Values[n] = s.AtS[max(0, n-1)], []float64{0, -1, 1e30}[n%3]
			}
		}
		runs = append(runs, f.Run)
	}
	for i, r := range runs {
		d := Of(r)
		if text, err := json.Marshal(d); err != nil || len(d.Causes) == 0 || regexp.MustCompile(`NaN|Inf\b|%!`).Match(text) {
			t.Fatalf("run %d: %v\n%s", i, err, fullText(d))
		}
	}
}
