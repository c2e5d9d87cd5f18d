package test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/system/capability"
)

// outsideMakefile gives a dry root the product mine, whose rules follow the include.
func (r *root) outsideMakefile(variables, rules string) {
	r.write("mine/Makefile", "PRODUCT := mine\n"+variables+"\ninclude ../common.mk\n"+rules+"\n", 0o644)
}

func TestOfferedDurabilities(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	const command = "\nSERVER_CMD = store -log=$(DURABLE) -dir $(data)"
	for _, declaration := range []string{"UNSUPPORTED = $(if $(filter synced,$(DURABLE)),,it always syncs)", "DURABILITIES := synced"} {
		r.outsideMakefile(declaration+command, "")
		r.raftrig(0, `\[-log=synced\] \[-dir\] \[/disk/node`, "mine", "up", "DATA_DIR=/disk")
		r.raftrig(2, "n/a: .*: use DURABLE=synced$", "mine", "faults", "DURABLE=written")
		r.raftrig(0, `\[inject\].*\[DURABLE=synced\]`, "mine", "faults", "FAULTS=random")
	}
	if out := r.raftrig(0, `\[inject\].*\[DURABLE=synced\]`, "mine", "faults", "UNTIMED=1"); strings.Contains(out, "SNAPSHOT_EVERY") {
		t.Errorf("the server takes no SNAPSHOT_EVERY: %s", out)
	}
	r.raftrig(2, "n/a: .*: use DURABLE=synced$", "mine", "up", "DURABLE=memory")
	r.raftrig(2, "does not take ELECTION_TIMEOUT: omit it", "mine", "up", "ELECTION_TIMEOUT=1s")

	r.outsideMakefile("DURABILITIES := memory synced\nNO_TRANSFER := 1"+command, "")
	r.raftrig(0, `\[-log=memory\]`, "mine", "up")
	r.raftrig(0, `\[DURABLE=synced\]`, "mine", "faults", "UNTIMED=1")
	r.raftrig(2, "cannot transfer its leadership", "mine", "faults", "FAULTS=1s transfer", "UNTIMED=1")
}

// A private fleet keeps the nodes' files in memory, where a sync would take no time.
func TestSyncedLogsGetADisk(t *testing.T) {
	t.Parallel()
	if why := capability.PrivateFleet(); why != "" {
		t.Skip(why)
	}
	r := newDryRoot(t, "")
	r.outsideMakefile("DURABILITIES := synced written\nSERVER_CMD = store -log=$(DURABLE) -dir $(data)", "")
	for line, emulated := range map[string]bool{
		"mine faults DURABLE=synced": true, "mine client RTT=5ms": true, "hashiraft client RTT=5ms DURABLE=synced": true,
		"mine faults": false, "hashiraft client RTT=5ms": false, "mine client RTT=5ms DATA_DIR=/disk": false,
		"mine faults DURABLE=synced UNTIMED=1": false,
	} {
		if out := r.raftrig(0, `\[alone\]`, strings.Fields(line)...); strings.Contains(out, `"sync_us":[2000`) != emulated {
			t.Errorf("%s: %s", line, out)
		}
	}
}

func TestServerProgram(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.write("mine/old", "#!/bin/sh\n", 0o755)
	r.write("new one", "#!/bin/sh\n", 0o755)
	// starts returns the file that is pushed and started, which must lead to want.
	starts := func(want string, options ...string) string {
		t.Helper()
		out := r.raftrig(0, `\[push\].*mine-server`, append([]string{"mine", "up"}, options...)...)
		link := regexp.MustCompile(`\[--\] \[([^]]*)\]`).FindStringSubmatch(out)[1]
		if got, _ := filepath.EvalSymlinks(link); got != r.path(want) || strings.Contains(out, "warning") {
			t.Errorf("started %s instead of %s:\n%s", got, want, out)
		}
		return link
	}
	const command = "\nSERVER_CMD = $(SERVER_BIN)"
	r.outsideMakefile("SERVER_PROGRAM ?= ./old"+command, "variant:\n\t@:")
	if starts("mine/old") == starts("new one", "SERVER_PROGRAM=./new one") {
		t.Error("two programs share a link")
	}
	r.raftrig(1, "absent-store is not on the PATH", "mine", "up", "SERVER_PROGRAM=absent-store")
	r.raftrig(1, "Makefile is not an executable file", "mine", "up", "SERVER_PROGRAM=mine/Makefile")

	r.outsideMakefile("DURABILITIES := synced\nSERVER_PROGRAM ?= ./built"+command, "server:\n\t@cp old built")
	starts("mine/built")

	r.outsideMakefile("DURABILITIES := sync\nSERVER_PROGRAM := ./old"+command, "")
	r.raftrig(2, "DURABILITIES must say", "mine", "up")
}

