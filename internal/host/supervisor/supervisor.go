// Package supervisor starts, stops and inspects node processes on this host.
package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/files"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/cores"
	"raftrig/internal/text/secret"
)

// ErrOther says that a node was stopped or started since, and is not the one to start again.
var ErrOther = errors.New("another process")

// remedies are for programs that a product needs on its hosts.
var remedies = map[string]string{"java": " (raftrig aeron provision does)"}

// logTailLines is how much of a log goes into an error.
const logTailLines = 5

// Host is the transport to processes on this host.
type Host struct {
	Root string // absolute
	Dir  string // absolute
	// Namespaces begins the names of the hosts' network namespaces; empty when
	// all are in this one.
	Namespaces string
	Disk       string // Inventory.NodeDisk
	// Env is what nodes and commands inherit.
	Env proc.Environment
	// Recover, if set, undoes leftover faults before a node is started or stopped.
	Recover func(inventory.Node) error
}

// File is the path of a node's file in the run directory.
func (l *Host) File(n inventory.Node, suffix string) string {
	return filepath.Join(l.Dir, n.Name()+suffix)
}

// expand gives the request's command line for this host.
func (l *Host) expand(req wire.Request) ([]string, error) {
	return l.expander(req).Expand(req.Command.Argv)
}

func (l *Host) expander(req wire.Request) inventory.Expander {
	home, _ := os.UserHomeDir()
	return inventory.Expander{Inv: req.Inv, Node: req.Node, Root: l.Root, Dir: l.File(req.Node, ""), Home: home, Cores: cores.Available(), Setup: req.Command.Setup}
}

// Lock keeps a second start or stop of the node out until unlock.
func (l *Host) Lock(ctx context.Context, n inventory.Node) (unlock func(), err error) {
	f, err := os.OpenFile(l.File(n, ".lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	busy := proc.Until(ctx, func() bool {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		return err != unix.EWOULDBLOCK
	})
	switch {
	case busy != nil:
		err = fmt.Errorf("another start or stop is in progress: %w", busy)
	case err != nil:
		err = fmt.Errorf("%s: flock: %w", f.Name(), err)
	default:
		return func() { f.Close() }, nil
	}
	f.Close()
	return nil, err
}

