package test

import (
	"encoding/json"
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/internal/host/wire"
	"raftrig/internal/system/capability"
	"raftrig/record"
)

const (
	startsTemporary = "^raftrig: no hashiraft cluster is running: starting a temporary one"
	stopsTemporary  = "^raftrig: stopped the temporary hashiraft cluster$"
)

// invalidRun is a short run whose exit status is 3 on any host.
func invalidRun(options ...string) []string {
	return append([]string{"hashiraft", "client", "THREADS=2", "WARMUP=0", "MEASURE=0.2s", "FLAGS=-max-little 0"}, options...)
}

// client starts a cluster only where there is none, and touches no other.
func TestTemporaryCluster(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, false)
	const quick = "ELECTION_TIMEOUT=300ms"
	startsNone := func(status int, want string, options ...string) {
		t.Helper()
		before := f.processes(server)
		if out := f.raftrig(status, want, invalidRun(options...)...); strings.Contains(out, "temporary") || f.processes(server) != before {
			t.Errorf("%v started or stopped a cluster:\n%s", options, out)
		}
	}
	startsNone(2, "a rate requires MODE=open", "RATE=5")
	startsNone(2, "ELECTION_TIMEOUT=soon", "ELECTION_TIMEOUT=soon")
	startsNone(1, down, "FOREIGN=1")

	f.raftrig(0, "leads", "hashiraft", "up", "DURABLE=written", quick)
	startsNone(2, "ELECTION_TIMEOUT does not apply to client on a cluster that was already started", quick)
	// Without its files, it is a cluster that was started by hand.
	if err := os.Rename(f.path("run"), f.path("hidden")); err != nil {
		t.Fatal(err)
	}
	startsNone(3, "^record: ")
	if err := errors.Join(os.RemoveAll(f.path("run")), os.Rename(f.path("hidden"), f.path("run"))); err != nil {
		t.Fatal(err)
	}
	f.raftrig(0, "", "hashiraft", "signal", "SIG=KILL")
	startsNone(1, down)
	f.raftrig(0, "", "hashiraft", "stop")
	stored := slices.Collect(maps.Keys(f.verdicts()))

	// Two at once take turns, and the standard output has only the result.
	var both sync.WaitGroup
	for _, durable := range []string{record.Memory, record.Written} {
		both.Go(func() {
			cmd, stderr := f.command()
			cmd.Path, cmd.Dir, cmd.Stdout = f.path("bin/raftrig"), f.dir, nil
			cmd.Args = append([]string{"raftrig"}, invalidRun(quick, "FORMAT=json", "DURABLE="+durable)...)
			stdout, _ := cmd.Output()
			var run record.Run
			if err := json.Unmarshal(stdout, &run); err != nil || cmd.ProcessState.ExitCode() != 3 || run.Cluster.Durable != durable ||
				run.AppliedBefore > 10 || run.Identity()["server.election-timeout"] != "300ms" {
				t.Errorf("%s: %v, %v:\n%.300s\n%s", durable, cmd.ProcessState, err, stdout, stderr)
			}
			matches(t, stderr.String(), `^raftrig: stopped the temporary hashiraft cluster`)
		})
	}
	both.Wait()
	f.raftrig(1, startsTemporary+"\nexited during startup", invalidRun("SERVER_FLAGS=-no")...)
	if f.nodes("down"); f.processes(server) > 0 || f.data() != nil {
		t.Errorf("%d servers and the data %v remain", f.processes(server), f.data())
	}
	f.raftrig(0, "^verify: OK", "hashiraft", "up", "verify", "stop", "DURABLE=written", quick, "RECORD="+stored[0])

	// A server that the client cannot talk to is still somebody's.
	l, err := net.Listen("tcp", strings.TrimSpace(f.raftrig(0, "", "fleet", "hosts"))+":8400")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			conn.Close()
		}
	}()
	startsNone(1, "node 1")
	l.Close()
	startsNone(1, down, "NODE1="+l.Addr().String())
}

func TestTemporaryClusterWithConditions(t *testing.T) {
	t.Parallel()
	capability.Require(t, capability.Network)
	f := newEmptyFleet(t, 3, false)
	for range 2 {
		f.raftrig(3, "^raftrig: starting a temporary hashiraft cluster .* private fleet$\nRTT=2ms\n"+stopsTemporary, invalidRun("RTT=2ms", "ELECTION_TIMEOUT=1s", "LEADER=0")...)
	}
}

// After a lost connection, the next command fetches the record, and another cluster can start.
func TestStrandedRecord(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, true)
	f.try(firstCommand{args: "hashiraft.client,THREADS=2,FRONTEND=common" + endless, ending: disconnected, after: "t=1s",
		want: `the connection was lost .* record is on 127\S+ in raftrig/results/hashiraft: make pull .* has no TTL$`})
	if len(f.verdicts()) > 0 {
		t.Fatal("the record was not stranded")
	}
	f.raftrig(3, `^fleet: fetched results/hashiraft/\S+-closed-2.json of an earlier run$`+"\n"+stopsTemporary, invalidRun("ELECTION_TIMEOUT=300ms", "OUT=results/next")...)
	if left, _ := filepath.Glob(f.path("run/unfetched-*")); len(f.verdicts()) != 2 || left != nil {
		t.Errorf("records %v, receipts %v", f.verdicts(), left)
	}
}

func TestFleetCommandsInProductFolder(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.withFleet(destroys)
	r.make(true, `\[RATE=5\]
		^fleet \[rtt\] \[-save\]
		^destroying$`, "-C", "hashiraft", "client", "node-rtt", "destroy", "YES=1", "MODE=open", "RATE=5")
	r.make(false, "no rule to make target clinet", "-C", "hashiraft", "clinet", "destroy")
	r.write("mine/Makefile", "PRODUCT := mine\ndeploy: own\nown:\n\t@echo own\ninclude ../common.mk\n", 0o644)
	if out := r.make(true, "", "-C", "mine", "deploy"); out != "own\n" {
		t.Errorf("a Makefile's own deploy:\n%s", out)
	}
}

// The node's host ends a pause, although the command that asked for it can no longer reach it.
func TestPauseEndsWithoutSSH(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, true)
	f.raftrig(0, "", "fleet", "start", "-product", "hashiraft", "--", "sleep", "600")
	defer f.raftrig(0, "", "fleet", "stop", "-product", "hashiraft")
	node := f.hashiraftNodes()
	becomes := func(state wire.State) {
		if !eventually(func() bool { got, _ := node.Status(t.Context()); return len(got) == 1 && got[0].State == state }) {
			t.Errorf("the node is not %s", state)
		}
	}
	paused := make(chan error)
	go func() {
		_, err := node.Pause(t.Context(), time.Hour)
		paused <- err
	}()
	becomes(wire.Stopped)
	restore := f.sshd.Outage(t)
	if <-paused == nil {
		t.Error("a pause that was cut short succeeded")
	}
	restore()
	becomes(wire.Running)
}
