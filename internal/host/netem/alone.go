package netem

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/system/envargs"
)

// AloneEnv is the inventory, below the root, that stands before .env. Only a command
// that runs alone sees it.
const AloneEnv = "run/.env"

// aloneDisk is the default size of each node's own disk, which is in memory as far as it is
// full.
const aloneDisk = "1536m"

// Alone is a command with a fleet of network namespaces to itself, and with processes,
// a run directory and memory files (/dev/shm) that nobody else sees. All of it vanishes
// when the command ends, or this process. It needs no root where the kernel lets users
// have namespaces.
type Alone struct {
	Root string // raftrig's folder, absolute
	Netns
	// Disk is NODE_DISK; empty for the default.
	Disk string
	Argv []string
	// Inside is the command that has AloneInside called, with an argument more.
	Inside []string `json:"-"`
}

// Run gives the command's exit status. The error is context.Canceled if ctx ended or an interrupt came
// before the command could handle it. Any other means that this host gives no namespaces, and that the
// command was not run.
func (a *Alone) Run(ctx context.Context) (status int, err error) {
	text, err := json.Marshal(a)
	if err != nil {
		return 0, err
	}
	said, say, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer said.Close()
	cmd := exec.Command(a.Inside[0], append(a.Inside[1:], string(text))...)
	envargs.HideIn(cmd)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.ExtraFiles = []*os.File{say}
	runtime.LockOSThread() // whose end would kill the namespaces
	defer runtime.UnlockOSThread()
	got := catch()
	if err := startInNamespaces(cmd); err != nil {
		return 0, err
	}
	// The first process ignores signals until it handles them, and has nothing to clean up until the command runs.
	started := context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })
	first, _ := io.ReadAll(io.LimitReader(said, int64(len(running))))
	killed := !started()
	go report(got, cmd.Process.Signal)
	_ = cmd.Wait() // its state says all
	rest, _ := io.ReadAll(said)
	switch why := string(first) + string(rest); {
	case killed, ctx.Err() != nil && why != running, why == running+diedOfInterrupt:
		return 0, context.Canceled
	case why != running:
		return 0, errors.New(cmp.Or(why, "the first process of the namespaces exited unexpectedly"))
	}
	return cmd.ProcessState.ExitCode(), nil
}

const (
	// running is what the first process says once the command runs. Otherwise it says why not.
	running = "running"
	// diedOfInterrupt follows if SIGINT killed the command, which then has said nothing.
	// An exit status cannot report that, because the command may use any.
	diedOfInterrupt = ", interrupted"
)

// InNamespaces runs a command with a network, mounts and processes that end with it, and
// it with this process, by SIGKILL too. It gets the signals that this one gets, except for
// Ctrl-C, which a terminal sends to both. It needs no root where the kernel lets users have
// namespaces; an error says that it was not run.
func InNamespaces(cmd *exec.Cmd) (exit int, err error) {
	runtime.LockOSThread() // whose end would be the signal's cause
	defer runtime.UnlockOSThread()
	if err := startInNamespaces(cmd); err != nil {
		return 0, err
	}
	go passOn(catch(), cmd.Process.Signal)
	_ = cmd.Wait() // its state says all
	return cmd.ProcessState.ExitCode(), nil
}

// startInNamespaces closes the command's extra files here. The calling thread must be locked.
func startInNamespaces(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET | unix.CLONE_NEWNS | unix.CLONE_NEWPID, Pdeathsig: unix.SIGKILL}
	if os.Geteuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	err := cmd.Start()
	for _, f := range cmd.ExtraFiles {
		f.Close()
	}
	if err != nil {
		return fmt.Errorf("new namespaces: %w", err)
	}
	return nil
}

// AloneInside is the first process of the namespaces, whose end is that of all others.
// It does not return.
func AloneInside(text string) {
	say := os.NewFile(3, "why")
	unix.CloseOnExec(3)
	var a Alone
	err := json.Unmarshal([]byte(text), &a)
	if err == nil {
		err = a.furnish()
	}
	if err != nil {
		fmt.Fprint(say, err)
		os.Exit(1)
	}
	cmd := exec.Command(a.Argv[0], a.Argv[1:]...)
	envargs.HideIn(cmd)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	early := make(chan os.Signal, 1)
	signal.Notify(early, unix.SIGINT)
	if err := cmd.Start(); err != nil {
		fmt.Fprint(say, running) // the namespaces were not at fault
		fmt.Fprintln(os.Stderr, "fleet: alone:", err)
		os.Exit(1)
	}
	// An interrupt from before the start has missed the command, and must not count as received.
	// Stop returns when all of those have been delivered.
	signal.Notify(make(chan os.Signal, 1), unix.SIGINT)
	signal.Stop(early)
	go passOn(catch(interruptReport), cmd.Process.Signal)
	fmt.Fprint(say, running)
	// Orphans become this process's children.
	for {
		var ws unix.WaitStatus
		pid, err := unix.Wait4(-1, &ws, 0, nil)
		switch {
		case err == unix.EINTR || pid != cmd.Process.Pid && err == nil:
		case err != nil:
			os.Exit(1)
		case ws.Signaled():
			if ws.Signal() == unix.SIGINT {
				fmt.Fprint(say, diedOfInterrupt)
			}
			os.Exit(128 + int(ws.Signal()))
		default:
			os.Exit(ws.ExitStatus())
		}
	}
}

// furnish gives the new namespaces what a fleet needs.
func (a *Alone) furnish() error {
	mount := func(what, kind, where string) error {
		if err := unix.Mount(what, where, kind, unix.MS_NOSUID|unix.MS_NODEV, ""); err != nil {
			return fmt.Errorf("mount %s: %w", where, err)
		}
		return nil
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("private mounts: %w", err)
	}
	// Where there is no folder for namespaces, a user cannot make one.
	names := proc.NetnsDir
	if err := os.Mkdir(names, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		names = filepath.Dir(proc.NetnsDir)
	}
	run := filepath.Join(a.Root, filepath.Dir(AloneEnv))
	// Who else uses this host shows in the /proc of before, where internal/host/cputime looks. Inside
	// another Alone, that is the one which it has kept.
	all, hostProc := filepath.Join(run, "proc"), "/proc"
	if outer, err := os.Open(all); err == nil {
		defer outer.Close()
		if _, err := os.Stat(filepath.Join(all, "stat")); err == nil {
			hostProc = fmt.Sprintf("%s/self/fd/%d", hostProc, outer.Fd())
		}
	}
	err := os.MkdirAll(run, 0o755)
	err = cmp.Or(err, mount("tmpfs", "tmpfs", run))
	err = cmp.Or(err, os.Mkdir(all, 0o755), unix.Mount(hostProc, all, "", unix.MS_BIND|unix.MS_REC, ""))
	err = cmp.Or(err, mount("proc", "proc", "/proc"), mount("tmpfs", "tmpfs", names), os.MkdirAll(proc.NetnsDir, 0o755),
		mount("tmpfs", "tmpfs", "/dev/shm"))
	if err != nil {
		return err
	}
	a.Dir = filepath.Join(run, "netns", a.Prefix)
	up, err := a.Up(context.Background())
	if err != nil {
		return err
	}
	env := a.Env(up.Delay) + "NODE_DISK=" + cmp.Or(a.Disk, aloneDisk) + "\n"
	if a.NonVoters > 0 {
		env += fmt.Sprintf("NON_VOTERS=%d\n", a.NonVoters)
	}
	return inventory.WriteEnv(filepath.Join(a.Root, AloneEnv), env)
}