func (l *Host) Start(ctx context.Context, req wire.Request) (wire.Status, error) {
	n := req.Node
	argv, err := l.expand(req)
	if err != nil {
		return wire.Status{}, err
	}
	// The process works in its own directory, so its program is looked up
	// before it goes there.
	path, err := l.Env.LookPath(argv[0])
	if errors.Is(err, exec.ErrNotFound) {
		return wire.Status{}, fmt.Errorf("%s is not on this host's PATH: install it there%s", argv[0], remedies[argv[0]])
	}
	if err == nil {
		err = os.MkdirAll(l.File(n, ""), 0o755)
	}
	if err == nil && l.Disk != "" && !n.IsClient() && files.Device(l.File(n, "")) == files.Device(l.Dir) {
		err = l.mountDisk(n)
	}
	if err != nil {
		return wire.Status{}, err
	}
	unlock, err := l.Lock(ctx, n)
	if err != nil {
		return wire.Status{}, err
	}
	defer unlock()
	if was := req.Again; was.PID > 0 {
		if pf, err := proc.ReadPIDFile(l.File(n, ".pid")); err != nil || pf.Identity != was {
			return wire.Status{}, ErrOther
		}
	}
	if err := l.recover(n); err != nil {
		return wire.Status{}, err
	}
	if err := l.mayStart(n, argv); err != nil {
		if running, ok := errors.AsType[*wire.RunningError](err); ok && running.Differs == "" {
			running.Differs = l.setupDiffers(req, argv)
		}
		return wire.Status{}, err
	}
	setup, err := l.setUp(req, argv)
	if err != nil {
		return wire.Status{}, err
	}

	logFile := l.File(n, ".log")
	archiveLog(logFile+".1", logFile+".2")
	if err := os.Rename(logFile, logFile+".1"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return wire.Status{}, err
	}
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return wire.Status{}, err
	}
	defer log.Close()
	cmd := exec.Command(path, argv[1:]...)
	cmd.Args[0] = argv[0]
	cmd.Dir = cmp.Or(setup.Workdir, l.File(n, ""))
	cmd.Env = slices.Concat(l.Env.Environ(), req.Command.Env, setup.Env)
	if setup.Workdir != "" {
		cmd.Env = append(cmd.Env, "PWD="+setup.Workdir)
	}
	cmd.Env = slices.DeleteFunc(cmd.Env, func(v string) bool { return strings.HasPrefix(v, secret.Env+"=") })
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if req.DieWithParent {
		cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	}
	id, ended, err := proc.Launch(cmd, inventory.Namespace(l.Namespaces, n), func() error { return l.delaySyncs(req) })
	if err != nil {
		return wire.Status{}, err
	}
	if err := (proc.PIDFile{Identity: id, Argv: argv, Data: setup.Data}).Write(l.File(n, ".pid")); err != nil {
		_, killErr := proc.EndSession(context.WithoutCancel(ctx), id, 0, 0)
		return wire.Status{}, errors.Join(err, killErr)
	}
	settled, cancel := context.WithTimeout(ctx, req.Command.Settle)
	defer cancel()
	if port := req.Command.Port; port != 0 {
		go onceListening(settled, id.PID, port, cancel)
	}
	select {
	case <-ended:
	case <-settled.Done():
	}
	if ctx.Err() != nil {
		// The caller does not learn that it runs, so it must not.
		_, err := proc.EndSession(context.WithoutCancel(ctx), id, 0, 0)
		if err == nil {
			err = os.Remove(l.File(n, ".pid"))
		}
		return wire.Status{}, errors.Join(fmt.Errorf("startup was canceled: %w", ctx.Err()), err)
	}
	st, err := l.Status(n)
	if st.State == wire.Dead {
		<-ended
		how := "exited during startup: " + cmd.ProcessState.String()
		if req.Command.Setup != nil && cmd.ProcessState.Success() {
			how += " (SERVER_CMD must run the server in the foreground)"
			_, _ = proc.EndSession(ctx, id, 0, 0) // or stop ends what it has left
		}
		return wire.Status{}, l.ExitError(n, how)
	}
	return st, err
}

