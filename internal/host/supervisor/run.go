package supervisor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/emulator"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/started"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/envargs"
	"raftrig/internal/system/parent"
	"raftrig/internal/text/secret"
)

// Program is a command that is ready to run on this host.
type Program struct {
	Argv []string
	// Env is its whole environment, and Dir its working directory.
	Env []string
	Dir string
	// Netns is the name of its network namespace, or "" for that of this process.
	Netns string
}

// Prepare resolves a request's command for a caller that runs it itself.
func (l *Host) Prepare(req wire.Request) (Program, error) {
	argv, err := l.expand(req)
	if err != nil {
		return Program{}, err
	}
	env := proc.Environment{Vars: l.environ(req), Dir: l.Root}
	path, err := env.LookPath(argv[0])
	if err != nil {
		return Program{}, err
	}
	if strings.Contains(argv[0], "/") { // the caller may work in another folder
		argv[0] = path
	}
	netns := inventory.Namespace(l.Namespaces, req.Node)
	// A namespace that cannot be entered is the fleet's failure, and not the program's.
	_, err = proc.InNetns(netns, func() (any, error) { return nil, nil })
	return Program{Argv: argv, Env: env.Environ(), Dir: l.Root, Netns: netns}, err
}

// Become replaces this process by the program.
func (p Program) Become() error {
	if err := os.Chdir(p.Dir); err != nil {
		return err
	}
	// exec keeps the namespace of the thread that calls it.
	_, err := proc.InNetns(p.Netns, func() (any, error) { return nil, Exec(p.Argv, p.Env) })
	return err
}

// Exec replaces this process by a command, which keeps the parent-death signal.
func Exec(argv, env []string) error {
	path, err := exec.LookPath(argv[0])
	if err != nil {
		return err
	}
	argv, env = envargs.Hide(argv, env)
	return fmt.Errorf("exec %s: %w", path, parent.Exec(path, argv, env))
}

// environ is the inherited environment, with the members and the conditions of the request's cluster.
func (l *Host) environ(req wire.Request) []string {
	inherited := slices.DeleteFunc(l.Env.Environ(), func(v string) bool {
		key, _, _ := strings.Cut(v, "=")
		return key == started.Env || key == secret.Env || key == inventory.MembersEnv || key == inventory.SparesEnv || key == emulator.ConditionsEnv || key == emulator.DirEnv
	})
	return slices.Concat(inherited, req.Inv.ClientEnv(), l.emulationEnv(req.Inv), req.Command.Env)
}

// Run runs a command in the root and waits for it. An error means that it did
// not run to its end.
func (l *Host) Run(ctx context.Context, req wire.Request, r *wire.Reply) error {
	argv, err := l.expand(req)
	if err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	path, err := proc.Environment{Vars: l.Env.Vars, Dir: l.Root}.LookPath(argv[0])
	if err != nil {
		return err
	}
	cmd := exec.Command(path, argv[1:]...)
	cmd.Args[0] = argv[0]
	cmd.Dir = l.Root
	cmd.Env = l.environ(req)
	envargs.HideIn(cmd)
	cmd.Stdout, cmd.Stderr = req.Stdout, req.Stderr
	// A child that keeps its output open does not hold up its parent's end.
	cmd.WaitDelay = 5 * time.Second
	var asks *os.File
	if req.Faults {
		far, err := (*os.File)(nil), error(nil)
		if asks, far, err = socketPair(); err != nil {
			return err
		}
		defer asks.Close()
		defer far.Close()
		cmd.ExtraFiles = []*os.File{far}
		cmd.Env = append(cmd.Env, wire.FaultsEnv+"=3")
		go io.Copy(req.Said, asks)
	}
	// What runs it may be killed: it is then asked to end as well.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGTERM}
	begun := time.Now()
	id, ended, err := proc.Launch(cmd, inventory.Namespace(l.Namespaces, req.Node))
	if err != nil {
		return err
	}
	r.Started = begun
	for running := true; running; {
		select {
		case <-ended:
			running = false
		case answer := <-req.Answers:
			if asks != nil {
				_, _ = asks.Write(answer)
			}
		case sig := <-req.Signals:
			if members, err := id.Session(); err == nil {
				_ = proc.SignalAll(members, sig)
				proc.CloseAll(members)
			}
		case <-ctx.Done():
			if _, err := proc.EndSession(context.WithoutCancel(ctx), id, req.Signal, req.Grace); err != nil {
				return errors.Join(ctx.Err(), err)
			}
			<-ended
			running, err = false, ctx.Err()
		}
	}
	r.ExitStatus = cmd.ProcessState.ExitCode()
	if ws := cmd.ProcessState.Sys().(syscall.WaitStatus); ws.Signaled() {
		r.ExitStatus = 128 + int(ws.Signal())
	}
	return err
}

func socketPair() (near, far *os.File, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	return os.NewFile(uintptr(fds[0]), "asks"), os.NewFile(uintptr(fds[1]), "fleet"), nil
}
