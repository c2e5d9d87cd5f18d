package control

import (
	"bytes"
	"context"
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

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/hint"
)

var idleServer = StartRequest{Command: []string{"sleep", "300"}, Settle: time.Millisecond}

// TestMain also lets this program stand in for bin/fleet, and for a caller that a test kills.
func TestMain(m *testing.M) {
	ctx := context.Background()
	var err error
	switch os.Args[min(1, len(os.Args)-1)] {
	case "undo":
		err = ServeUndo(ctx, os.Stdin)
	case "lease":
		err = HoldLease(ctx, os.Stdin, os.Stdout)
	case "start-forever":
		request := idleServer
		request.Ready = []string{"sh", "-c", ": >waiting; exec sleep 300"}
		err = targetIn(os.Args[2], "p").Start(ctx, request)
	case "pause-forever":
		_, err = targetIn(os.Args[2], "p").Pause(ctx, time.Hour)
	default:
		m.Run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func targetIn(root, product string, env ...string) Target {
	self, _ := os.Executable()
	vars := append([]string{"PATH=" + os.Getenv("PATH"), "GORACE=atexit_sleep_ms=0"}, env...)
	return Target{Root: root, Product: product, Program: self, Env: proc.Environment{Vars: vars, Dir: root}}
}

// newTarget returns one whose nodes do not outlive the test.
func newTarget(t *testing.T, root, product string, env ...string) Target {
	target := targetIn(root, product, env...)
	t.Cleanup(func() {
		if err := target.Stop(context.Background(), StopRequest{}); err != nil {
			t.Error(err)
		}
	})
	return target
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func statuses(t *testing.T, target Target) []wire.Status {
	t.Helper()
	all, err := target.Status(t.Context())
	must(t, err)
	return all
}

func awaitStates(t *testing.T, target Target, want ...wire.State) {
	t.Helper()
	var got []wire.State
	if proc.UntilTimeout(t.Context(), time.Minute, func() bool {
		got = nil
		for _, status := range statuses(t, target) {
			got = append(got, status.State)
		}
		return slices.Equal(got, want)
	}) != nil {
		t.Fatalf("the nodes are %v, want %v", got, want)
	}
}

// Each request has its own size, variables, folder and hints, whatever this process has.
func TestProductsShareNoEnvironment(t *testing.T) {
	t.Setenv("CLUSTER", "7")
	t.Setenv("ONLY_HERE", "1")
	root := t.TempDir()
	must(t, os.WriteFile(filepath.Join(root, "server"), []byte("#!/bin/sh\necho $WHO$ONLY_HERE $TOKEN >seen; echo $TOKEN\nexec sleep 300\n"), 0o755))
	sizes := map[string]int{"a": 1, "b": 3}
	var both sync.WaitGroup
	targets := map[string]Target{}
	for product, size := range sizes {
		target := newTarget(t, root, product, "WHO="+product, fmt.Sprint("CLUSTER=", size), hint.ProductEnv+"=./"+product, "TOKEN=hunter2-"+product)
		targets[product] = target
		both.Go(func() {
			ready := []string{"sh", "-c", "until [ -s run/$WHO/node1.log ]; do sleep 0.01; done"}
			if err := target.Start(t.Context(), StartRequest{Command: []string{"./server"}, Ready: ready, Settle: time.Millisecond}); err != nil {
				t.Error(err)
			}
		})
	}
	both.Wait()
	for product, target := range targets {
		if got := len(statuses(t, target)); got != sizes[product] {
			t.Errorf("%s has %d nodes, want %d", product, got, sizes[product])
		}
		seen, _ := os.ReadFile(filepath.Join(root, "run", product, "node1/seen"))
		if want := product + " hunter2-" + product + "\n"; string(seen) != want {
			t.Errorf("the server of %s saw %q, want %q", product, seen, want)
		}
		var log bytes.Buffer
		target.Stdout = &log
		if err := target.Logs(t.Context(), -1); err != nil || log.Len() == 0 || strings.Contains(log.String(), "hunter2") {
			t.Errorf("the log is %q (%v), want it with the token masked", &log, err)
		}
		err := target.Start(t.Context(), idleServer)
		if want := "raftrig ./" + product + " restart"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want the advice %q", err, want)
		}
	}
}

func TestPrivateFleetReplacesTheInventory(t *testing.T) {
	target := targetIn(t.TempDir(), "p", "NODE1=127.0.0.21", "NODE2=127.0.0.22", "NODE3=127.0.0.23", "CLIENT=127.0.0.20")
	if got, err := target.Hosts(false); err != nil || got[0] != "127.0.0.21" {
		t.Errorf("got %v (%v), want the hosts of the environment", got, err)
	}
	must(t, os.Mkdir(filepath.Join(target.Root, "run"), 0o755))
	must(t, os.WriteFile(filepath.Join(target.Root, "run/.env"), []byte("NODE1=127.0.0.31\nCLIENT=127.0.0.30\n"), 0o644))
	if got, err := target.Hosts(false); !slices.Equal(got, []string{"127.0.0.31"}) {
		t.Errorf("got %v (%v), want only the private fleet's host", got, err)
	}
}

// The caller keeps the descriptor, because it may be the job server of make.
func TestNodesInheritNoDescriptor(t *testing.T) {
	target := newTarget(t, t.TempDir(), "p", "CLUSTER=1")
	inherited, err := unix.Open(filepath.Join(target.Root, "inherited"), unix.O_CREAT|unix.O_RDWR, 0o600)
	must(t, err)
	defer unix.Close(inherited)
	must(t, target.Start(t.Context(), idleServer))
	links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", statuses(t, target)[0].PID))
	for _, link := range links {
		if file, _ := os.Readlink(link); filepath.Base(file) == "inherited" {
			t.Errorf("the node has %s open", file)
		}
	}
	if flags, err := unix.FcntlInt(uintptr(inherited), unix.F_GETFD, 0); flags != 0 || err != nil || len(links) < 3 {
		t.Errorf("the caller's descriptor has flags %d (%v), want 0; the node has %d, want at least 3", flags, err, len(links))
	}
}

// A client that replaced the caller would be the nodes' parent.
func TestCallerKnowsOfItsNodes(t *testing.T) {
	target := newTarget(t, t.TempDir(), "p", "CLUSTER=1")
	must(t, target.Start(t.Context(), idleServer))
	if !proc.HasChildren() {
		t.Error("a node is running, but HasChildren is false")
	}
	must(t, target.Stop(t.Context(), StopRequest{}))
	must(t, proc.UntilTimeout(t.Context(), time.Minute, func() bool { return !proc.HasChildren() }))
}

func awaitFile(t *testing.T, path string) {
	if err := proc.UntilTimeout(t.Context(), time.Minute, func() bool { return unix.Access(path, unix.F_OK) == nil }); err != nil {
		t.Errorf("%s: %v", path, err)
	}
}

// startSecond leaves a cluster of which only node 2 runs.
func startSecond(t *testing.T) Target {
	target := newTarget(t, t.TempDir(), "p")
	second := target
	second.Nodes = Node(2)
	must(t, second.Start(t.Context(), idleServer))
	return target
}

func TestInterruptedStartStopsOnlyItsOwnNodes(t *testing.T) {
	target := startSecond(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	go func() {
		awaitFile(t, filepath.Join(target.Root, "waiting"))
		interrupt()
	}()
	request := idleServer
	request.Ready = []string{"sh", "-c", ": >waiting; exec sleep 300"}
	if err := target.Start(ctx, request); !errors.Is(err, ErrInterrupted) {
		t.Errorf("got %v, want %v", err, ErrInterrupted)
	}
	awaitStates(t, target, wire.Down, wire.Running, wire.Down)
}

// startCaller runs a request in another process. kill ends its whole process group.
func startCaller(t *testing.T, target Target, request string) (kill func()) {
	cmd := exec.Command(target.Program, request, target.Root)
	cmd.SysProcAttr = &unix.SysProcAttr{Setpgid: true}
	must(t, cmd.Start())
	kill = sync.OnceFunc(func() {
		_ = unix.Kill(-cmd.Process.Pid, unix.SIGKILL)
		_ = cmd.Wait()
	})
	t.Cleanup(kill)
	return kill
}

func TestKilledStartStopsOnlyItsOwnNodes(t *testing.T) {
	target := startSecond(t)
	kill := startCaller(t, target, "start-forever")
	awaitFile(t, filepath.Join(target.Root, "waiting"))
	awaitStates(t, target, wire.Running, wire.Running, wire.Running)
	kill()
	awaitStates(t, target, wire.Down, wire.Running, wire.Down)
}

func TestKilledPauseEnds(t *testing.T) {
	target := newTarget(t, t.TempDir(), "p", "CLUSTER=1")
	must(t, target.Start(t.Context(), idleServer))
	kill := startCaller(t, target, "pause-forever")
	awaitStates(t, target, wire.Stopped)
	kill()
	awaitStates(t, target, wire.Running)
}

func TestLeaseCleansUp(t *testing.T) {
	root := filepath.Join(t.TempDir(), "j\xf6rg") // not UTF-8
	must(t, os.Mkdir(root, 0o755))
	target := newTarget(t, root, "p", "CLUSTER=1")
	path := func(name string) string { return filepath.Join(target.Root, name) }
	for _, name := range []string{"data1", "marker", "pending"} {
		must(t, os.WriteFile(path(name), []byte("x"), 0o644))
	}
	lease, err := TakeLease(t.Context(), target, LeaseRequest{
		Remove: []string{"data{id}"}, AfterStop: []string{"touch", "stopped"}, Marker: path("marker"), Pending: path("pending"),
	}, nil)
	must(t, err)
	// The node starts later, so it must not hold the lease's pipe open.
	must(t, errors.Join(target.Start(t.Context(), idleServer), lease.Err()))
	lease.End()
	awaitStates(t, target, wire.Down)
	for name, want := range map[string]bool{"data1": false, "marker": false, "stopped": true, "pending": true} {
		if text, err := os.ReadFile(path(name)); (err == nil) != want || len(text) > 0 {
			t.Errorf("%s has %q (%v), want it to exist and be empty: %v", name, text, err, want)
		}
	}
}

// A local client is started directly, and can ask for faults without the caller.
func TestLocalClient(t *testing.T) {
	target := targetIn(t.TempDir(), "p", "CLUSTER=1", wire.FaultsEnv+"=stale")
	client, err := target.Client(t.Context(), ClientRequest{Command: []string{"echo", "{peers}", "--", "A=b"}})
	must(t, err)
	if want := []string{"echo", "127.0.0.11", "--", "A=b"}; !slices.Equal(client.Argv, want) || client.Dir != target.Root {
		t.Errorf("got %q in %s, want %q in the root", client.Argv, client.Dir, want)
	}
	faults := slices.DeleteFunc(client.Env, func(pair string) bool { return !strings.HasPrefix(pair, wire.FaultsEnv+"=") })
	if len(faults) != 1 || !strings.Contains(faults[0], target.Program) {
		t.Errorf("got %q, want one command with %s", faults, target.Program)
	}
}

func TestReport(t *testing.T) {
	on := func(node int, text string) error { return &fleet.NodeError{Node: node, Err: errors.New(text)} }
	for _, c := range []struct {
		err    error
		text   string
		status int
	}{
		{errors.Join(on(1, "a"), on(2, "b"), on(3, "a"), on(0, "a")), "fleet: node 1, 3, client: a\nfleet: node 2: b\n", exit.Failure},
		{exit.Usagef("wrong"), "fleet: wrong\n", exit.Usage},
		{context.Canceled, "fleet: interrupted\n", exit.Interrupted},
		{&fleet.NodeError{Node: 1, Err: unix.EPIPE}, "", 141},
		{errors.New("no hunter2hunter2"), "fleet: no REDACTED\n", exit.Failure},
	} {
		var text bytes.Buffer
		status := Reporter{Stderr: &text, Commands: []string{"--password", "hunter2hunter2"}}.Report(t.Context(), c.err)
		if text.String() != c.text || status != c.status {
			t.Errorf("got %q and status %d, want %q and %d", &text, status, c.text, c.status)
		}
	}
}
