package fleet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet/agent"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
)

func mustStart(t *testing.T, l *Local) {
	t.Helper()
	if err := l.StartAll(); err != nil {
		t.Fatal(err)
	}
}

func wantState(t *testing.T, l *Local, node int, want wire.State) wire.Status {
	t.Helper()
	st, err := l.Status(node)
	if err != nil || st.State != want {
		t.Fatalf("node %d is %s, %v; want %s", node, st.State, err, want)
	}
	return st
}

func stopOne(t *testing.T, l *Local, node int, grace time.Duration) proc.StopResult {
	t.Helper()
	f, err := l.open(node)
	if err != nil {
		t.Fatal(err)
	}
	r, err := f.Stop(t.Context(), grace)
	if err != nil {
		t.Fatal(err)
	}
	return r[0]
}

// holdNode takes hold of the node's process.
func holdNode(t *testing.T, l *Local, node int) *proc.Process {
	t.Helper()
	pf, err := proc.ReadPIDFile(filepath.Join(l.Dir, fmt.Sprintf("node%d.pid", node)))
	if err != nil {
		t.Fatal(err)
	}
	return hold(t, pf.Identity)
}

func TestLifeOfACluster(t *testing.T) {
	t.Parallel()
	hosts := inventory.Default().Hosts()
	ports, err := FreePorts(1, hosts...)
	if err != nil {
		t.Fatal(err)
	}
	l := cluster(t, "serve", fmt.Sprintf("{addr:%d}", ports[0]))
	for i := 1; i <= 3; i++ {
		wantState(t, l, i, wire.Down)
	}
	mustStart(t, l)
	await(t, l, "ready")
	for i, h := range hosts {
		st := wantState(t, l, i+1, wire.Running)
		if st.Host != h || st.RSSBytes <= 0 || st.UptimeS < 0 || st.UptimeS > 300 || st.CPUS > 300 {
			t.Errorf("status %+v", st)
		}
		s, err := proc.ReadStat(st.PID)
		if err != nil || s.Session != st.PID {
			t.Errorf("node %d is in session %d, not its own (%d): %v", i+1, s.Session, st.PID, err)
		}
		conn, err := net.Dial("tcp", inventory.HostPort(h, ports[0]))
		if err != nil {
			t.Fatalf("node %d does not serve: %v", i+1, err)
		}
		conn.Close()
	}

	// A second start says that it runs, and changes nothing.
	before := holdNode(t, l, 2)
	err = l.StartAll()
	list := NodeErrors(err)
	if len(list) != 3 {
		t.Fatalf("second start: %v", err)
	}
	var re *wire.RunningError
	if !errors.As(list[1], &re) || re.PID != before.PID {
		t.Fatalf("second start: %v, want node 2 running as %d", list[1], before.PID)
	}
	if before.Exited() {
		t.Fatal("a second start ended the first")
	}

	// Killed, it is dead; started, it runs again on its port.
	if err := l.Kill(2); err != nil {
		t.Fatal(err)
	}
	wantState(t, l, 2, wire.Dead)
	if err := l.Signal(2, unix.SIGCONT); err == nil || !strings.Contains(err.Error(), "node 2: dead") {
		t.Fatalf("signal to a dead node: %v", err)
	}
	if err := l.Exited(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	if err := l.Start(2); err != nil {
		t.Fatal(err)
	}
	await(t, l, "ready", 2)
	wantState(t, l, 2, wire.Running)

	last := holdNode(t, l, 3)
	if err := l.StopAll(); err != nil {
		t.Fatal(err)
	}
	if !last.Exited() {
		t.Fatal("stop returned before the end of node 3")
	}
	for i := 1; i <= 3; i++ {
		wantState(t, l, i, wire.Down)
	}
	if r := stopOne(t, l, 1, 0); r.WasRunning {
		t.Fatal("stopped what did not run")
	}
}

func TestStopOfNothing(t *testing.T) {
	t.Parallel()
	l := &Local{Dir: filepath.Join(t.TempDir(), "never")}
	if err := l.StopAll(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(l.Dir); err == nil {
		t.Fatal("stop left a directory")
	}
}

func TestStartTellsOfAnEarlyEnd(t *testing.T) {
	t.Parallel()
	l := cluster(t, "die")
	l.Settle = time.Minute // its end comes first
	err := l.Start(2)
	var end *wire.ExitError
	if !errors.As(err, &end) {
		t.Fatalf("%v, want an ExitError", err)
	}
	if !strings.Contains(end.How, "exit status 7") || strings.Join(end.Log, "|") != "first line|cannot go on" {
		t.Fatalf("%q, log %q", end.How, end.Log)
	}
	if text := err.Error(); !strings.HasPrefix(text, "node 2: ") || !strings.Contains(text, "node2.log") {
		t.Fatal(text)
	}
	wantState(t, l, 2, wire.Dead)

	l = cluster(t, "quit")
	l.Settle = time.Minute
	if err := l.Start(1); !errors.As(err, &end) || !strings.Contains(end.How, "exit status 0") {
		t.Fatalf("%v, want an ExitError with status 0", err)
	}
}

func TestNoSuchProgram(t *testing.T) {
	t.Parallel()
	l := &Local{Dir: t.TempDir(), Argv: []string{"./no-such-program"}}
	if err := l.Start(1); err == nil || !strings.Contains(err.Error(), "no such file") {
		t.Fatal(err)
	}
	// Not executable.
	plain := filepath.Join(t.TempDir(), "plain")
	if err := os.WriteFile(plain, []byte("x"), 0o644); err != nil {
		t.Fatal(err)
	}
	l.Argv = []string{plain}
	if err := l.Start(1); err == nil || !strings.Contains(err.Error(), "permission denied") {
		t.Fatal(err)
	}
	// Executable, but not for this machine: the kernel refuses it.
	if err := os.Chmod(plain, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := l.Start(1); err == nil || !strings.Contains(err.Error(), "exec format error") {
		t.Fatal(err)
	}
	wantState(t, l, 1, wire.Down)
}

func TestPlaceholders(t *testing.T) {
	t.Parallel()
	l := cluster(t, "echo", "{id}", "{addr}", "{addr:80}", "{peers}", "{peers:81}", "{hosts:82}", "{dir}/x", "{shared}", "$HOME;{}", `{"a":1}`)
	if err := l.Start(3); err != nil {
		t.Fatal(err)
	}
	await(t, l, "ready", 3)
	log, err := l.Log(3, -1)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(l.Dir, "node3")
	want := "3 127.0.0.13 127.0.0.13:80 127.0.0.11,127.0.0.12,127.0.0.13 127.0.0.11:81,127.0.0.12:81,127.0.0.13:81 " +
		"127.0.0.11:82,127.0.0.12:82,127.0.0.13:82 " + dir + `/x true $HOME;{} {"a":1}` +
		"\nin " + dir + "\nenv x=y z\nready\n"
	if string(log) != want {
		t.Fatalf("got  %s\nwant %s", log, want)
	}
	for _, bad := range []string{"{node}", "{id:1}", "{dir:1}", "{addr:0}", "{peers:65536}", "{addr:99999999999999999999}"} {
		l := cluster(t, bad)
		if err := l.Start(1); err == nil || !strings.Contains(err.Error(), bad) {
			t.Errorf("%s: %v", bad, err)
		}
		wantState(t, l, 1, wire.Down)
	}
}

// What a node has in memory stays when it is killed, and goes when it is stopped.
func TestMemory(t *testing.T) {
	t.Parallel()
	l := Local{Dir: t.TempDir(), Hosts: []string{"127.0.0.11", "127.0.0.12"}, Argv: []string{"sh", "-c", `mkdir -p "$0" && echo "$1" >"$0/all" && exec sleep 1000`, "{memory}", "{each:%/@:1}"}}
	t.Cleanup(func() { l.StopAll() })
	if err := l.Start(2); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(inventory.MemoryDir(filepath.Join(l.Dir, "node2")), "all")
	var text []byte
	has := func() bool { text, _ = os.ReadFile(file); return len(text) > 0 }
	if err := proc.Until(t.Context(), has); err != nil || string(text) != "1/127.0.0.11:1,2/127.0.0.12:1\n" {
		t.Fatalf("%q, %v", text, err)
	}
	if err := l.Signal(2, unix.SIGKILL); err != nil || !has() {
		t.Fatal(err, "it is gone with the process")
	}
	if err := l.StopAll(); err != nil || has() {
		t.Fatal(err, "it stays")
	}
}

func TestConcurrentStartsGiveOneProcess(t *testing.T) {
	t.Parallel()
	l := cluster(t, "serve")
	const starters = 8
	errs := make([]error, starters)
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			mine := &Local{Dir: l.Dir, Argv: l.Argv, Env: l.Env, Settle: l.Settle}
			errs[i] = mine.Start(1)
		})
	}
	wg.Wait()
	started := 0
	for _, err := range errs {
		var re *wire.RunningError
		if err == nil {
			started++
		} else if !errors.As(err, &re) {
			t.Error(err)
		}
	}
	if started != 1 {
		t.Fatalf("%d starts succeeded, want 1", started)
	}
}

