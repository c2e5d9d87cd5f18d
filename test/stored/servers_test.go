package stored

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/keep"
	"raftrig/internal/text/secret"
	"raftrig/record"
)

var buildSystems = sync.OnceValue(func() error { return build("etcd.server", "nats.server") })

// withServers returns a checkout with the released descriptions and configuration files in servers/.
// It has a bin/ of its own, because a description links its program there.
func withServers(t *testing.T, product string) *checkout {
	c := newCheckout(t)
	c.copy("servers", "1ecc5123/servers")
	c.run("sh", "-c", "rm bin && mkdir bin")
	for program := range strings.FieldsSeq("raftrig fleet http-client etcd-client etcd-server nats-client nats-server") {
		c.run("ln", "-s", bin(program), "bin")
	}
	c.run("ln", "-s", bin("raftrig"), "path")
	t.Cleanup(func() { c.run(bin("raftrig"), product, "clean") })
	t.Cleanup(keep.Files(t))
	return c
}

// A description gives each node the arguments and the configuration file that the release gave it,
// and the client accepts its requests. The nodes are a script that logs what it gets.
func TestDescriptions(t *testing.T) {
	t.Parallel()
	for _, file := range fixtures(t, "1ecc5123/servers/*/logs.txt") {
		name := filepath.Base(filepath.Dir(file))
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder := "./servers/" + name
			c := withServers(t, folder)
			subnet, _, _ := strings.Cut(strings.TrimPrefix(c.env, "CLIENT="), "10\n")
			want := strings.NewReplacer("$ROOT", c.dir, "127.0.36.", subnet).Replace(string(contents(file)))
			c.run(bin("raftrig"), folder, "start", "SERVER_PROGRAM="+c.path("servers/print-arguments"))
			var got string
			for deadline := time.Now().Add(time.Minute); strings.Count(got, "end of arguments") < 3 && time.Now().Before(deadline); {
				got = c.run(bin("raftrig"), folder, "logs")
			}
			if got != want {
				t.Errorf("the nodes got\n%s\nand from the release\n%s", got, want)
			}
			// The client connects only after it has parsed the whole description.
			said, _ := c.command(bin("raftrig"), folder, "status").CombinedOutput()
			contains(t, string(said), "connection refused")
		})
	}
}

// Real servers start from a released description or SERVER_CONFIG, and a new run has the identity of
// the release's run, so that the two can share a plan or a table. dqlite and NATS start in the run/
// folder that the release left.
func TestConfiguredServers(t *testing.T) {
	t.Parallel()
	const reads = " KEYS=10 READS=0.3"
	for name, s := range map[string]struct{ product, options string }{
		"dqlite":      {"./servers/dqlite", reads},
		"etcdhttp":    {"./servers/etcdhttp", "CLUSTER=1" + reads},
		"etcd":        {"etcd", "CLUSTER=1 ETCD_SERVER=bin/etcd-server SERVER_CONFIG=servers/etcd.yml DURABLE=written ELECTION_TIMEOUT=500ms" + reads},
		"etcd-edited": {"etcd", "CLUSTER=1 ETCD_SERVER=bin/etcd-server SERVER_CONFIG=etcd@servers/etcd-edited.yml DURABLE=synced" + reads},
		"nats":        {"nats", "NATS_SERVER=bin/nats-server SERVER_CONFIG=servers/nats.conf DURABLE=synced"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := withServers(t, s.product)
			if name == "dqlite" {
				capability.Require(t, capability.Debian("dqlite-demo", "go-dqlite"))
			} else if err := buildSystems(); err != nil {
				t.Fatal(err)
			}
			c.unpack("1ecc5123/data/" + name + ".tar.gz")
			c.relocate("run/*/cluster", "run/*/*setup")
			c.adoptPlans()
			stored := matching(t, c.dir, "results/*/*.json")[0]
			was := must(record.Read(stored))
			keepsValues(t, name, keyed(contents(stored)), was)
			c.write(".config/raftrig/plan-key", string(secret.UserKey())) // the same user makes the new runs

			up := []string{bin("raftrig"), s.product, "up"}
			args, wants := []string{"sweep", "RATES=20", "REPEATS=1", "PAUSE=0s"}, []string{"1 runs, 1 done"}
			if _, err := os.Stat(c.path("run")); err == nil {
				args, wants = append([]string{"verify", "RECORD=" + stored}, args...), append(wants, "verify: OK")
			}
			options := strings.Fields(s.options + " WARMUP=0s MEASURE=1s IDLE=kernel")
			// Another compiler makes another program. The plan is then read, and refused for that reason.
			resumed, err := c.command(slices.Concat([]string{"env", replay}, up, args, options)...).CombinedOutput()
			if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() != 3) {
				wants = append(wants, "changed between runs (program is ")
			}
			contains(t, string(resumed), wants...)
			said := c.measure(slices.Concat(up, []string{"client", "MODE=open", "RATE=20", "OUT=new"}, options))
			now := must(record.Read(matching(t, c.dir, "new/*.json")[0]))
			if now.Proof.State != was.Proof.State {
				t.Errorf("the safety check is %s, and was %s:\n%s", now.Proof.State, was.Proof.State, said)
			}
			if got, want := identity(now), identity(was); got != want {
				t.Errorf("the run has\n%s\nand the release's had\n%s", got, want)
			}
			if name == "etcdhttp" {
				hasKeys(t, "1ecc5123/json/conformance.json", c.run(bin("raftrig"), s.product, "conformance", "FORMAT=json"))
			}
		})
	}
}

// identity is what a record has of the description and the configuration file.
func identity(run *record.Run) string {
	return fmt.Sprintln(run.Product, run.Cluster.Durable, len(run.Cluster.Nodes), run.Cluster.Nodes[0].Settings, run.Knobs.Product["requests"])
}

// measure returns all output of a command that must succeed, except that its runs may be INVALID.
func (c *checkout) measure(argv []string) string {
	c.t.Helper()
	cmd := c.command(argv...)
	out, err := cmd.CombinedOutput()
	if err != nil && cmd.ProcessState.ExitCode() != 3 {
		c.t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, out)
	}
	return string(out)
}
