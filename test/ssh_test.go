package test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/fleet"
	"raftrig/internal/fleet/control"
	"raftrig/internal/fleet/fleettest"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/results/signals"
	"raftrig/internal/testkit/noise"
	"raftrig/record"
)

// hashiraftNodes returns the target of requests to them. env has further environment variables.
func (r *root) hashiraftNodes(env ...string) control.Target {
	return control.Target{Root: r.dir, Product: "hashiraft", Env: proc.Environment{Vars: slices.Concat(os.Environ(), r.env, env), Dir: r.dir}}
}

// disconnect closes the shared ssh connections. The rounds of a search keep theirs in a TMPDIR of their own.
func (r *root) disconnect() {
	for _, env := range []proc.Environment{r.hashiraftNodes().Env, r.hashiraftNodes("TMPDIR=/dev/shm").Env} {
		inv, err := inventory.LoadWith(r.path(".env"), env.Getenv)
		var hosts *fleet.Fleet
		if err == nil {
			hosts, err = fleet.OpenIn(env, inv, r.dir, "run")
		}
		if err == nil {
			err = hosts.Disconnect(context.Background())
		}
		if err != nil {
			r.t.Errorf("disconnect: %v", err)
		}
	}
}

// The whole way of a product over ssh, on hosts that have nothing in common: on
// three of the five that there are, with two clients.
func TestOverSSH(t *testing.T) {
	t.Parallel()
	hosts := append([]string{"127.0.31.15", "127.0.31.16", "127.0.31.17"}, fleettest.Hosts...)
	slices.Sort(hosts)
	ports, err := fleet.FreePorts(1, hosts...)
	if err != nil {
		t.Fatal(err)
	}
	s := fleettest.StartSSHD(t, ports[0], hosts...)
	s.RemoteDir = "raftrig"
	inventory := strings.Replace(s.Env(), "NODE6", "CLIENT2", 1)
	r := newCluster(t, inventory)
	r.env = append(r.env, "DURABLE=synced")
	t.Cleanup(r.disconnect)
	// On empty hosts, status brings what it needs and reports that the nodes are down.
	r.make(false, `^3 +127.0.31.13 +down
		^1 +127.0.31.11:8400 `, "hashiraft.status", "CLUSTER=3")
	r.make(true, `^node 1 gets bin/hashiraft-server$
		^node 2 gets bin/hashiraft-server$
		^node 3 gets bin/hashiraft-server$
		^node \d leads, term \d+$`, "hashiraft.up", "CLUSTER=3")
	r.make(true, `^3 +127.0.31.13 +running
		^3 +127.0.31.13:8400 +(leader|follower)`, "hashiraft.status")
	r.load("HDR_OUT=results/hdr", "NAME=over ssh")
	for _, pattern := range []string{"results/hashiraft/*-closed-4.json", "results/hashiraft/*-closed-4.bench", "results/hdr.hgrm"} {
		if got, _ := filepath.Glob(r.path(pattern)); len(got) != 1 {
			t.Errorf("%s did not come back", pattern)
		}
	}
	records, _ := filepath.Glob(r.path("results/hashiraft/*-closed-4.json"))
	if run, err := record.Read(records[0]); err != nil || len(run.Cluster.Nodes) != 3 || run.Name != "over ssh" {
		t.Errorf("%v, nodes %+v", err, run)
	} else {
		for _, n := range run.Cluster.Nodes {
			if n.Host == nil || n.Host.Kernel == "" || n.Settings["max-append"] != "512" || len(n.Build["program"]) != 16 || n.Disk == nil {
				t.Errorf("the record does not tell of node %d: %+v", n.ID, n)
			}
		}
		if c := run.Clients; len(c) != 2 || c[1].Err != "" || c[1].Host == nil || c[1].Measured.OK == 0 {
			t.Errorf("the record does not tell of two clients: %+v", c)
		}
		// node-rtt has not run, so the floor comes from the nodes' connections.
		if cost, c := run.PerWrite(), run.Cluster; cost.Packets == 0 || cost.Bytes == 0 || run.Floor() == 0 && c.LeaderBefore == c.LeaderAfter {
			t.Errorf("the record has the floor %v, and per write %+v", run.Floor(), cost)
		}
		// A reading that arrives late is dropped, and the window has time for only three.
		lacks := t.Errorf
		if slices.ContainsFunc(run.Verdict.Reasons, byBusyHost) && len(run.Observed.Missing) > 0 {
			lacks = func(format string, args ...any) { noise.Errorf(t, format, args...) }
		}
		for _, name := range []string{signals.CPUTime, signals.SentBytes, signals.Applied, signals.Paused} {
			if !slices.ContainsFunc(run.Observed.Signals, func(s record.Signal) bool { return s.Name == name && s.Node == 3 && len(s.Values) > 1 }) {
				lacks("the record lacks %s of node 3; missing: %q", name, run.Observed.Missing)
			}
		}
		// All of these hosts are this one.
		if h := run.Hosts; len(h) != 1 || len(h[0].Members) != 5 || h[0].Cores == 0 || h[0].Blind || h[0].Run == 0 {
			t.Errorf("the record does not tell where the hosts' CPU time went: %+v", h)
		}
	}
	r.make(false, "^hashiraft-client: flag provided but not defined: -no", "hashiraft.client", "FLAGS=-no")
	r.write(".env", inventory+"CLIENT3=127.0.31.99\n", 0o644)
	r.make(false, "^fleet: client 3: ssh: connect to host 127.0.31.99", "hashiraft.client")
	r.write(".env", inventory, 0o644)
	// The remote client's progress reaches a terminal, and Ctrl-C reaches the client.
	screen := r.onScreen(80, "bin/raftrig hashiraft client THREADS=2 WARMUP=0 MEASURE=100s FLAGS='-min-sync 0'", "s  p99 ", "\x03")
	r.shows(screen.Erased, `^measure .* req/s  p50 `)
	r.shows(screen.Text, `^cause: `, `^full summary: `, `^record:  results/`)
	r.make(true, "^verify: OK: ", "hashiraft.verify")
	r.measure(`results/hashiraft/ladder.csv`, "hashiraft.sweep", "RATES=200", "REPEATS=1", "NAME=ladder", "WARMUP=0.2s", "MEASURE=1s", "PAUSE=0s", "FLAGS=-min-sync 0")
	if got, _ := filepath.Glob(s.Home(hosts[len(hosts)-1]) + "/raftrig/results/hashiraft/*-open-200.json"); len(got) != 1 {
		t.Errorf("the client's host has the records %v of a sweep", got)
	}
	r.make(true, "", "hashiraft.signal", "SIG=KILL", "NODES=3")
	r.make(false, `^3 +127.0.31.13 +dead
		^fleet: 2 of 3 nodes running$`, "hashiraft.status")
	r.make(true, `^node 1 runs already
		^node 3 started
		^node \d leads`, "hashiraft.start")
	r.make(true, "^node 2 leads", "hashiraft.transfer-leader", "TO=2")
	r.make(true, "^node3 \\| ", "hashiraft.logs", "N=1")
	r.make(true, `^node 3 stopped$
		^node 3 started
		^node \d leads`, "-j4", "hashiraft.restart")
	r.make(false, "^hashiraft-client: the newest record, .*-open-200.json, is from before the nodes were started", "hashiraft.verify")
	r.make(true, "^node 3 stopped$", "hashiraft.stop")
	r.make(true, "^node 3 not running$", "hashiraft.clean")
	for i, host := range hosts {
		if left, _ := filepath.Glob(s.Home(host) + "/raftrig/run/hashiraft/*"); len(left) > 0 {
			t.Errorf("%s has %v", host, left)
		}
		if _, err := os.Stat(s.Home(host) + "/raftrig/bin/hashiraft-server"); (err == nil) != (i < 3) {
			t.Errorf("the server on %s: %v", host, err)
		}
	}
	r.env = append(r.env, "CLUSTER=3") // also for the clean-up: the other hosts have nothing
	// The fourth host is the spare.
	r.measure(`, redundant after [\d.]+ s$`, "hashiraft.faults", "REPEATS=1", "RATE=100", "WARMUP=0s", "MEASURE=1s", "ELECTION_TIMEOUT=1s",
		"DURABLE=written", "PRELOAD=1", "KEYS=100", "FAULTS=300ms replace follower")
	// Pauses can make hashiraft diverge: see TestHeartbeatMakesReplicasDiverge.
	r.cleanAtEnd("etcdraft.clean")
	r.raftrig(0, `: PASSED$`+"\n"+`^  faults +\d+ took effect: pause \d+$`, "etcdraft", "faults", "FAULTS=random", "ROUNDS=1", "SEED=2",
		"ELECTION_TIMEOUT=500ms", "ONLY=pause", "RATE=100", "FAIL_ON=safety", "SNAPSHOT_EVERY=100000")
}
