package test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/system/capability"
	"raftrig/record"
)

func TestGeographyIsRefusedEarly(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for line, want := range map[string]string{
		"hashiraft up READ_FROM=all client":                "hashiraft: n/a: its followers serve no linearizable reads: .* CONSISTENCY=local",
		"nats up NON_VOTERS=1":                             "nats: n/a: it has no non-voting members",
		"hashiraft up client NON_VOTERS=1 RTT=1ms,2ms,3ms": "RTT=1ms,2ms,3ms: expected one value, or 6",
		"hashiraft up client NON_VOTERS=1 CLIENT_AT=5":     "CLIENT_AT=5: expected leader, or a node from 1 to 4",
	} {
		if out := r.raftrig(2, "^raftrig: "+want, strings.Fields(line)...); strings.Contains(out, "fleet [start]") {
			t.Errorf("%s: nodes were started: %s", line, out)
		}
	}
}

// A non-voter at the client's site serves the reads, and does not count for the floor.
func TestNonVoterServesReads(t *testing.T) {
	capability.Require(t, capability.Network)
	t.Parallel()
	r := newCluster(t, "")
	cmd, out := r.command(strings.Fields(`-C hashiraft up client stop NON_VOTERS=1 RTT=20ms,20ms,10ms,20ms,20ms,20ms CLIENT_AT=4
		READS=0.5 READ_FROM=nearest CONSISTENCY=local MODE=open RATE=200 WARMUP=0s MEASURE=1s ELECTION_TIMEOUT=1s`)...)
	_ = cmd.Run() // the run is INVALID on a busy host
	r.printed(out.String(), `^node 4 started as a non-voter$
		^4 nodes on .* \(1 non-voting\)
		^    node 4 \(non-voter, round trip .*\) served \d\d+ reads
		^node 4 stopped$`, cmd.Args)
	files, _ := filepath.Glob(r.path("results/hashiraft/2*.json"))
	if len(files) != 1 {
		t.Fatalf("records %q:\n%s", files, out)
	}
	run, err := record.Read(files[0])
	if err != nil {
		t.Fatal(err)
	}
	c := run.Cluster
	if !slices.Equal(c.NonVoters(), []int{4}) || c.Unscripted != nil || !run.Readers[3].Chosen || len(run.Conditions.MeasuredRTTUS) != 6 || run.Proof.State == record.Violated {
		t.Errorf("%+v, %+v:\n%s", c, run.Readers, out)
	}
	if floor := run.Floor().Milliseconds(); c.LeaderBefore == 1 && c.LeaderAfter == 1 && floor != 30 {
		t.Errorf("floor %d ms:\n%s", floor, out)
	}
}

// Non-voters hold until stop, with or without data, and a script leaves them as they are.
func TestNonVotersHold(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(5)
	r := newCluster(t, inventory+"CLUSTER=3\nELECTION_TIMEOUT=500ms\n")
	r.make(true, "^node 4 started as a non-voter$", "hashiraft.up", "NON_VOTERS=1", "SPARES=1")
	r.make(false, "node 4 is a non-voter and cannot lead", "hashiraft.client", "LEADER=4")
	r.make(true, "^node 4 started as a non-voter$", "hashiraft.restart", "DURABLE=written")
	r.make(true, `^node 4 started \(pid`, "hashiraft.restart", "DURABLE=written")
	cmd, out := r.command("hashiraft.client", "MODE=open", "RATE=200", "WARMUP=0s", "MEASURE=1s", "LEADER=0", "FAULTS=300ms replace follower")
	_ = cmd.Run() // as above
	if r.printed(out.String(), "node 5 became a voter\n^record: ", cmd.Args); strings.Contains(out.String(), "without a script step") {
		t.Error(out)
	}
	r.make(true, `^4 .* learner `, "hashiraft.status")
}
