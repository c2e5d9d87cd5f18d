package test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/record"
	"raftrig/rig"
)

// raftrig returns the client's exit status, and stops the cluster after a bad result too.
func TestExitStatus(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	short := []string{"THREADS=4", "WARMUP=0", "MEASURE=1s"}
	r.raftrig(0, "leads, term", "hashiraft", "up", "ELECTION_TIMEOUT=5s")
	repeats, _ := r.command(append(short, "hashiraft.client", "FORMAT=json", "REPEATS=2", "MEASURE=0.2s", "PAUSE=0")...)
	repeats.Stdout = nil
	stdout, _ := repeats.Output() // it fails if no run is VALID
	var records []record.Run
	if err := json.Unmarshal(stdout, &records); err != nil || len(records) != 2 || records[1].Product != "hashiraft" {
		t.Fatalf("FORMAT=json REPEATS=2 must print two records and nothing else: %v\n%.500s\n%s", err, stdout, repeats.Stderr)
	}
	r.raftrig(3, "^verdict: INVALID", append(short, "hashiraft", "client", "FLAGS=-max-little 0")...)
	r.raftrig(4, "^verify: OK\n^node 3 stopped$", append(short, "hashiraft", "client", "verify", "stop", "SLO=p50<1us", "FLAGS="+lenient)...)
	r.raftrig(1, "^node 3 not running$", "hashiraft", "leader", "stop")
}

// A plan builds before its first run only, and describes each configuration once. Its runs
// start from empty data and leave the user's alone.
func TestPlanBuildsOnce(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	realMake, err := exec.LookPath("make")
	if err != nil {
		t.Fatal(err)
	}
	r.write("path/go", "#!/bin/sh\n[ $1 != build ] || echo go >>"+r.path("calls")+"\n", 0o755)
	r.write("path/make", "#!/bin/sh\necho make >>"+r.path("calls")+"\nexec "+realMake+" \"$@\"\n", 0o755)
	r.write("disk/node1/hashiraft/mine", "", 0o644)
	cmd, out := r.command()
	cmd.Path, cmd.Dir = r.path("bin/raftrig"), r.dir
	cmd.Args = []string{"raftrig", "hashiraft", "ab", "B=-max-append 64", "PAIRS=7", "PAUSE=0", "DURABLE=written", "DATA_DIR=disk",
		"ELECTION_TIMEOUT=500ms", "THREADS=2", "WARMUP=0", "MEASURE=0.2s", "LEADER=0", "FLAGS=" + lenient}
	_ = cmd.Run() // its conclusion is not the subject
	records, _ := filepath.Glob(r.path("results/hashiraft/2*.json"))
	calls, _ := os.ReadFile(r.path("calls"))
	if n := bytes.Count(calls, []byte("\n")); len(records) < 14 || n > 20 {
		t.Errorf("%d runs took %d calls of make and go build:\n%s", len(records), n, out)
	}
	for _, file := range records {
		if run, err := record.Read(file); err != nil || run.Cluster.Durable != record.Written || run.AppliedBefore > 10 {
			t.Errorf("%s did not start from empty data on disk (%v)", file, err)
		}
	}
	if left, _ := filepath.Glob(r.path("disk/*/*")); len(left) != 1 || !strings.HasSuffix(left[0], "node1/hashiraft") {
		t.Errorf("the data folder has %v", left)
	}
	if _, err := os.Stat(r.path("disk/node1/hashiraft/mine")); err != nil {
		t.Error(err)
	}
}

// A whole run is one call.
func TestRunFromGo(t *testing.T) {
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	for _, setting := range append(r.env, "MAKEFLAGS=", "MAKELEVEL=") {
		name, value, _ := strings.Cut(setting, "=")
		t.Setenv(name, value)
	}
	seconds := 0
	cfg := rig.Config{Root: r.dir, Product: "hashiraft", Progress: func(record.Progress) { seconds++ },
		Options: map[string]string{"MODE": "open", "RATE": "100", "WARMUP": "0", "MEASURE": "2s", "DURABLE": "written", "ELECTION_TIMEOUT": "1.5s"}}
	run, err := rig.Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if run.Measured.Offered != 200 || run.Cluster.Durable != record.Written || run.Identity()["server.election-timeout"] != "1.5s" || seconds == 0 {
		t.Errorf("%d seconds of progress, %+v, %v", seconds, run.Measured, run.Identity())
	}
	r.nodes("down", "down", "down")
	cfg.Options["RATES"] = "1k"
	if _, err := rig.Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "RATES does not apply") {
		t.Error(err)
	}
}
