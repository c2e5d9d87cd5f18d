package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fleet/agent"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/internal/host/proc"
)

// The test binary is also the servers that the tests run: with this variable
// set it does what its first argument says.
const helperEnv = "FLEET_TEST_HELPER"

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "agent" {
		// Pushed as bin/fleet, the test binary is what the other hosts run.
		time.AfterFunc(5*time.Minute, func() { os.Exit(99) })
		signal.Ignore(syscall.SIGPIPE)
		if err := agent.Agent(os.Stdin, os.Stdout, filepath.Dir(filepath.Dir(os.Args[0]))); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "inside" {
		netem.AloneInside(os.Args[2])
	}
	if os.Getenv(helperEnv) != "" {
		// Whatever happens to the test, its servers do not stay.
		time.AfterFunc(5*time.Minute, func() { os.Exit(99) })
		helper(os.Args[1], os.Args[2:])
		return
	}
	os.Exit(m.Run())
}

func helper(mode string, args []string) {
	fail := func(err error) {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	switch mode {
	case "serve": // ADDR...
		for _, addr := range args {
			if _, err := net.Listen("tcp", addr); err != nil {
				fail(err)
			}
		}
		fmt.Println("ready")
		select {}
	case "echo": // ARG...
		fmt.Println(strings.Join(args, " "))
		wd, _ := os.Getwd()
		fmt.Println("in", wd)
		fmt.Println("env", os.Getenv("FLEET_TEST_EXTRA"))
		fmt.Println("ready")
		select {}
	case "stubborn":
		signal.Ignore(syscall.SIGTERM)
		fmt.Println("ready")
		select {}
	case "die":
		fmt.Println("first line")
		fmt.Fprintln(os.Stderr, "cannot \x1b[31mgo on")
		os.Exit(7)
	case "quit":
		os.Exit(0)
	case "fork": // has a stubborn child in its group and session
		child := exec.Command(os.Args[0], "stubborn")
		child.Stdout = os.Stdout // the child says ready
		if err := child.Start(); err != nil {
			fail(err)
		}
		select {}
	case "parent": // DIR: a program with a cluster of its own
		l := &Local{Dir: args[0], Argv: []string{os.Args[0], "serve"}, Settle: time.Millisecond}
		if err := l.StartAll(); err != nil {
			fail(err)
		}
		fmt.Println("up")
		select {}
	case "client": // FILE STATUS: as a load generator, writes its record when told to stop
		stop := make(chan os.Signal, 1)
		signal.Notify(stop, syscall.SIGINT)
		fmt.Fprintln(os.Stderr, "live line", os.Getpid())
		sig := <-stop
		fmt.Println("summary after", sig)
		if err := os.MkdirAll(filepath.Dir(args[0]), 0o755); err != nil {
			fail(err)
		}
		if err := os.WriteFile(args[0], []byte("record\n"), 0o644); err != nil {
			fail(err)
		}
		exit, _ := strconv.Atoi(args[1])
		os.Exit(exit)
	case "delay": // NAMESPACE CONFIG
		fail(netem.Emulate(args[0], args[1], os.Stdout))
	case "write": // FILE: as a log, a line and a sync at a time; says each that took long
		f, err := os.Create(args[0])
		if err != nil {
			fail(err)
		}
		fmt.Println("ready")
		for {
			_, err := f.WriteString("line\n")
			if err = errors.Join(err, f.Sync()); err != nil {
				fail(err)
			}
			time.Sleep(time.Millisecond)
		}
	case "burn":
		fmt.Println("ready")
		for n := 1; n != 0; n += 2 { // never
		}
	case "faults": // ENV ROOT DIR: as fleet faults
		inv, err := inventory.Load(args[0])
		if err != nil {
			fail(err)
		}
		f, err := Open(inv, args[1], args[2])
		if err != nil {
			fail(err)
		}
		if err := fault.Serve(f.Faults(), fault.Stream{ReadCloser: os.Stdin, WriteCloser: os.Stdout}); err != nil {
			fail(err)
		}
		os.Exit(0)
	case "alone": // ROOT COMMAND...
		os.Unsetenv(helperEnv)
		a := netem.Alone{Root: args[0], Netns: netem.Netns{Prefix: "raftrig", Nodes: 3}, Argv: args[1:], Inside: []string{os.Args[0], "inside"}}
		exit, err := a.Run(context.Background())
		if err != nil {
			fmt.Println("none to be had:", err)
		}
		os.Exit(exit)
	case "hurt": // FAULT: as the client of a run
		var x fault.Fault
		m, err := fault.ByFleet()
		if err == nil {
			err = json.Unmarshal([]byte(args[0]), &x)
		}
		if err == nil {
			_, err = m.Begin(context.Background(), x)
		}
		if err != nil {
			fail(err)
		}
		fmt.Println("there")
		select {}
	case "no":
		fmt.Fprintln(os.Stderr, "no leader yet")
		os.Exit(1)
	case "hang":
		select {}
	default:
		fail(errors.New("helper: " + mode))
	}
}

// cluster gives a cluster of helpers that leaves nothing behind.
func cluster(t *testing.T, argv ...string) *Local {
	t.Helper()
	l := &Local{
		Dir:    t.TempDir(),
		Argv:   append([]string{os.Args[0]}, argv...),
		Env:    []string{helperEnv + "=1", "FLEET_TEST_EXTRA=x=y z", "GORACE=atexit_sleep_ms=0"},
		Settle: time.Millisecond,
		Grace:  time.Minute,
	}
	t.Cleanup(func() {
		l.Grace = 10 * time.Millisecond
		if err := l.StopAll(); err != nil {
			t.Errorf("clean up: %v", err)
		}
	})
	return l
}

// await returns once the logs of the nodes hold a line that ends with want.
func await(t *testing.T, l *Local, want string, nodes ...int) {
	t.Helper()
	f, err := l.open(nodes...)
	if err != nil {
		t.Fatal(err)
	}
	awaitLogs(t, f, want)
}

// awaitLogs returns the logs of all nodes once each has a line that ends with want.
func awaitLogs(t *testing.T, f *Fleet, want string) string {
	t.Helper()
	var all strings.Builder
	for _, n := range f.Nodes {
		var log strings.Builder
		if err := proc.UntilTimeout(t.Context(), time.Minute, func() bool {
			log.Reset()
			return f.Only(n.ID).Logs(t.Context(), -1, &log) == nil && strings.Contains(log.String(), want+"\n")
		}); err != nil {
			t.Fatalf("the log of node %d is %q, want a line %q", n.ID, &log, want)
		}
		all.WriteString(log.String())
	}
	return all.String()
}

// stranger starts a process, in a session of its own, that is no node.
func stranger(t *testing.T) *proc.Process {
	t.Helper()
	cmd := exec.Command(os.Args[0], "hang")
	cmd.Env = append(os.Environ(), helperEnv+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	id, ended, err := proc.Launch(cmd, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		<-ended
	})
	return hold(t, id)
}

// holdPID takes hold of a process: its number names no other until the test ends.
func holdPID(t *testing.T, pid int) *proc.Process {
	t.Helper()
	id, err := proc.Identify(pid)
	if err != nil {
		t.Fatal(err)
	}
	return hold(t, id)
}

// hold takes hold of a process, to see its end later.
func hold(t *testing.T, id proc.Identity) *proc.Process {
	t.Helper()
	p, err := id.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}
