package test

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"raftrig/internal/system/capability"
	"raftrig/record"
)

const removesAborted = "^raftrig: removing the temporary hashiraft cluster of an aborted run$"

// background starts raftrig, and returns once it has printed text.
func (r *root) background(text string, args ...string) (cmd *exec.Cmd, said func() string) {
	r.t.Helper()
	log, err := os.CreateTemp(r.dir, "out")
	if err != nil {
		r.t.Fatal(err)
	}
	defer log.Close()
	cmd = r.raftrigTo(log, args...)
	if err := cmd.Start(); err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { _, _ = cmd.Process.Signal(os.Interrupt), cmd.Wait() })
	said = func() string {
		out, _ := os.ReadFile(log.Name())
		return string(out)
	}
	if !eventually(func() bool { return strings.Contains(said(), text) }) {
		r.t.Fatalf("no %q in\n%s", text, said())
	}
	return cmd, said
}

func (r *root) raftrigTo(out *os.File, args ...string) *exec.Cmd {
	cmd, _ := r.command()
	cmd.Path, cmd.Args, cmd.Dir, cmd.Stdout, cmd.Stderr = r.path("bin/raftrig"), append([]string{"raftrig"}, args...), r.dir, out, out
	return cmd
}

func endlessClient() []string {
	return strings.Split("hashiraft,client,MODE=open,RATE=200,LEADER=0"+endless, ",")
}

// kill ends the command and this fleet's processes that match pattern, before any of them can react.
func (f *emptyFleet) kill(cmd *exec.Cmd, pattern string) {
	pids := []int{cmd.Process.Pid}
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range files {
		if argv, _ := os.ReadFile(file); bytes.HasPrefix(argv, []byte(f.dir+"/")) && regexp.MustCompile(pattern).Match(argv) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			pids = append(pids, pid)
		}
	}
	slices.Reverse(pids) // the end of a parent would resume its stopped children
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		for _, pid := range pids {
			_ = syscall.Kill(pid, signal)
		}
	}
	_ = cmd.Wait()
}

// The next command removes a temporary cluster that has lost its lease, whatever options that had.
func TestAbandonedCluster(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		first  []string
		killed string
		next   []string
		status int
	}{
		"dead":     {append(endlessClient(), "FRONTEND=common"), "", invalidRun("CLUSTER=1", "ELECTION_TIMEOUT=300ms"), 3},
		"orphaned": {endlessClient(), "lease\x00|-client\x00", []string{"hashiraft", "up", "stop", "CLUSTER=1", "ELECTION_TIMEOUT=300ms"}, 0},
		"of_demo":  {strings.Split("demo"+endless, ","), "", []string{"hashiraft", "stop"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newEmptyFleet(t, 3, false)
			cmd, _ := f.background("t=1s", c.first...)
			if f.kill(cmd, c.killed); len(f.data()) < 3 {
				t.Fatalf("only %v was left to remove", f.data())
			}
			f.raftrig(c.status, removesAborted, c.next...)
			if f.processes(server) > 0 || f.data() != nil {
				t.Errorf("%d servers and the data %v remain", f.processes(server), f.data())
			}
		})
	}
}

// The note of an aborted run can outlive its cluster, and must not end one that was started later.
func TestAbandonedClusterIsNotTheRunningOne(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, false)
	f.raftrig(0, "^node 1 started", "hashiraft", "up", "ELECTION_TIMEOUT=300ms")
	for _, note := range []string{"started\n", `{"folders":["{dir}/data.fresh-abcdefghij"],"nodes":["127.0.0.11 1"]}`} {
		f.write("run/hashiraft/temporary", note, 0o644)
		if out := f.raftrig(3, "^record: ", invalidRun()...); strings.Contains(out, "temporary") || f.processes(server) != 1 {
			t.Errorf("%d servers after %s:\n%s", f.processes(server), note, out)
		}
	}
	f.raftrig(0, "^node 1 stopped$", "hashiraft", "stop")
}

// The nodes outlast the client of a killed command, whose record therefore does not blame them.
// A cluster that is started at once is not taken for the temporary one.
func TestKilledCommandKeepsItsRun(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, false)
	cmd, said := f.background("t=1s", endlessClient()...)
	_, _ = cmd.Process.Kill(), cmd.Wait()
	f.raftrig(0, "^node 1 started", "hashiraft", "up", "ELECTION_TIMEOUT=300ms")
	if f.processes("hashiraft-client") > 0 || f.data() != nil || len(f.verdicts()) != 1 {
		t.Errorf("the run has not ended:\n%s", said())
	}
	for path, verdict := range f.verdicts() {
		if strings.Contains(path, ".partial.") || len(defects(verdict)) > 0 ||
			!slices.ContainsFunc(verdict.Reasons, func(r record.Reason) bool { return r.Code == "interrupted" }) || strings.Contains(said(), "refused") {
			t.Errorf("%s: %+v\n%s", path, verdict.Reasons, said())
		}
	}
	if out := f.raftrig(3, "^node 1 stopped$", append(invalidRun(), "stop")...); strings.Contains(out, "temporary") {
		t.Error(out)
	}
}

