package braft

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/testkit/short"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// realServer is the path of the server that the tests take, or of another program from
// its build. It takes brpc and braft to build.
func realServer(t *testing.T, program string) string {
	t.Helper()
	short.Skip(t, "a real server")
	server := os.Getenv("BRAFT_SERVER")
	if server == "" {
		clustertest.Build(t, "braft")
		if program != "" {
			clustertest.BuildTarget(t, "braft", "check")
		}
		server = clustertest.Bin(t, "braft-server")
	}
	if !filepath.IsAbs(server) {
		server = filepath.Join("..", server) // from the root, as make has it
	}
	server, err := filepath.Abs(server)
	if err != nil {
		t.Fatal(err)
	}
	if program != "" {
		server = filepath.Join(filepath.Dir(server), program)
	}
	if _, err := os.Stat(server); err != nil {
		t.Fatalf("BRAFT_SERVER: %v", err)
	}
	return server
}

func realGroup(server string) clustertest.Product {
	return clustertest.Product{
		Client:         Product,
		Argv:           []string{server, "-id", "{id}", "-addr", "{addr}", "-port", "8300", "-peers", "{peers:8300}", "-memory", "{dir}/memory", "-lease"},
		QuickElections: []string{"-election-timeout", "1s"},
		Campaigns:      true,
		Cannot:         map[string]string{"FollowerComesBackToIdleCluster": "a leader sends a follower that lost its log nothing before the next request"},
		Knob:           []string{"-append_entries_cache=0", "-raft_apply_batch=64", "-raft_leader_batch=512"},
		Settings: map[string]string{"append_entries_cache": "false", "apply_batch": "64", "raft_leader_batch": "512",
			"pipeline": "4", "health_check_interval": "1", "lease": "true", "election-timeout": "2s"},
	}
}

func TestProduct(t *testing.T) { clustertest.Run(t, realGroup(realServer(t, ""))) }

// load the group for a moment. The record is nil where the run failed.
func load(t *testing.T, c *clustertest.Cluster, args ...string) (r *record.Run, path, stderr string) {
	t.Helper()
	out := t.TempDir()
	_, _, stderr = c.Client("", append(args, "-out", out, "-pace", "park", "-threads", "20", "-warmup", "0", "-measure", "1s", "-leader", "0")...)
	records, err := filepath.Glob(filepath.Join(out, "*.json"))
	if err != nil || len(records) != 1 {
		t.Fatalf("records %v, %v: %s", records, err, stderr)
	}
	if r, err = record.Read(records[0]); err != nil {
		t.Fatal(err)
	}
	return r, records[0], stderr
}

// A follower that has come back with nothing has the writes of the run before from a
// snapshot.
func TestRealSnapshotHasWrites(t *testing.T) {
	c := clustertest.Start(t, realGroup(realServer(t, "")), "-snapshot_interval", "1")
	_, before, _ := load(t, c)
	follower := c.Leader()%clustertest.Nodes + 1
	c.Kill(follower)
	c.StartNode(follower)
	c.Reaches(follower, 0) // a run refuses a node that does not listen yet
	load(t, c)             // the leader notices
	status, stdout, stderr := c.Client("verify", "-record", before)
	if status != 0 || !strings.Contains(stdout, "3 of 3 nodes have each of ") {
		t.Errorf("verify: %s%s", stdout, stderr)
	}
}

// Without leases nobody is given another kind of read.
func TestRealReadsWithoutLease(t *testing.T) {
	c := clustertest.Start(t, realGroup(realServer(t, "")), "-lease=false")
	if r, _, stderr := load(t, c, "-reads", "0.5", "-consistency", "lease"); !strings.Contains(stderr, "start all nodes with LEASE=1") || r.Kinds["reads"].OK > 0 {
		t.Errorf("%+v: %s", r.Kinds, stderr)
	}
}

// What is wrong on all nodes alike, so that neither counts nor digests tell.
func TestRealFaultsAreFound(t *testing.T) {
	for fault, want := range map[string]string{
		"loses":   `node 1 lacks \d+ of \d+ acknowledged writes`,
		"ignores": `not linearizable: `,
		"doubles": `node 1 has applied \d+ writes twice`,
	} {
		t.Run(fault, func(t *testing.T) {
			c := clustertest.Start(t, realGroup(realServer(t, "braft-build/faulty-server")), "-fault", fault)
			r, path, _ := load(t, c, "-reads", "0.5", "-keys", "100")
			if r.Proof.State != record.Violated || !regexp.MustCompile(want).MatchString(r.Proof.Text) {
				t.Errorf("want %q: %+v", want, r.Proof)
			}
			if status, _, stderr := c.Client("verify", "-record", path); status != 1 || !regexp.MustCompile(want).MatchString(stderr) {
				t.Errorf("exit status %d, want %q: %s", status, want, stderr)
			}
		})
	}
}
