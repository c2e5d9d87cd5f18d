package test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"raftrig/internal/catalog"
	"raftrig/record"
)

// Each product's oldest release builds, survives a fault, and is what the results name.
func TestOldestVersions(t *testing.T) {
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range catalog.Taking("SERVER_VERSION") {
		t.Run(name, func(t *testing.T) {
			oldest := catalog.Find(name).Versions.Oldest()
			inventory, _ := onThisHost(3)
			r := newRoot(t, inventory)
			if err := programs(); err != nil {
				t.Fatal(err)
			}
			r.link("bin")
			if err := os.Remove(r.path("common.mk")); err != nil { // raftrig would take the root for the checkout to build in
				t.Fatal(err)
			}
			r.env = []string{"RAFTRIG_ROOT=" + r.dir, "TMPDIR=" + r.dir} // with the real go
			product := []string{"-s", "-C", filepath.Join(here, name), "SERVER_VERSION=" + oldest}
			if why := r.make(true, "", append(product, "missing")...); why != "" {
				t.Skip(why)
			}
			r.cleanAtEnd(append(product, "clean")...)
			named := regexp.QuoteMeta(oldest) + `\b`
			fault := "kill"
			if name == "nats" { // that release can lose its stream by a kill: see docs/versions.md
				fault = "pause"
			}
			r.measure("^server: .*"+named, append(product, "faults", "DURABLE=synced", "FLAGS=-min-sync 0", "REPEATS=1", "LEADER=0", "RATE=100", "WARMUP=1s", "MEASURE=1s", "FAULTS=+1s "+fault+" follower for 1s")...)
			for path := range r.verdicts() {
				run, err := record.Read(path)
				if err != nil {
					t.Fatal(err)
				}
				if c := run.Cluster; !regexp.MustCompile(named).MatchString(c.Versions[name]) || !slices.Contains(c.Options, "SERVER_VERSION="+oldest) {
					t.Errorf("the record has %v and %v", c.Versions, c.Options)
				}
				if run.Measured.OK == 0 || run.Proof.Writes.Result != record.Passed {
					t.Errorf("%d writes, safety check %s: %s", run.Measured.OK, run.Proof.State, run.Proof.Text)
				}
			}
		})
	}
}

func TestEtcdFlagsFollowTheBinary(t *testing.T) {
	t.Parallel()
	r := newRoot(t, "")
	varying := regexp.MustCompile(`--\S*(learners|no-fsync|pre-vote|catchup-entries)|always syncs`)
	for version, want := range map[string]string{
		"3.4.9":       "--pre-vote always syncs",
		"3.4.10":      "--unsafe-no-fsync --pre-vote",
		"3.5.13-acme": "--unsafe-no-fsync",
		"3.5.14":      "--unsafe-no-fsync --experimental-snapshot-catchup-entries",
		"3.6.0":       "--max-learners --unsafe-no-fsync --snapshot-catchup-entries",
	} {
		r.write(version, "#!/bin/sh\necho etcd Version: "+version+"\n", 0o755)
		out := r.make(true, "", "-C", "etcd", "rig-describe", "ETCD_SERVER="+version, "DURABLE=written", "SNAPSHOT_EVERY=10")
		if got := strings.Join(varying.FindAllString(strings.ReplaceAll(out, "\x00", " "), -1), " "); got != want {
			t.Errorf("%s: %s, want %s", version, got, want)
		}
	}
}

// The go here writes its go.mod as the program, and fails if two builds share a folder.
func TestVersionsAreBuiltApart(t *testing.T) {
	t.Parallel()
	r := newRoot(t, "")
	r.link()
	r.write("path/go", `#!/bin/sh -e
		case $1 in
		build) mkdir busy; sleep 0.1; sed s/2.10.9/2.10.99/ go.mod >server; rmdir busy;;
		version) sed 's/$/ h1/' "$3";;
		esac`, 0o755)
	build := []string{"-C", "nats", "-o", "rig-supported", "server"}
	var all sync.WaitGroup
	for _, option := range []string{"SERVER_VERSION=2.10.1", "SERVER_VERSION=v2.10.1", "NATS_VERSION=v2.10.1", "SERVER_VERSION=etcd@3.5.2,nats@2.10.2", "SERVER_VERSION=etcd@3.5.2"} {
		all.Go(func() {
			if cmd, out := r.command(append(build, option)...); cmd.Run() != nil {
				t.Errorf("%s: %s", option, out)
			}
		})
	}
	all.Wait()
	for suffix, version := range map[string]string{"-2.10.1": "2.10.1", "-2.10.2": "2.10.2", "": catalog.Find("nats").DefaultVersion} {
		if text, err := os.ReadFile(r.path("bin/nats-server" + suffix)); !strings.HasSuffix(string(text), " v"+version+"\n") {
			t.Errorf("nats-server%s: %q, %v", suffix, text, err)
		}
	}
	r.make(false, "^Go linked another version", append(build, "SERVER_VERSION=2.10.9")...)
	if _, err := os.Stat(r.path("bin/nats-server-2.10.9")); err == nil {
		t.Error("another version was installed as 2.10.9")
	}
}