// lightLoad is light enough for any of the examples on a busy host.
func lightLoad(args ...string) []string { return append(args, "RATE=20", "WARMUP=0s", "MEASURE=1s") }

func TestOutsideCommands(t *testing.T) {
	for name, program := range map[string]string{"consul": "consul", "dqlite": "dqlite-demo"} {
		with := func(command string, test func(*testing.T, described)) {
			t.Run(name+"/"+command, func(t *testing.T) {
				d := newDescribed(t, name, false)
				if why := capability.PrivateFleet(); why != "" {
					t.Skip(why)
				}
				test(t, d)
			})
		}
		with("faults", func(_ *testing.T, d described) {
			d.run(0, "log synced[,;]\n^conditions: .*SYNC_LATENCY=2ms$\nwrites present: passed", lightLoad("faults", "REPEATS=1", "FAULTS=1s kill follower for 1s")...)
		})
		with("search", func(_ *testing.T, d described) {
			want := "^round 1, .*kill\ntransfer: the product cannot transfer"
			if name == "dqlite" {
				want += "\nCLUSTER=5: the product does not support it"
			}
			d.run(0, want, "faults", "FAULTS=random", "ONLY=kill,transfer", "ROUNDS=1", "SEED=1", "RATE=20", "REDUCE=0")
		})
		with("compare", func(t *testing.T, d described) {
			args := []string{"compare", "PRODUCTS=hashiraft " + d.folder, "ONLY=moderate", "RATE=20", "WINDOW=2s"}
			// dqlite writes its log with AIO, which the emulator cannot delay.
			if out := d.run(0, "SYNC_LATENCY=2ms", append(args, "RTT=10ms")...); strings.Contains(out, name+" did not wait for the emulated disk") != (name == "dqlite") {
				t.Error(out)
			}
		})
		with("ab", func(t *testing.T, d described) {
			path, _ := exec.LookPath(program)
			for _, side := range []string{"old", "new"} {
				d.write(side, "#!/bin/sh\necho "+side+" >>"+d.path("started")+"\nexec "+path+` "$@"`+"\n", 0o755)
			}
			d.run(1, "B: v1.2: no such file", "ab", "B=v1.2", "NAME=version")
			cmd, out := d.command(lightLoad("-C", d.folder, "ab", "A=./old", "B=./new", "PAIRS=7", "MODE=open", "PAUSE=0s")...)
			_ = cmd.Run() // a side may be slower by chance
			d.printed(out.String(), `^\| program \| \w+ \| \w+`, cmd.Args)
			if started, _ := os.ReadFile(d.path("started")); strings.Count(string(started), "old") != 21 || strings.Count(string(started), "new") != 21 {
				t.Errorf("each side must start three nodes seven times: %q\n%s", started, out)
			}
		})
	}
}

func TestOutsideCommandsOverSSH(t *testing.T) {
	d := newDescribed(t, "consul", true)
	d.run(0, "writes present: passed", shortFaults("1s kill leader for 1s")...)
	d.run(0, "^round 1, .*kill", "faults", "FAULTS=random", "ONLY=kill", "ROUNDS=1", "SEED=1", "RATE=20", "REDUCE=0")
	d.run(0, "^consul \n^hashiraft ", "compare", "PRODUCTS=hashiraft "+d.folder, "ONLY=moderate", "RATE=20", "WINDOW=2s")
	d.run(0, `^consul\b`, "choose", "PRODUCTS="+d.folder, "SLO=p99<1s", "QUICK=1", "ONLY=crashes", "FLAGS="+lenient)
	path, _ := exec.LookPath("consul")
	d.write("new", "#!/bin/sh\nexec "+path+` "$@"`+"\n", 0o755)
	cmd, out := d.command(lightLoad("-C", d.folder, "ab", "A="+path, "B=./new", "PAIRS=7", "MODE=open", "PAUSE=0s")...)
	_ = cmd.Run() // a side may be slower by chance
	d.printed(out.String(), `^\| program \| \w+ \| \w+`, cmd.Args)
	d.run(0, `sweep\.csv`, "up", "sweep", "RATES=20,40", "REPEATS=1", "WARMUP=0s", "MEASURE=1s", "SETTLE=0", "PAUSE=0s")
}