func TestLockGivesUp(t *testing.T) {
	t.Parallel()
	l, err := agent.NewHost(".", t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	n := inventory.Node{ID: 1}
	unlock, err := l.Lock(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if _, err := l.Lock(ctx, n); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("second lock: %v", err)
	}
	unlock()
	// The one that gave up does not keep it.
	unlock, err = l.Lock(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	unlock()
}

func TestStopOfAStoppedProcess(t *testing.T) {
	t.Parallel()
	l := cluster(t, "serve")
	if err := l.Start(1); err != nil {
		t.Fatal(err)
	}
	await(t, l, "ready", 1)
	if err := l.Signal(1, unix.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	st := wantState(t, l, 1, wire.Stopped)
	if !st.Alive() {
		t.Error("a stopped process is not alive")
	}
	if err := l.Signal(1, unix.SIGCONT); err != nil {
		t.Fatal(err)
	}
	if err := l.Signal(1, unix.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	if r := stopOne(t, l, 1, time.Minute); !r.WasRunning || r.Killed {
		t.Fatalf("%+v, want an end by SIGTERM", r)
	}
}

func TestStopEndsChildren(t *testing.T) {
	t.Parallel()
	l := cluster(t, "fork")
	child := func() *proc.Process {
		await(t, l, "ready", 1)
		leader := holdNode(t, l, 1)
		members, err := leader.Session()
		if err != nil {
			t.Fatal(err)
		}
		var child *proc.Process
		for _, p := range members {
			t.Cleanup(p.Close)
			if p.PID != leader.PID {
				child = p
			}
		}
		if child == nil {
			t.Fatal("no child in the session")
		}
		return child
	}
	if err := l.Start(1); err != nil {
		t.Fatal(err)
	}
	p := child()
	if r := stopOne(t, l, 1, 20*time.Millisecond); !r.Killed || !p.Exited() {
		t.Fatalf("%+v, child ended: %v", r, p.Exited())
	}

	// Its parent dead, the child is still found.
	if err := l.Start(1); err != nil {
		t.Fatal(err)
	}
	p = child()
	leader := holdNode(t, l, 1)
	if err := leader.Signal(unix.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := leader.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	if p.Exited() {
		t.Fatal("the child went too: this shows nothing")
	}
	wantState(t, l, 1, wire.Dead)
	if err := l.Start(1); err == nil || !strings.Contains(err.Error(), fmt.Sprint("pid ", p.PID)) {
		t.Fatalf("start beside a left child: %v", err)
	}
	if r := stopOne(t, l, 1, 20*time.Millisecond); !r.Killed || !p.Exited() {
		t.Fatalf("%+v, child ended: %v", r, p.Exited())
	}
	wantState(t, l, 1, wire.Down)
}

// A pid file may name a pid that now belongs to a stranger.
func TestRecycledPidIsNeverTouched(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*proc.Identity){
		"start": func(id *proc.Identity) { id.StartTicks-- },
		"boot":  func(id *proc.Identity) { id.Boot = "00000000-0000-0000-0000-000000000000" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := stranger(t)
			l := cluster(t, "serve")
			write := func() {
				id := p.Identity
				change(&id)
				if err := (proc.PIDFile{Identity: id, Argv: []string{"x"}}).Write(filepath.Join(l.Dir, "node1.pid")); err != nil {
					t.Fatal(err)
				}
			}
			write()
			wantState(t, l, 1, wire.Dead)
			for _, sig := range wire.Signals {
				if err := l.Signal(1, sig); err == nil {
					t.Errorf("%v was sent", sig)
				}
			}
			if r := stopOne(t, l, 1, 10*time.Millisecond); r.WasRunning {
				t.Errorf("stop: %+v", r)
			}
			wantState(t, l, 1, wire.Down)
			write()
			if err := l.Start(1); err != nil {
				t.Errorf("start: %v", err)
			}
			if err := l.StopAll(); err != nil {
				t.Error(err)
			}
			if p.Exited() {
				t.Fatal("the stranger was ended")
			}
		})
	}
}

func TestPIDFileThatIsNone(t *testing.T) {
	t.Parallel()
	l := cluster(t, "serve")
	for _, text := range []string{"", "123\n", `{"pid":-1,"start_ticks":1,"boot_id":"b","argv":["x"]}`, `{"pid":1,"start_ticks":1,"boot_id":"b","argv":["x"]}`} {
		file := filepath.Join(l.Dir, "node1.pid")
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		_, statErr := l.Status(1)
		for _, err := range []error{l.Start(1), l.Stop(1), l.Signal(1, unix.SIGTERM), statErr} {
			if err == nil || !strings.Contains(err.Error(), "node1.pid") {
				t.Errorf("%q: %v", text, err)
			}
		}
		os.Remove(file)
	}
}

func TestStartGivenUpLeavesNothing(t *testing.T) {
	t.Parallel()
	l := cluster(t, "serve")
	f, err := l.open(1)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		await(t, l, "ready", 1)
		cancel()
	}()
	_, err = f.Start(ctx, wire.Command{Argv: l.Argv, Env: l.Env, Settle: time.Hour})
	if !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	wantState(t, l, 1, wire.Down)

	// The node may already have written to its folder in memory.
	memory := inventory.MemoryDir(filepath.Join(l.Dir, "node1"))
	if err := errors.Join(os.Mkdir(memory, 0o755), l.StopAll()); err != nil {
		t.Fatal(err)
	}
	if os.Remove(memory) == nil {
		t.Errorf("a stop left %s", memory)
	}
}

func TestClusterDiesWithItsProgram(t *testing.T) {
	t.Parallel()
	l := cluster(t) // to clean up, should it not
	cmd := exec.Command(os.Args[0], "parent", l.Dir)
	cmd.Env = append(os.Environ(), helperEnv+"=1")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line := make([]byte, 3)
	_, err = io.ReadFull(out, line)
	if err != nil || string(line) != "up\n" {
		cmd.Process.Kill()
		cmd.Wait()
		t.Fatalf("%q, %v", line, err)
	}
	var nodes []*proc.Process
	for i := 1; i <= 3; i++ {
		nodes = append(nodes, holdNode(t, l, i))
	}
	cmd.Process.Kill()
	cmd.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, p := range nodes {
		if err := p.Wait(ctx); err != nil {
			t.Fatal(err)
		}
	}
}

func TestWait(t *testing.T) {
	t.Parallel()
	l := cluster(t, "serve")
	f, err := l.open()
	if err != nil {
		t.Fatal(err)
	}
	helper := func(args ...string) []string {
		return append([]string{"/usr/bin/env", helperEnv + "=1", os.Args[0]}, args...)
	}
	if _, err := f.Wait(t.Context(), helper("hang")); err == nil || !strings.Contains(err.Error(), "not started") {
		t.Fatalf("nothing runs: %v", err)
	}
	mustStart(t, l)
	await(t, l, "ready")

	out, err := f.Wait(t.Context(), []string{"/bin/echo", "{peers:7}"})
	if err != nil || string(out) != "127.0.0.11:7,127.0.0.12:7,127.0.0.13:7\n" {
		t.Fatalf("%q, %v", out, err)
	}
	if _, err := f.Wait(t.Context(), []string{"/bin/echo", "{id}"}); err == nil {
		t.Fatal("{id} in a command for all nodes")
	}
	for _, argv := range [][]string{{"no-such-program-at-all"}, {"./no/such/program"}} {
		if _, err := f.Wait(t.Context(), argv); err == nil {
			t.Fatalf("%v ran", argv)
		}
	}
	if _, err := f.Wait(t.Context(), helper("no")); err == nil || err.Error() != "no leader yet" {
		t.Fatalf("a failure: %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := f.Wait(ctx, helper("hang")); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("no end: %v", err)
	}

	// A node's end cuts the wait short.
	begun := filepath.Join(t.TempDir(), "begun")
	if err := unix.Mkfifo(begun, 0o600); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() {
		_, err := f.Wait(t.Context(), []string{"/bin/sh", "-c", `echo x >"$0"; sleep 1000`, begun})
		ended <- err
	}()
	if _, err := os.ReadFile(begun); err != nil { // returns once the command runs
		t.Fatal(err)
	}
	if err := l.Kill(2); err != nil {
		t.Fatal(err)
	}
	err = <-ended
	if list := NodeErrors(err); len(list) != 1 || list[0].Node != 2 || !strings.Contains(err.Error(), "ready") {
		t.Fatalf("%v, want node 2 and its log", err)
	}
}

func TestLogs(t *testing.T) {
	t.Parallel()
	l := cluster(t, "echo", "node", "{id}")
	f, err := l.open()
	if err != nil {
		t.Fatal(err)
	}
	err = f.Logs(t.Context(), 1, io.Discard)
	if list := NodeErrors(err); len(list) != 3 {
		t.Fatalf("logs of nothing: %v", err)
	}
	mustStart(t, l)
	await(t, l, "ready")
	var b bytes.Buffer
	if err := f.Logs(t.Context(), 1, &b); err != nil {
		t.Fatal(err)
	}
	if b.String() != "node1 | ready\nnode2 | ready\nnode3 | ready\n" {
		t.Fatalf("%q", b.String())
	}

	// A new start keeps one old log.
	l.Argv = append(l.Argv, "again")
	if err := errors.Join(l.Stop(2), l.Start(2)); err != nil {
		t.Fatal(err)
	}
	if got, want := awaitLogs(t, f.Only(2), "ready"), "node2 | node 2 again\n"; !strings.HasPrefix(got, want) {
		t.Fatalf("the new log is %q, want it to begin with %q", got, want)
	}
	old, err := os.ReadFile(filepath.Join(l.Dir, "node2.log.1"))
	if err != nil || !strings.HasPrefix(string(old), "node 2\n") {
		t.Fatalf("old log %q, %v", old, err)
	}
	if err := errors.Join(l.Stop(2), l.Start(2)); err != nil {
		t.Fatal(err)
	}
	if archived, err := os.ReadFile(filepath.Join(l.Dir, "node2.log.2")); string(archived) != string(old) {
		t.Fatalf("archived log %q, %v", archived, err)
	}
}

// Not in parallel: tests beside it would take the ports that are free.
func TestFreePorts(t *testing.T) {
	hosts := inventory.Default().Hosts()
	ports, err := FreePorts(20, hosts...)
	if err != nil || len(ports) != 20 {
		t.Fatal(ports, err)
	}
	seen := make(map[int]bool)
	for _, p := range ports {
		if seen[p] {
			t.Fatalf("port %d twice", p)
		}
		seen[p] = true
		for _, h := range hosts {
			l, err := net.Listen("tcp", inventory.HostPort(h, p))
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
		}
	}
	if _, err := FreePorts(1, "127.0.0.11", "192.0.2.1"); err == nil {
		t.Fatal("an address of another host")
	}
	if _, err := FreePorts(1); err == nil {
		t.Fatal("no hosts")
	}
}

func TestProcessWaitGivesUp(t *testing.T) {
	t.Parallel()
	p := stranger(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.Wait(ctx); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	// The given-up wait does not spoil the next.
	ended := make(chan error)
	go func() { ended <- p.Wait(t.Context()) }()
	if err := p.Signal(9); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; err != nil || !p.Exited() {
		t.Fatal(err, p.Exited())
	}
	if err := p.Signal(9); err != nil && !errors.Is(err, proc.ErrGone) {
		t.Fatal(err)
	}
}

func TestTaskIsEndedBySignalFirst(t *testing.T) {
	t.Parallel()
	l, err := agent.NewHost(t.TempDir(), "run", "")
	if err != nil {
		t.Fatal(err)
	}
	signals := make(chan unix.Signal, 1)
	out := newAwaitLine("up")
	run := func(script string, r *wire.Reply) error {
		return l.Run(t.Context(), wire.Request{Command: wire.Command{Argv: []string{"/bin/sh", "-c", script}}, Stdout: out, Signals: signals}, r)
	}
	var r wire.Reply
	done := make(chan error, 1)
	go func() { done <- run(`trap 'kill $!; exit 5' INT; sleep 1000 & echo up; wait`, &r) }()
	<-out.got
	signals <- unix.SIGINT
	if err := <-done; err != nil || r.ExitStatus != 5 || time.Since(r.Started) > time.Hour {
		t.Fatalf("%+v, %v", r, err)
	}
	// An end by a signal has a status of its own.
	if err := run("kill -9 $$", &r); err != nil || r.ExitStatus != 128+9 {
		t.Fatalf("%+v, %v", r, err)
	}
}
