package test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// dryRaftrig builds raftrig with a script in place of its fleet, and returns the program's path.
var dryRaftrig = sync.OnceValues(func() (string, error) {
	const program = "bin/test/dryrig"
	if out, err := exec.Command("make", "-s", program).CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return filepath.Abs(program)
})

// useDryRaftrig makes that the root's bin/raftrig.
func (r *root) useDryRaftrig() {
	r.t.Helper()
	program, err := dryRaftrig()
	if err == nil {
		err = os.Symlink(program, r.path("bin/raftrig"))
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// newDryRoot is a root with raftrig's commands, in which every program that would run
// something prints its arguments instead, each in brackets.
func newDryRoot(t *testing.T, inventory string) *root {
	t.Helper()
	r := newRoot(t, inventory)
	here, err := os.Getwd()
	if err = errors.Join(err, programs()); err != nil {
		t.Fatal(err)
	}
	r.link()
	r.write("bin/fleet", "#!/bin/sh\nprintf fleet; printf ' [%s]' \"$@\"; echo\n"+asBuilt, 0o755)
	r.write("scripts/built.sh", "#!/bin/sh\n", 0o755) // it would take these for the user's
	r.useDryRaftrig()
	for _, product := range []string{"hashiraft", "dragonboat", "etcd", "nats", "aeron", "braft", "openraft", "mine"} {
		err = errors.Join(err, os.Symlink(filepath.Join(here, "bin/hashiraft-client"), r.path("bin/"+product+"-client")))
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"path/java", "path/mvn", "path/cargo", "aeron/server/pom.xml", "aeron/server/jvm.sh", "aeron/server/src/main/a", "bin/server"} {
		r.write(name, "#!/bin/sh\n", 0o755)
	}
	r.env = append(r.env, "BRAFT_SERVER=bin/server")
	return r
}

// raftrig runs bin/raftrig, which must exit with that status and print what matches each
// line of want.
func (r *root) raftrig(status int, want string, args ...string) string {
	r.t.Helper()
	cmd, out := r.command()
	cmd.Path, cmd.Args, cmd.Dir = r.path("bin/raftrig"), append([]string{"raftrig"}, args...), r.dir
	return expect(r.t, cmd, out.String, status, want)
}

func expect(t *testing.T, cmd *exec.Cmd, out func() string, status int, want string) string {
	t.Helper()
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != status {
		t.Fatalf("%s: %v, want status %d\n%s", strings.Join(cmd.Args, " "), err, status, out())
	}
	for line := range strings.SplitSeq(want, "\n") {
		if line = strings.TrimSpace(line); !regexp.MustCompile("(?m)" + line).MatchString(out()) {
			t.Errorf("%s: no %q in\n%s", strings.Join(cmd.Args, " "), line, out())
		}
	}
	return out()
}

// dry runs make without building a server.
func (r *root) dry(succeeds bool, want, command string, options ...string) string {
	r.t.Helper()
	return r.make(succeeds, regexp.QuoteMeta(want), append(append(strings.Fields(command), "-o", "server"), options...)...)
}

// A boolean option that is set to "no" is off, and a word that is no boolean is refused.
func TestBooleanOptions(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for i, c := range []struct{ option, command, whenOn string }{
		{"DETAILS", "-C hashiraft client", "[-full-summary]"},
		{"STOCK", "-C etcd start", "[--election-timeout] [1000]"},
		{"STOCK", "-C nats start", "stock.conf] [-n]"},
		{"SPIN_IDLE", "-C aeron start", "[--spin] [1]"},
		{"CACHE", "-C braft start", "-append_entries_cache=1"},
		{"LEASE", "-C braft start", "-lease=1"},
	} {
		on, off := []string{"1", "yes", "true", "ON"}, []string{"no", "0", "False", "off"}
		if i > 0 { // one parser serves all: the first gets every word
			on, off = on[i%4:][:1], off[i%4:][:1]
		}
		for _, word := range on {
			r.dry(true, c.whenOn, c.command, c.option+"="+word)
		}
		for _, word := range off {
			if out := r.dry(true, "", c.command, c.option+"="+word); strings.Contains(out, c.whenOn) {
				t.Errorf("%s %s=%s:\n%s", c.command, c.option, word, out)
			}
		}
		if out := r.dry(false, c.option+"=maybe: ", c.command, c.option+"=maybe"); strings.Contains(out, "] [") {
			t.Errorf("%s ran with %s=maybe:\n%s", c.command, c.option, out)
		}
	}
	r.dry(false, "PRIVATE=maybe: ", "report", "PRIVATE=maybe")
	r.dry(false, "QUICK=maybe: ", "choose", "QUICK=maybe")
	r.dry(false, "LONG=maybe: ", "figures", "LONG=maybe")
}

// An option without effect is an error, under raftrig and under make.
func TestOptionsWithoutEffect(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	if out := r.raftrig(2, "^raftrig: PAIRS does not apply to up and client: it is an option of ab and tune$", "hashiraft", "up", "client", "PAIRS=8"); strings.Contains(out, "fleet") {
		t.Errorf("something ran: %s", out)
	}
	r.raftrig(2, "^raftrig: STOCK applies to etcd and nats only$", "hashiraft", "up", "STOCK=1")
	r.raftrig(2, "^raftrig: STOCK applies to etcd and nats only$", "choose", "PRODUCTS=hashiraft", "STOCK=1")
	r.raftrig(2, "^raftrig: ELECTION_TIMEOUT does not apply to client", "hashiraft", "client", "ELECTION_TIMEOUT=1s")
	r.raftrig(2, `^raftrig: clinet is not a command or a product: did you mean client\?$`, "hashiraft", "up", "clinet")
	r.raftrig(2, "^raftrig: SIZE=big: ", "hashiraft", "client", "SIZE=big")
	r.raftrig(2, "^raftrig: nothing is not a product", "choose", "PRODUCTS=nothing")
	// A word in a comment of a Makefile is not an option.
	r.dry(false, "raftrig: README: unknown option", "-C hashiraft start", "README=1")

	if out := r.dry(false, "raftrig: PAIRS does not apply to client: it is an option of ab and tune", "hashiraft.client", "PAIRS=8"); strings.Contains(out, "fleet [") {
		t.Errorf("something ran: %s", out)
	}
	// A rule of the user's passes the same options to each make that it calls.
	r.write("outer.mk", "all:\n\t@$(MAKE) -C hashiraft -o server client\n\t@$(MAKE) -C hashiraft stop\n", 0o644)
	r.make(true, `\[THREADS=8\]`+"\n"+`fleet \[stop\]`, "-f", "outer.mk", "THREADS=8")
	r.dry(false, "raftrig: STATE does not apply to client", "-C hashiraft client", "STATE=1M")
	r.dry(false, "raftrig: CLIENT does not apply to deploy", "deploy", "CLIENT=2")
	r.dry(false, "raftrig: WHATEVER: unknown option", "-C hashiraft stop", "WHATEVER=1")
	if out := r.dry(true, "[RATE=5k]", "hashiraft.up hashiraft.client hashiraft.stop", "MODE=open", "RATE=5k", "ELECTION_TIMEOUT=1s"); strings.Contains(out, "warning") {
		t.Errorf("each option applies to one of the goals: %s", out)
	}
}

// Values reach the programs in the form that they parse, and as text.
func TestOptionValues(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for value, want := range map[string]string{"1.5s": "[1500] [--heartbeat-interval] [150]", "1m": "[60000] [--heartbeat-interval] [6000]", "1505ms": "[1505] [--heartbeat-interval] [150]"} {
		r.dry(true, "[--election-timeout] "+want, "-C etcd start", "ELECTION_TIMEOUT="+value)
	}
	r.dry(true, "[--durable] [synced]", "-C hashiraft start", "DURABLE=Synced")
	r.dry(true, "[--durable] [memory] [-profile] [stock]", "-C hashiraft start", "PROFILE=stock")
	hostile := "Q';$(>" + r.path("hit") + ");'`>" + r.path("hit") + "`#"
	r.raftrig(0, regexp.QuoteMeta("[{root}/"+hostile+"/node{id}/hashiraft] ["+hostile+"]")+"\n"+regexp.QuoteMeta("[HDR_OUT="+hostile+"]"),
		"hashiraft", "start", "client", "DURABLE=written", "DATA_DIR="+hostile, "SERVER_FLAGS="+hostile, "HDR_OUT="+hostile)
	r.dry(true, "["+hostile+"]", "-C hashiraft start", "SERVER_FLAGS="+strings.ReplaceAll(hostile, "$", "$$"))
	if _, err := os.Stat(r.path("hit")); err == nil {
		t.Error("a shell read a value")
	}

	r.env = append(r.env, "ELECTION_TIMEOUT=2.5", "PROFILE=dev", "SERVER_FLAGS=-x")
	r.dry(true, "[--election-timeout] [2500ms] [-x]", "-C hashiraft start")
}

// A removed alias is refused on the command line, and keeps its meaning in a stored .env.
func TestAliases(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for line, want := range map[string]string{
		"hashiraft DATA=1":           "[--durable] [synced] [--election-timeout] [2s] [--data] [{dir}/data]",
		"hashiraft DATA=/mnt":        "[--durable] [synced] [--election-timeout] [2s] [--data] [/mnt/node{id}/hashiraft]",
		"hashiraft DATA=0":           "[--durable] [memory]",
		"braft DATA=1":               "[--durable] [written]",
		"braft SYNC=1":               "[--durable] [synced]",
		"aeron KEEP=1":               "[--durable] [written]",
		"aeron FSYNC=2":              "[--durable] [synced]",
		"aeron ARCHIVE_DIR=/mnt":     "[--durable] [written] [--election-timeout] [2s] [--data] [/mnt/node{id}/aeron]",
		"openraft ELECTION=1500":     "[--election-timeout] [1500ms]",
		"openraft HEARTBEAT=250":     "[--heartbeat] [250ms]",
		"etcd DATA=1 DURABLE=memory": "[--data-dir] [{memory}]",
	} {
		words := strings.Fields(line)
		r.write(".env", strings.Join(words[1:], "\n"), 0o644)
		r.dry(true, want, "-C "+words[0]+" start")
	}
	r.write(".env", "", 0o644)
	r.dry(false, "raftrig: SYNC: unknown option", "-C hashiraft start", "SYNC=1")
	r.raftrig(2, "^raftrig: JSON: unknown option", "hashiraft", "status", "JSON=1")
	r.raftrig(2, "^raftrig: DATA: unknown option", "hashiraft", "start", "DATA=1")
	out := r.dry(true, "[rm] [-rf] [/dev/shm/raftrig-braft-node{id}]", "-C braft clean-memory")
	if !strings.Contains(out, "fleet [stop]") || strings.Contains(out, "{dir}") {
		t.Errorf("clean-memory stops the nodes and keeps their data: %s", out)
	}
}

// Make reads .env as raftrig and fleet do.
func TestEnvFile(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	for text, want := range map[string]string{
		"DATA_DIR=/mnt/nvme # fast disk\n":       "[/mnt/nvme/node{id}/hashiraft]",
		"DATA_DIR=\"/mnt/nvme\"\n":               "[/mnt/nvme/node{id}/hashiraft]",
		"\ufeffexport DATA_DIR = /mnt/nvme\r\n":  "[/mnt/nvme/node{id}/hashiraft]",
		"DATA_DIR='/mnt/a #1 $b'\n":              "[/mnt/a #1 $b/node{id}/hashiraft]",
		"DATA_DIR=~/logs\n":                      "[{home}/logs/node{id}/hashiraft]",
		"ELECTION_TIMEOUT=1.5s\nPORT=9000\nX=\n": "[-port] [9000]",
		"CLUSTR=5\n":                             ".env:1: CLUSTR is not an option: did you mean CLUSTER?",
		"NODE_1=127.0.0.2\n":                     ".env:1: NODE_1 is not an option: did you mean NODE1?",
	} {
		r.write(".env", text, 0o644)
		r.dry(true, want, "-C hashiraft start", "DURABLE=synced")
	}
	r.write(".env", "DATA=1\nTHREADS=7\n", 0o644)
	r.dry(true, "[--durable] [synced]", "-C hashiraft start")
	r.dry(true, "[THREADS=7]", "-C hashiraft client")
	r.dry(true, "[THREADS=8]", "-C hashiraft client", "THREADS=8")
	r.write(".env", "STOCK=yes\n", 0o644)
	r.dry(true, "[--data-dir] [{dir}/data] [--election-timeout] [1000]", "-C etcd start")
	r.write(".env", "TOPOLOGY=netns # on this host\n", 0o644)
	r.dry(true, "fleet [netns] [down]", "destroy")
	r.dry(true, "fleet [netns] [up] [-name] [fa]", "env", "NETNS=fa")
	r.dry(true, "fleet [netns] [down] [-name] [fa]", "destroy", "NETNS=fa")
	r.write(".env", "\nDURABLE=fsync\n", 0o644)
	r.dry(false, ".env:2: DURABLE=fsync: ", "-C hashiraft start")
	r.raftrig(2, `\.env:2: DURABLE=fsync: `, "hashiraft", "start")
}

// Make and raftrig select the same hosts when .env, the environment and the command line disagree.
func TestOnePrecedence(t *testing.T) {
	t.Parallel()
	r := newCluster(t, "")
	r.write(".env", "CLUSTER=3\nNODE1=127.0.0.21\nNODE2=127.0.0.22\nNODE3=127.0.0.23\n", 0o644)
	r.env = append(r.env, "CLUSTER=1", "NODE1=127.0.0.31")
	status := func(program string, args ...string) string {
		cmd, out := r.command()
		cmd.Path, cmd.Args, cmd.Dir = program, append([]string{program}, args...), r.dir
		_ = cmd.Run() // no node is up
		return out.String()
	}
	makeProgram, _ := exec.LookPath("make")
	for program, words := range map[string][]string{r.path("bin/raftrig"): {"hashiraft", "status"}, makeProgram: {"-C", "hashiraft", "status"}} {
		out := status(program, words...)
		if !strings.Contains(out, "127.0.0.23") || strings.Contains(out, "127.0.0.31") || strings.Count(out, "NODE1 in .env:2 overrides the environment") != 1 {
			t.Errorf("%s:\n%s", program, out)
		}
		out = status(program, append(words, "CLUSTER=1", "NODE1=127.0.0.41")...)
		if !strings.Contains(out, "127.0.0.41") || strings.Contains(out, "127.0.0.2") || strings.Contains(out, "overrides") {
			t.Errorf("%s with options:\n%s", program, out)
		}
	}
}

// A Makefile's additions to a command take effect once, under make and under raftrig.
func TestHooks(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.write("mine/Makefile", `PRODUCT := mine
THREADS ?= 3
SERVER_CMD = $(SERVER_BIN) -size $(CACHE_SIZE) # not COMMENTED
include ../common.mk
start: before
stop: after
before after:
	@echo hook $@ $(CACHE_SIZE)
logs:
	@echo my own logs; exit 3
`, 0o644)
	order := regexp.MustCompile(`(?s)^(fleet \[push\][^\n]*\n)+hook before 5\nfleet \[start\][^\n]*\[-size\] \[5\].*\[THREADS=3\].*hook after 5\nfleet \[stop\][^\n]*\n$`)
	warning := regexp.MustCompile(`(?m)^.*warning: (overriding|ignoring).*\n`)
	for _, out := range []string{
		r.make(true, "", "-C", "mine", "up", "client", "stop", "CACHE_SIZE=5"),
		r.raftrig(0, "", "mine", "up", "client", "stop", "CACHE_SIZE=5"),
	} {
		if out = warning.ReplaceAllString(out, ""); !order.MatchString(out) || strings.Count(out, "hook") != 2 {
			t.Error(out)
		}
	}
	r.raftrig(3, "^my own logs$", "mine", "logs")
	r.raftrig(2, "COMMENTED: unknown option", "mine", "up", "COMMENTED=1")
	r.raftrig(2, "mine does not take DURABLE", "mine", "up", "DURABLE=synced")
	if out := r.raftrig(0, `\[inject\]`, "mine", "faults"); strings.Contains(out, "DURABLE") {
		t.Errorf("faults asks for a durability that the product does not have: %s", out)
	}
}

// clean leaves the run directory of a product that it was not asked to clean.
func TestCleanKeepsOthers(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.write("run/mine/cluster", "", 0o644)
	r.raftrig(0, "mine has not been cleaned", "clean", "PRODUCTS=hashiraft")
	if _, err := os.Stat(r.path("run/mine/cluster")); err != nil {
		t.Error(err)
	}
}

// What is missing is the first thing that a user reads.
func TestMissingServer(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	const missing = "no braft server: BRAFT_SERVER=nothing: there is no such file"
	if out := r.make(true, "", "-C", "braft", "client", "BRAFT_SERVER=nothing"); !strings.HasPrefix(out, missing) {
		t.Error(out)
	}
	r.raftrig(1, missing, "braft", "up", "BRAFT_SERVER=nothing")
	r.raftrig(0, "^  braft +BRAFT_SERVER=nothing: there is no such file$\n^  hashiraft +ok$\n^  network faults ", "doctor", "BRAFT_SERVER=nothing")
}

// Every command has help, which runs nothing.
func TestHelp(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.make(true, "^  choose +find\n^  test +\n^Products: hashiraft ")
	r.make(true, "^  calibrate +measure\n^  SPIN_IDLE \n^  THREADS=100 ", "-C", "aeron", "help")
	r.raftrig(0, "^raftrig choose: \n^  SLO \n^  QUICK ", "choose", "--help")
	r.raftrig(0, "^raftrig etcd start: \n^  STOCK ", "help", "etcd", "start")
	r.raftrig(0, `^raftrig \S+ go\S+ linux/`, "version")
	r.raftrig(2, `^raftrig: sweep zone: a.csv: cannot be read`, "sweep", "zone", "a.csv")
}
