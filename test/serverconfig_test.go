package test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/text/secret"
	"raftrig/record"
)

// The record describes the file as it was at the start, also over ssh.
func TestServerConfig(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, true)
	if err := systems(); err != nil {
		t.Fatal(err)
	}
	f.env = append(f.env, "ETCD_SERVER=bin/etcd-server")
	f.cleanAtEnd("etcd.clean")
	sample, err := os.ReadFile("etcd/sample.yml")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.NewReplacer("{ELECTION_MS}", "700", "{HEARTBEAT_MS}", "70", "{NO_FSYNC}", "false").Replace(string(sample)) + "password: "
	f.write("my.yml", "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n")+marked, 0o644)
	const up = "etcd up SERVER_CONFIG=etcd@my.yml DURABLE=written ELECTION_TIMEOUT=3s DATA_DIR=elsewhere"
	matches(t, f.runLine(up), "ignores ELECTION_TIMEOUT\n node 1 leads")
	f.write("my.yml", string(sample), 0o644)
	matches(t, f.runLine(up), "with another SERVER_CONFIG")

	c := f.recorded("etcd client THREADS=1"+shortLoad, "").Cluster
	hash := secret.Digest(fmt.Sprintf("%.8x", sha256.Sum256([]byte(text+"REDACTED"))))
	want := "map[config-hash:" + hash + " election-timeout:700ms pre-vote:true profile:custom]"
	if fmt.Sprint(c.Nodes[0].Settings) != want || c.Durable != record.Synced || c.Nodes[0].Disk == nil ||
		slices.Contains(c.Options, "ELECTION_TIMEOUT=3s") || !slices.Contains(c.Options, "SERVER_CONFIG=my.yml") {
		t.Errorf("%+v, want %s", c, want)
	}
	kept := func() (files []string) {
		_ = filepath.WalkDir(f.top, func(path string, _ os.DirEntry, _ error) error {
			if strings.HasSuffix(path, "/node1.config/my.yml") || strings.HasSuffix(path, "/elsewhere/node1/etcd/member") {
				files = append(files, path)
			}
			return nil
		})
		return files
	}
	before := kept()
	if f.runLine("etcd clean"); len(before) != 2 || kept() != nil {
		t.Errorf("clean left %v of %v", kept(), before)
	}
}

func TestBadDeclarations(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.write("mine/f", "", 0o644)
	const described = "DURABILITIES := synced\nSERVER_CMD = x\n"
	for lines, want := range map[string]string{
		"SERVER_CMD = x {config}":                    "add SERVER_CONFIG",
		"SERVER_CMD = x {config}\nSERVER_CONFIG = g": "mine/g: no such file",
		described + "SERVER_CONFIG = f":              "pass {config}",
		described + "SERVER_ELECTION_TIMEOUT = 1000": "SERVER_ELECTION_TIMEOUT=1000: ",
		described + "PRE_VOTE = maybe":               "PRE_VOTE=maybe: ",
		// An older Makefile has its own use for these names.
		"SERVER_CONFIG = small\nPRE_VOTE = -p\nSERVER_CMD = x $(SERVER_CONFIG) $(PRE_VOTE)": "[x] [small] [-p]",
	} {
		r.write("mine/Makefile", "PRODUCT := mine\n"+lines+"\ninclude ../common.mk\n", 0o644)
		r.dry(want[0] == '[', want, "-C mine start")
	}
	r.write("mine/Makefile", "PRODUCT := mine\nSERVER_CONFIG ?= g\nSERVER_ELECTION_TIMEOUT = 1s\nSERVER_CMD = x {config}\ninclude ../common.mk\n", 0o644)
	r.dry(true, "is unknown with another SERVER_CONFIG", "-C mine start SERVER_CONFIG=f")
}