// On a terminal or in a plan, the client's output leads through the command that was killed.
func TestKilledReaderKeepsTheRun(t *testing.T) {
	t.Parallel()
	f := newEmptyFleet(t, 1, false)
	cmd := f.raftrigTo(nil, endlessClient()...)
	cmd.Stdout, cmd.Stderr = nil, nil
	progress, err := cmd.StderrPipe()
	if err = cmp.Or(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(progress); lines.Scan() && !strings.Contains(lines.Text(), "t=1s"); {
	}
	_, _, _ = progress.Close(), cmd.Process.Kill(), cmd.Wait()
	eventually(func() bool { return f.processes("") == 0 })
	if whole, _ := filepath.Glob(f.path("results/hashiraft/*-open-200.json")); whole == nil {
		t.Errorf("no complete record among %v", f.verdicts())
	}
}

// Two working directories with the same addresses take turns, although their TMPDIR differs.
func TestTemporaryClusterOfAnotherDirectory(t *testing.T) {
	t.Parallel()
	a, b := newEmptyFleet(t, 1, false), newEmptyFleet(t, 1, false)
	inventory, _ := os.ReadFile(a.path(".env"))
	b.write(".env", string(inventory), 0o644)
	first, _ := a.background("t=1s", endlessClient()...)
	second, said := b.background("waiting for another run's temporary cluster", invalidRun("ELECTION_TIMEOUT=300ms")...)
	_, _ = first.Process.Signal(os.Interrupt), second.Wait()
	matches(t, said(), startsTemporary+"\n^record: \n"+stopsTemporary)
}

// The clean-up finishes without a reader, also in a hook that prints, and after a command that
// has failed for the same reason.
func TestClosedOutput(t *testing.T) {
	t.Parallel()
	unread := func(r *root, args ...string) error {
		reader, pipe, err := os.Pipe()
		if err = cmp.Or(err, reader.Close()); err != nil {
			t.Fatal(err)
		}
		defer pipe.Close()
		return r.raftrigTo(pipe, args...).Run()
	}
	f := newEmptyFleet(t, 1, false)
	makefile, _ := os.ReadFile(f.path("hashiraft/Makefile"))
	f.write("hashiraft/Makefile", string(makefile)+"clean: note\nnote:\n\t@echo out; echo err >&2\n", 0o644)
	const quick = "ELECTION_TIMEOUT=300ms"
	if err := unread(f.root, "hashiraft", "up", "stop", quick); err != nil || f.processes(server) > 0 {
		t.Errorf("up stop: %v, %d servers", err, f.processes(server))
	}
	failure := unread(f.root, slices.Insert(invalidRun(quick, "clean"), 1, "up")...)
	if _, err := os.Stat(f.path("run/hashiraft")); failure == nil || err == nil || f.processes(server) > 0 {
		t.Errorf("up client clean: %v, %d servers, run/hashiraft: %v", failure, f.processes(server), err)
	}
	// After another failure, the logs stay.
	f.raftrig(1, "^node 1 stopped$", "hashiraft", "up", "verify", "clean", quick, "OUT=results/none")
	if _, err := os.Stat(f.path("run/hashiraft/node1.log")); err != nil {
		t.Error(err)
	}

	r := newDryRoot(t, "")
	r.write("path/go", "#!/bin/sh\necho building >&2\n", 0o755)
	r.write("bin/fleet", "#!/bin/sh\necho rtt; exit 1\n"+asBuilt, 0o755)
	r.withFleet(destroys)
	if out := r.raftrig(1, "^rtt$", "node-rtt", "destroy", "YES=1"); strings.Contains(out, "destroying") {
		t.Error("a failure has destroyed the fleet")
	}
	_ = unread(r, "node-rtt", "destroy", "YES=1")
	if _, err := os.Stat(r.path("destroyed")); err != nil {
		t.Error(err)
	}
}

// doctor and up know what each product needs of /dev/shm, and offer the disk only where it helps.
func TestSmallSharedMemory(t *testing.T) {
	t.Parallel()
	capability.Require(t, capability.Namespaces)
	r := newDryRoot(t, "")
	u := &user{t: t, dir: r.dir, env: append(os.Environ(), r.env...)}
	const small = `unshare --map-root-user --mount sh -ec 'mount -t tmpfs -o size=64m none /dev/shm; bin/raftrig "$@"' sh `
	u.run(small+"doctor PRODUCTS='hashiraft dragonboat etcd aeron'", 0, `^  hashiraft +ok$
		^  dragonboat +ok$
		^  etcd +/dev/shm has 64 MiB free, and 369 MiB .*DURABLE=written$
		 2352 MiB .*--shm-size=4g\)$`)
	u.run(small+"etcd up ETCD_SERVER=/bin/true", 1, advisesShm)
	u.run(small+"etcd up ETCD_SERVER=/bin/true DURABLE=written", 0, `^fleet \[start\]`)
}

// Status 2 is for a wrong command line, and not for a full or read-only disk or a failed build.
func TestHostFailureIsNoUsageError(t *testing.T) {
	t.Parallel()
	capability.Require(t, capability.Namespaces)
	f := newEmptyFleet(t, 1, false)
	u := &user{t: t, dir: f.dir, env: append(os.Environ(), f.env...)}
	for _, c := range [][3]string{
		{"results", "rw", "compare PRODUCTS=hashiraft"},
		{"results", "rw", "choose PRODUCTS=hashiraft SLO=p99\\<1s"},
		{"results", "rw", "hashiraft sweep RATES=100"},
		{"results", "rw", "report"},
		{"results", "ro", "hashiraft client"},
		{"run", "rw", "hashiraft up"},
		{"run", "rw", "hashiraft client"},
	} {
		u.run(fmt.Sprintf(`mkdir -p %s; unshare --map-root-user --mount sh -c 'mount -t tmpfs -o size=4k,%s none %[1]s || exit 9
			cp Makefile %[1]s/filler 2>/dev/null; exec bin/raftrig %[3]s'`, c[0], c[1], c[2]), 1, "no space left on device|read-only file system")
	}
	f.write("path/go", "#!/bin/sh\necho go: write error >&2; exit 2\n", 0o755)
	f.raftrig(1, "write error", "node-rtt")
	f.raftrig(1, "write error", "hashiraft", "up")
}
