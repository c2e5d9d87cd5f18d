package test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/system/capability"
)

// describedServers are the examples, with their programs.
var describedServers = map[string]capability.Need{
	"consul": capability.Program("consul", "micromamba install -c conda-forge consul"),
	"dqlite": capability.Debian("dqlite-demo", "go-dqlite"),
}

func TestDescriptionsAreShort(t *testing.T) {
	readsRepository(t)
	for name := range describedServers {
		files, _ := filepath.Glob("example/" + name + "/*")
		lines := 0
		for _, file := range files {
			text, _ := os.ReadFile(file)
			lines += strings.Count(string(text), "\n")
		}
		if lines == 0 || lines > 40 {
			t.Errorf("%s has %d lines, and the README promises at most 40", name, lines)
		}
	}
}

// described is a fleet with a copy of an example.
type described struct {
	*emptyFleet
	folder string
}

func newDescribed(t *testing.T, name string, overSSH bool) described {
	d := described{newEmptyFleet(t, 3, overSSH), "./example/" + name}
	capability.Require(t, describedServers[name])
	if err := os.CopyFS(d.path(d.folder), os.DirFS(d.folder)); err != nil {
		t.Fatal(err)
	}
	d.cleanAtEnd("-C", d.folder, "clean")
	return d
}

// run accepts an INVALID run where status is 0.
func (d described) run(status int, want string, args ...string) string {
	d.t.Helper()
	cmd, out := d.command()
	cmd.Path, cmd.Args, cmd.Dir = d.path("bin/raftrig"), append([]string{"raftrig", d.folder}, args...), d.dir
	_ = cmd.Run()
	if got := cmd.ProcessState.ExitCode(); got != status && (got != 3 || status != 0) {
		d.t.Fatalf("%q: status %d, want %d\n%s", args, got, status, out)
	}
	d.printed(out.String(), want, args)
	if status != 1 && strings.Contains(out.String(), "VIOLATED") {
		d.t.Errorf("%q blames the server:\n%s", args, out)
	}
	return out.String()
}

// set replaces a variable's line in the Makefile until undo is called.
func (d described) set(name, value string) (undo func()) {
	file := d.folder + "/Makefile"
	text, _ := os.ReadFile(d.path(file))
	d.write(file, name+" := "+value+"\n"+regexp.MustCompile(`(?m)^`+name+` .*`).ReplaceAllString(string(text), ""), 0o644)
	return func() { d.write(file, string(text), 0o644) }
}