// mayStart says why the node must not be started now, as argv.
func (l *Host) mayStart(n inventory.Node, argv []string) error {
	pf, err := proc.ReadPIDFile(l.File(n, ".pid"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	p, err := pf.Open()
	if err == nil {
		p.Close()
		return &wire.RunningError{PID: pf.PID, Differs: pf.Differs(argv)}
	}
	if !errors.Is(err, proc.ErrGone) {
		return err
	}
	left, err := pf.Session()
	if err != nil || len(left) == 0 {
		return err
	}
	defer proc.CloseAll(left)
	return fmt.Errorf("it has exited, but its child process is still running (pid %d): stop it first", left[0].PID)
}

func (l *Host) Stop(ctx context.Context, n inventory.Node, grace time.Duration) (proc.StopResult, error) {
	if _, err := os.Stat(l.Dir); errors.Is(err, fs.ErrNotExist) {
		return proc.StopResult{}, nil
	}
	unlock, err := l.Lock(ctx, n)
	if err != nil {
		return proc.StopResult{}, err
	}
	defer unlock()
	if err := l.recover(n); err != nil {
		return proc.StopResult{}, err
	}
	memory := inventory.MemoryDir(l.File(n, ""))
	pf, err := proc.ReadPIDFile(l.File(n, ".pid"))
	if errors.Is(err, fs.ErrNotExist) { // as after a canceled start
		return proc.StopResult{}, os.RemoveAll(memory)
	}
	if err != nil {
		return proc.StopResult{}, err
	}
	r, err := proc.EndSession(ctx, pf.Identity, unix.SIGTERM, grace)
	if err != nil {
		return r, err
	}
	return r, errors.Join(os.RemoveAll(memory), os.Remove(l.File(n, ".pid")))
}

func (l *Host) Status(n inventory.Node) (wire.Status, error) {
	st := wire.Status{Node: n.ID, Host: n.Addr, State: wire.Down}
	pf, err := proc.ReadPIDFile(l.File(n, ".pid"))
	if errors.Is(err, fs.ErrNotExist) {
		return st, nil
	}
	if err != nil {
		return st, err
	}
	st.State, st.PID, st.Argv, st.Data = wire.Dead, pf.PID, pf.Argv, pf.Data
	p, err := pf.Open()
	if errors.Is(err, proc.ErrGone) {
		return st, nil
	}
	if err != nil {
		return st, err
	}
	defer p.Close()
	s, err := proc.ReadStat(pf.PID)
	var up unix.Timespec // since boot
	err = errors.Join(err, unix.ClockGettime(unix.CLOCK_BOOTTIME, &up))
	if p.Exited() {
		return st, nil
	}
	if err != nil {
		return st, err
	}
	st.State = wire.Running
	if s.Stopped() {
		st.State = wire.Stopped
	}
	st.UptimeS = max(0, float64(up.Nano())/1e9-float64(s.Starttime)/proc.UserHZ)
	st.CPUS = s.CPUTime()
	st.RSSBytes = int64(s.ResidentMemory())
	st.Outdated = pf.Differs(pf.Argv)
	return st, nil
}

// Open takes hold of the node's process; dead says why it cannot.
func (l *Host) Open(n inventory.Node) (*proc.Process, error) {
	pf, err := proc.ReadPIDFile(l.File(n, ".pid"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &wire.ExitError{How: "not started"}
	}
	if err != nil {
		return nil, err
	}
	p, err := pf.Open()
	if errors.Is(err, proc.ErrGone) {
		return nil, l.ExitError(n, "dead")
	}
	return p, err
}

func (l *Host) Signal(ctx context.Context, n inventory.Node, sig unix.Signal) error {
	p, err := l.Open(n)
	if err != nil {
		return err
	}
	defer p.Close()
	members, err := p.Session()
	defer proc.CloseAll(members)
	if err == nil {
		err = proc.SignalAll(members, sig)
	}
	if err != nil {
		return err
	}
	switch sig {
	case unix.SIGKILL:
		return p.Killed(ctx)
	case unix.SIGSTOP:
		// Only a parent is told when it stands still, so one has to look.
		if err := proc.UntilTimeout(ctx, proc.KillWait, func() bool {
			s, err := proc.ReadStat(p.PID)
			return err != nil || p.Exited() || s.Stopped()
		}); err != nil {
			return fmt.Errorf("pid %d did not stop after SIGSTOP: %w", p.PID, err)
		}
	}
	return nil
}

func (l *Host) Exited(ctx context.Context, n inventory.Node) error {
	p, err := l.Open(n)
	if err != nil {
		return err
	}
	defer p.Close()
	if err := p.Wait(ctx); err != nil {
		return err
	}
	return l.ExitError(n, "died")
}

// ExitError tells of a node's end, with the last lines of its log.
func (l *Host) ExitError(n inventory.Node, how string) error {
	e := &wire.ExitError{How: how, LogFile: l.File(n, ".log")}
	text := l.LogEnd(n, 1<<20)
	e.Log = output.LastLines(text, logTailLines)
	if cause := output.Cause(text); cause != "" && cause != e.Log[len(e.Log)-1] {
		e.Cause = cause
	}
	return e
}

// LogEnd returns the last bytes of a node's log without its secrets; none if it cannot be read.
func (l *Host) LogEnd(n inventory.Node, size int64) []byte {
	f, err := os.Open(l.File(n, ".log"))
	if err != nil {
		return nil
	}
	defer f.Close()
	_, _ = f.Seek(-size, io.SeekEnd) // fails in a shorter file, which is read whole
	log, _ := io.ReadAll(io.LimitReader(f, size))
	started, _ := proc.ReadPIDFile(l.File(n, ".pid")) // without it, secrets are recognized by their names
	return []byte(secret.ForServer(l.Env.Environ(), started.Argv).With(l.lastApplied(n).Secrets...).Hide(string(log)))
}

func (l *Host) recover(n inventory.Node) error {
	if l.Recover == nil {
		return nil
	}
	return l.Recover(n)
}
