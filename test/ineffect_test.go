package test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftrig/record"
)

// recorded runs a command line that makes one run, whose output must match each line of want.
func (r *root) recorded(line, want string) *record.Run {
	r.t.Helper()
	out := r.runLine(line)
	matches(r.t, out, want)
	files := r.finishedRecords()
	if len(files) != 1 {
		r.t.Fatalf("records %v after\n%s", files, out)
	}
	run, err := record.Read(files[0])
	if err != nil {
		r.t.Fatal(err)
	}
	return run
}

func TestOwnConfiguration(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"flag", "environment"} {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			r, nodes := newSystems(t, 1)
			r.write("etcd.yml", fmt.Sprintf("data-dir: %s\nelection-timeout: 700\nlisten-peer-urls: http://%s:2380\n"+
				"listen-client-urls: http://%[2]s:2379\nadvertise-client-urls: http://%[2]s:2379\n"+
				"name: n1\ninitial-advertise-peer-urls: http://%[2]s:2380\ninitial-cluster: n1=http://%[2]s:2380\n", r.path("data"), nodes[0]), 0o644)
			line := "etcd faults REPEATS=1 RATE=50 ELECTION_TIMEOUT=3s" + shortLoad + "|FAULTS=0.2s pause leader for 100ms"
			if source == "flag" {
				line += "|SERVER_FLAGS=--config-file " + r.path("etcd.yml")
			} else {
				r.env = append(r.env, "ETCD_CONFIG_FILE="+r.path("etcd.yml"))
			}
			run := r.recorded(line, "ignores ELECTION_TIMEOUT\n which clean does not know")
			c := run.Cluster
			if c.Durable+c.Log != "" || len(c.Nodes[0].Settings) != 2 || run.Profile() != record.Custom || slices.Contains(c.Options, "ELECTION_TIMEOUT=3s") || run.Proof.KeepsLeader.Result != record.NotChecked {
				t.Errorf("%+v\n%+v", c, run.Proof)
			}
		})
	}
	t.Run("nats", func(t *testing.T) {
		t.Parallel()
		r, _ := newSystems(t, 3)
		r.write("my.conf", "jetstream { sync_interval: always }\n", 0o644)
		run := r.recorded("nats client PROFILE=stock THREADS=2 LEADER=0"+shortLoad+"|SERVER_FLAGS=-c "+r.path("my.conf"), "ignores PROFILE")
		if c := run.Cluster; c.Durable != record.Memory || run.Profile() != record.Custom || slices.Contains(c.Options, "PROFILE=stock") { // its files are on a tmpfs
			t.Errorf("%+v", c)
		}
	})
}

func TestServerFlagsReachTheirProduct(t *testing.T) {
	t.Parallel()
	const flags = "SERVER_FLAGS=etcd@--a 1 nats@-D mine@-x"
	for _, inFile := range []bool{true, false} {
		r := newDryRoot(t, "")
		if inFile {
			r.write(".env", flags+"\n", 0o644)
		} else {
			r.env = append(r.env, flags)
		}
		matches(t, r.dry(true, "[100000] [--a] [1] [--]", "-C etcd start"), `"SERVER_FLAGS=--a 1"`)
		r.dry(true, "6222}] [-D]", "-C nats start")
		r.write("mine/Makefile", "PRODUCT := mine\nSERVER_CMD = x\ninclude ../common.mk\n", 0o644)
		if out := r.dry(true, "mine ignores SERVER_FLAGS", "-C mine start"); strings.Contains(out, "SERVER_FLAGS=") {
			t.Errorf("recorded:\n%s", out)
		}
	}
}