func TestDescribed(t *testing.T) {
	t.Parallel()
	for name := range describedServers {
		t.Run(name+"-fleet", func(t *testing.T) {
			t.Parallel()
			d := newDescribed(t, name, true)
			removeHeader := d.set("HTTP_HEADER.X-Mine", "hunter2 {50%} 'quoted'")
			d.set("HTTP_SETUP", "PUT /v1/kv/setup 1")
			load := []string{"client", "MODE=open", "RATE=50", "READS=0.3", "WARMUP=0", "MEASURE=1s"}
			d.run(2, "raftrig has not started node 1", "conformance")
			out := d.run(0, "^ok +status, node .: leads\n^ok +write, .*: acknowledged$\n> PUT /\n< 200 \n^ok +missing key, .*: no such key$", "up", "conformance")
			out += d.run(0, "acknowledged writes present: passed: .* read back\nhistory linearizable: passed\n^cause: ", load...)
			if removeHeader(); strings.Contains(out+d.written(), "hunter2") {
				t.Error("a header is in the output or in a record")
			}
			d.run(0, "^preload: 20 of 20\nwaited in the client for a connection", "client", "HTTP_CONNECTIONS=1", "THREADS=4", "PRELOAD=1", "KEYS=20", "WARMUP=0", "MEASURE=3s")
			// The parser finds the first mistake, and the run's self-test the second.
			for variable, value := range map[string]string{"HTTP_WRITE_OK": "200", "HTTP_READ.linearizable": "GET /v1/kv/other{key}"} {
				undo := d.set(variable, value)
				d.run(2, ": "+variable+": ", load...)
				undo()
			}
		})
		t.Run(name+"-crash", func(t *testing.T) {
			t.Parallel()
			d := newDescribed(t, name, false)
			capability.Require(t, capability.Network)
			d.run(0, "writes present: passed\nlinearizable: passed", shortFaults("1s kill nodes for 0.2s")...)
		})
		t.Run(name+"-emptied", func(t *testing.T) {
			t.Parallel()
			d := newDescribed(t, name, false)
			capability.Require(t, capability.Network)
			// A node's working directory contains its data folder.
			d.write("forgetful", "#!/bin/sh\nrm -rf data*/*\nexec "+strings.Replace(name, "dqlite", "dqlite-demo", 1)+` "$@"`+"\n", 0o755)
			d.run(1, "VIOLATED", append(shortFaults("1s kill nodes for 0.2s"), "SERVER_PROGRAM=./forgetful")...)
		})
	}
	t.Run("dqlite-local", func(t *testing.T) {
		t.Parallel()
		d := newDescribed(t, "dqlite", false)
		capability.Require(t, capability.Network)
		text, _ := os.ReadFile(d.path(d.folder + "/Makefile"))
		d.write(d.folder+"/Makefile", strings.Replace(string(text), "HTTP_READ.lease", "HTTP_READ.local", 1), 0o644)
		d.write("forgetful", "#!/bin/sh\nrm -rf data*/*\nexec dqlite-demo \"$@\"\n", 0o755)
		crash := append(shortFaults("1s kill nodes for 0.2s"), "UNTIMED=1")
		d.run(3, "^safety check: partly checked .missing: .*history\nwrites present: passed\nrun 1: .* keys were read back .local", append(crash, "NAME=intact")...)
		d.run(1, "VIOLATED: .* shows a write that was sent after the load", append(crash, "SERVER_PROGRAM=./forgetful")...)
	})
	t.Run("consul-stale", func(t *testing.T) {
		t.Parallel()
		d := newDescribed(t, "consul", false)
		capability.Require(t, capability.Filter)
		partition := append(shortFaults("1s cut leader from nodes for 6s"), "CONSISTENCY=local")
		d.run(0, "writes present: passed", append(partition, "NAME=local")...)
		d.run(1, "VIOLATED", append(partition, "CHECK_READS=linearizable")...)
	})
}

func TestMistakesInADescription(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	example, _ := os.ReadFile("example/dqlite/Makefile")
	text := strings.Replace(string(example), "?= dqlite-demo", "?= sh", 1)
	for _, c := range [][3]string{
		{"SERVER_CMD =", "SERVER_CMD :=", "SERVER_CMD: set it with ="},
		{"DB_PORT :=", "PREVOTE := 1\nDB_PORT :=", "PREVOTE is .*did you mean PRE_VOTE"},
		{"PRODUCT := dqlite", "PRODUCT := nats", "PRODUCT: nats is a built-in"},
		{"include ", "# ", "end its Makefile with include"},
	} {
		r.write("example/mine/Makefile", strings.Replace(text, c[0], c[1], 1), 0o644)
		r.raftrig(2, c[2], "./example/mine", "up")
	}
	r.write("example/mine/Makefile", strings.ReplaceAll(text, "\n", "\r"), 0o644)
	r.raftrig(2, "save it with Unix line endings", "./example/mine", "up")
	r.write("example/mine/Makefile", strings.ReplaceAll(text, "\n", " # a comment\n"), 0o644)
	r.raftrig(0, `/dqlite-server\] \[--api\] \[{addr}:8001\].*@:9001}\]`, "./example/mine", "up")
	r.raftrig(0, `\[inject\].*\[RATE=100\]`, "./example/mine", "faults", "UNTIMED=1")
}

func shortFaults(script string) []string {
	return []string{"faults", "FAULTS=" + script, "REPEATS=1", "RATE=50", "WARMUP=0s", "MEASURE=1s"}
}

// describeWithoutGo follows docs/own-server.md.
func (u *user) describeWithoutGo() {
	u.t.Run("description without Go", func(t *testing.T) {
		capability.Require(t, describedServers["dqlite"])
		page, _ := os.ReadFile("docs/own-server.md")
		u := *u
		u.t = t
		t.Cleanup(func() { u.run("cd described; raftrig ./mystore clean", 0, "") })
		// dqlite-demo does not always end on SIGTERM.
		u.run("mkdir described; cd described"+strings.Trim(fenceRE.FindString(string(page)), "`"), 0, "^ok +missing key\n^node 3 stopped($| by SIGKILL)")
		u.run("cd described; raftrig ./mystore '"+strings.Join(shortFaults("0.5s pause follower for 100ms"), "' '")+"'"+evenIfInvalid, 0, "writes present: passed")
	})
}
