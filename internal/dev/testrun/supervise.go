package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// As the first argument, these make this program the supervisor of one job.
const (
	superviseArg  = "-supervise"
	backgroundArg = "-supervise-background"
)

// superviseIfAsked does not return in a supervisor.
func superviseIfAsked() {
	if len(os.Args) < 3 || os.Args[1] != superviseArg && os.Args[1] != backgroundArg {
		return
	}
	status, err := supervise(os.Args[2:], os.Args[1] == backgroundArg)
	if err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		status = 1
	}
	os.Exit(status)
}

// supervise runs a command and returns its exit status. It adopts the command's orphans, such
// as nodes that fleet has started, so that their CPU time counts as the job's. It ends them
// when the command exits, or on SIGTERM.
//
// The command gets its own session. With autogroup scheduling each session has an equal share
// of the CPU, and each node is a session: in a common one, all tests and their clients together
// would get no more than a single node.
func supervise(argv []string, background bool) (int, error) {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return 0, fmt.Errorf("cannot adopt a job's orphans: %w", err)
	}
	interrupted, exited := make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(interrupted, unix.SIGTERM)
	signal.Notify(exited, unix.SIGCHLD)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	start := (*exec.Cmd).Start
	if background {
		start = startInBackground
	}
	if err := start(cmd); err != nil {
		return 0, err
	}
	status, err := await(cmd.Process.Pid, exited, interrupted)
	return status, errors.Join(err, endDescendants())
}

// await reaps children until the one with this ID has exited, and returns its status as a shell does.
func await(job int, exited, interrupted <-chan os.Signal) (int, error) {
	for {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, unix.WNOHANG, nil)
		switch {
		case err != nil:
			return 0, err
		case pid == job && status.Signaled():
			return 128 + int(status.Signal()), nil
		case pid == job:
			return status.ExitStatus(), nil
		case pid == 0:
			select {
			case <-exited:
			case <-interrupted:
				return 128 + int(unix.SIGTERM), nil
			}
		}
	}
}

// startInBackground starts a session that yields the CPU to all others. If the host refuses
// that, the session has the usual priority.
func startInBackground(cmd *exec.Cmd) error {
	runtime.LockOSThread() // the child inherits this thread's policy
	_ = unix.SchedSetAttr(0, &unix.SchedAttr{Policy: unix.SCHED_IDLE}, 0)
	if err := cmd.Start(); err != nil {
		return err
	}
	// With autogroup scheduling, the policy counts only within the session. Nice 10 is a tenth of
	// another session's share: with less, a process that holds a lock could stall for a second.
	// The kernel accepts one such change per 100 ms from ordinary users.
	file := fmt.Sprintf("/proc/%d/autogroup", cmd.Process.Pid)
	for range 10 {
		if !errors.Is(os.WriteFile(file, []byte("10"), 0), unix.EAGAIN) {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	return nil
}
