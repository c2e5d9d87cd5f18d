// Package controltest lets tests of whole commands see their requests to the fleet without
// starting any node.
package controltest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet/control"
	"raftrig/internal/host/supervisor"
	"raftrig/internal/host/wire"
)

// UseScript has this process hand each request to the root's bin/fleet, which the test has replaced
// by a script. The script gets the request as words, and may print them or fail.
func UseScript() {
	control.Open = func(t control.Target) control.Controller { return script{t} }
}

type script struct{ target control.Target }

// flag returns a name with its value, or nothing for the zero value.
func flag[T comparable](name string, value T) []string {
	var zero T
	switch any(value) {
	case any(zero):
		return nil
	case true:
		return []string{name}
	}
	return []string{name, fmt.Sprint(value)}
}

func (s script) run(ctx context.Context, verb string, args ...[]string) error {
	t := s.target
	words := slices.Concat([]string{verb}, flag("-product", t.Product), flag("-nodes", t.Nodes), slices.Concat(args...))
	cmd := exec.CommandContext(ctx, filepath.Join(t.Root, "bin/fleet"), words...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = t.Env.Dir, t.Env.Vars, t.Stdout, t.Stderr
	err := cmd.Run()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok && failed.Sys().(syscall.WaitStatus).Signal() == syscall.SIGPIPE {
		return syscall.EPIPE
	}
	return err
}

func command(argv []string) []string {
	if argv == nil {
		return nil
	}
	return append([]string{"--"}, argv...)
}

func (s script) Start(ctx context.Context, r control.StartRequest) error {
	var env []string
	for _, pair := range r.Env {
		env = append(env, "-e", pair)
	}
	setup := ""
	if r.Setup != nil {
		setup = filepath.Join(s.target.Root, "run", s.target.Product, "setup-"+strconv.Itoa(os.Getpid()))
		text, err := json.Marshal(r.Setup)
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(setup), 0o755), os.WriteFile(setup, text, 0o600)); err != nil {
			return err
		}
		defer os.Remove(setup)
	}
	return s.run(ctx, "start", env, flag("-settle", r.Settle), flag("-beside", r.Sidecar), flag("-setup", setup), flag("-port", r.Port),
		flag("-data", r.Data), flag("-claim", r.Claim), flag("-options", r.Options), command(r.Command), command(r.Ready))
}

func (s script) Stop(ctx context.Context, r control.StopRequest) error {
	return s.run(ctx, "stop", flag("-again", r.KeepSize), flag("-timeout", r.Grace), flag("-last", r.Last))
}

func (s script) Restart(ctx context.Context) error { return s.run(ctx, "restart") }

func (s script) Signal(ctx context.Context, sig unix.Signal) error {
	return s.run(ctx, "signal", []string{strings.TrimPrefix(unix.SignalName(sig), "SIG")})
}

func (s script) Pause(ctx context.Context, d time.Duration) ([]time.Duration, error) {
	return []time.Duration{d}, s.run(ctx, "signal", flag("-for", d), []string{"STOP"})
}

// errUnknown leaves the hosts and their processes unknown, so that no command relies on them.
var errUnknown = errors.New("a script has no hosts")

func (script) Hosts(bool) ([]string, error)                  { return nil, errUnknown }
func (script) Status(context.Context) ([]wire.Status, error) { return nil, errUnknown }

func (s script) PrintStatus(ctx context.Context) error { return s.run(ctx, "status") }

func (s script) CheckCurrent(ctx context.Context) error {
	return s.run(ctx, "status", []string{"-current"})
}

func (s script) Logs(ctx context.Context, lines int) error {
	const byDefault = 20
	if lines == byDefault {
		return s.run(ctx, "logs")
	}
	return s.run(ctx, "logs", []string{"-n", strconv.Itoa(lines)})
}

func (s script) Exec(ctx context.Context, r control.ExecRequest) error {
	return s.run(ctx, "exec", flag("-timeout", r.Timeout), command(r.Command))
}

func (s script) Client(_ context.Context, r control.ClientRequest) (supervisor.Program, error) {
	return s.target.Relay(r), nil
}

func (s script) Push(ctx context.Context, files ...string) error { return s.run(ctx, "push", files) }
func (s script) Pull(ctx context.Context, paths ...string) error { return s.run(ctx, "pull", paths) }

func (s script) RemoveData(ctx context.Context, folders ...string) error {
	return s.run(ctx, "remove-data", folders)
}

func (s script) PullStranded(ctx context.Context) error {
	return s.run(ctx, "pull", []string{"-stranded"})
}

func (s script) MeasureRTT(ctx context.Context, asJSON bool) error {
	return s.run(ctx, "rtt", []string{"-save"}, flag("-json", asJSON))
}

func (s script) NetnsUp(ctx context.Context, r control.NetnsRequest) error {
	return s.run(ctx, "netns", []string{"up"}, flag("-rtt", r.RTT), flag("-name", r.Name))
}

func (s script) NetnsDown(ctx context.Context, r control.NetnsRequest) error {
	return s.run(ctx, "netns", []string{"down"}, flag("-name", r.Name))
}

// Partition shows its nodes even if there are none, because it requires them.
func (s script) Partition(ctx context.Context) error {
	nodes := s.target.Nodes
	s.target.Nodes = ""
	return s.run(ctx, "partition", []string{"-nodes", string(nodes)})
}

func (s script) Heal(ctx context.Context) error { return s.run(ctx, "heal") }
