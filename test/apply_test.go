package test

import (
	"path/filepath"
	"strings"
	"testing"

	"raftrig/record"
)

// A Makefile around a server with the common front end is enough for APPLY.
func TestApplyOfLibraryWithoutGo(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	const makefile = `PRODUCT := costly
FRONTEND = common
LIBRARY_READS := linearizable
PORT ?= 8700
SERVER_FILES = $(BIN)/hashiraft-server
SERVER_CMD = $(SERVER_FILES) --id {id} --addr {addr} --port $(PORT) --peers {peers} $(NODE_FLAGS)
include ../common.mk
server:
`
	r.write("mine/Makefile", makefile, 0o644)
	r.raftrig(2, `\Araftrig: .*costly.* does not declare APPLY_FRONTENDS: .*\n\z`, "./mine", "up", "APPLY=2ms")

	r.write("mine/Makefile", "APPLY_FRONTENDS := common\n"+makefile, 0o644)
	r.cleanAtEnd("-C", "mine", "clean")
	r.make(true, "^costly +closed\nstate machine: 2.* ms of CPU per write on each node, measured for APPLY=2ms\n^ok +apply ",
		"-C", "mine", "up", "client", "conformance", "APPLY=2ms", "ELECTION_TIMEOUT=1s", "RULES=apply", "THREADS=2", "WARMUP=0", "MEASURE=1s", "FLAGS="+lenient)
	r.raftrig(2, `node 1 runs with APPLY=2ms, not 50us: run .*stop up APPLY=50us`, "./mine", "client", "APPLY=50us")
}

// A plan that lost APPLY on its way to the servers would still report plausible results.
func TestApplyReachesAFleetInEveryPlan(t *testing.T) {
	t.Parallel()
	d := described{newEmptyFleet(t, 3, true), "hashiraft"}
	d.cleanAtEnd("hashiraft.clean")
	const load = " APPLY=200us ELECTION_TIMEOUT=1s WARMUP=0s MEASURE=500ms"
	for _, line := range []string{
		"up sweep stop RATES=100,200 REPEATS=1 PAUSE=0s",
		"tune QUICK=1 TRY=-max-append=1,512 THREADS=4 RUNS=4 PAIRS=7",
	} {
		d.run(0, "", strings.Fields(line+load)...)
	}
	swept, _ := filepath.Glob(d.path("results/hashiraft/*-open-*.json"))
	tuned, _ := filepath.Glob(d.path("results/hashiraft/tune-quick.runs/*-closed-*.json"))
	if len(swept) < 2 || len(tuned) < 2 {
		t.Fatalf("the records are %q and %q", swept, tuned)
	}
	for _, file := range append(swept, tuned...) {
		r, err := record.Read(file)
		if err != nil {
			t.Fatal(err)
		}
		if us := r.Cluster.MeasuredApplyUS(); r.Measured.OK > 0 && us < 200 {
			t.Errorf("%s: a write cost %v us", file, us)
		}
	}
}

func TestApplyIsRefusedBeforeTheStart(t *testing.T) {
	t.Parallel()
	r := newCluster(t, "")
	for want, args := range map[string][]string{
		"etcd: n/a: it has its own state machine: omit APPLY":  {"etcd", "up"},
		"nats: n/a: it has its own state machine: omit APPLY":  {"nats", "client"},
		"aeron: n/a: it has its own state machine: omit APPLY": {"aeron", "faults"},
		"braft: n/a: APPLY requires its common front end":      {"braft", "up", "FRONTEND=native"},
		"APPLY: an existing cluster has its own state machine": {"etcd", "client", "ENDPOINTS=127.0.0.1:1"},
		"APPLY: reproduce is about the published figures":      {"reproduce"},
	} {
		r.raftrig(2, `\Araftrig: `+want+`.*\n\z`, append(args, "APPLY=50us")...)
	}
}
