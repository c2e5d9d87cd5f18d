package rig

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/proc"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/envargs"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/interrupt"
	"raftrig/internal/system/parent"
)

// Streams connect a command to its user. Output without a writer is discarded.
type Streams struct {
	Stdout, Stderr io.Writer
	// Result, if not nil, receives the command's result as JSON, and Stdout all other output.
	Result io.Writer
	// Again passes a second interrupt to a command whose context has ended, which
	// makes it stop without waiting for replies. It may be nil.
	Again <-chan struct{}
	// Last allows the command's final program to replace this process, so that it
	// has the terminal and receives signals directly.
	Last bool
	// outlives lets a program finish when this process is killed. A client then still
	// writes its record, which a resumed plan picks up.
	outlives bool
	// captured means that a Capture reads the streams, and not a person.
	captured bool
}

// aside is for a program that is not the command's final one.
func (s Streams) aside() Streams {
	s.Last = false
	return s
}

// quiet also discards the standard output.
func (s Streams) quiet() Streams {
	s.Stdout = nil
	return s.aside()
}

// waiting shows the step on a terminal until end is called.
func (s Streams) waiting(step string) (_ Streams, end func()) {
	if !terminal.Live() {
		return s, func() {}
	}
	return s.aside(), terminal.Begin(step)
}

// ExitError is the status of a program that has already reported its cause:
// 1 failure, 2 usage, 3 INVALID, 4 SLO missed.
type ExitError int

func (e ExitError) Error() string { return "exit status " + strconv.Itoa(int(e)) }

// UsageError is a wrong product, command or option.
type UsageError = exit.UsageError

// command is a program to run.
type command struct {
	argv []string
	dir  string
	env  []string // beside this process's
	// environ, if set, is the whole environment instead. Such a program, a client, may outlive this
	// process, so it does not inherit the locks and pipes of this process's caller either.
	environ []string
	// netns is the name of its network namespace, or "" for that of this process.
	netns string
	// cleansUp means that the program stops what it has started. It gets SIGTERM
	// instead of SIGKILL when this process is killed.
	cleansUp bool
	// lease is on the cluster that the program uses, if there is one.
	lease *lease
}

// run returns when the program has ended. When ctx ends, the program is interrupted.
func (s Streams) run(ctx context.Context, c command) error {
	// A program starts in the namespace of the thread that starts it, and its parent-death signal
	// follows that thread.
	_, err := proc.InNetns(c.netns, func() (any, error) { return nil, s.runOnThread(ctx, c) })
	return err
}

func (s Streams) runOnThread(ctx context.Context, c command) error {
	path, err := exec.LookPath(c.argv[0])
	if errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("%s is not on the PATH: install it (raftrig doctor lists what is missing)", c.argv[0])
	}
	if err != nil {
		return err
	}
	env := c.environ
	if env == nil {
		env = environ(c.dir, c.env)
	}
	if s.captured {
		env = append(slices.Clip(env), exit.ReportEnv+"=1")
	}
	if c.argv[0] == "make" {
		shown, flags := hideAssignments(c.argv)
		c.argv, env = shown, append(env, flags...)
	}
	c.argv, env = envargs.Hide(c.argv, env)
	cmd := exec.Command(path, c.argv[1:]...)
	cmd.Dir, cmd.Env = c.dir, env
	if s.Last && s.Result == nil && ctx.Err() == nil && !terminal.Owned() && !proc.HasChildren() {
		if err := os.Chdir(c.dir); err != nil {
			return err
		}
		if c.environ != nil {
			_ = unix.CloseRange(3, ^uint(0), unix.CLOSE_RANGE_CLOEXEC) // at worst the program holds them longer
		}
		return interrupt.HandOver(func() error { return parent.Exec(path, c.argv, cmd.Environ()) })
	}
	if c.environ != nil {
		proc.CloseInherited(cmd)
	}
	cmd.Stdout, cmd.Stderr = s.Stdout, s.Stderr
	defer terminal.Relay(cmd)()
	// In its own process group it gets each Ctrl-C once, from here.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	switch {
	case s.outlives:
	case c.cleansUp:
		cmd.SysProcAttr.Pdeathsig = syscall.SIGTERM
	default:
		cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	}
	cmd.WaitDelay = 10 * time.Second // for descendants that keep the pipes open
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	c.lease.outlast(cmd.Process.Pid)
	ended := make(chan struct{})
	defer close(ended)
	defer context.AfterFunc(ctx, func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT)
		select {
		case <-ended:
		case <-s.Again:
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT)
			if s.Last {
				passInterrupts(-cmd.Process.Pid, ended)
			}
		}
	})()
	err = cmd.Wait()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		if status := failed.Sys().(syscall.WaitStatus); status.Signaled() {
			return ExitError(128 + int(status.Signal()))
		}
		return ExitError(failed.ExitCode())
	}
	return err
}

// passInterrupts passes each further Ctrl-C to a program that would otherwise have had the terminal.
func passInterrupts(pid int, ended <-chan struct{}) {
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	for {
		select {
		case <-ended:
			return
		case <-interrupts:
			_ = syscall.Kill(pid, syscall.SIGINT)
		}
	}
}

func makeArgs(dir string, args ...string) []string {
	return append([]string{"make", "--no-print-directory", "-s", "-C", dir}, args...)
}

var (
	makeErrorRE = regexp.MustCompile(`\*\*\* \[.*\] Error (\d+)$`)
	makeOwnRE   = regexp.MustCompile(`^make(\[\d+\])?: (\*\*\*|warning|Target)`)
)

// make is run for make, whose own status is 2 for every failure: the error has the
// status of the recipe.
func (s Streams) make(ctx context.Context, c command) error {
	status := ExitError(0)
	seen := &Lines{Line: func(line string) {
		if m := makeErrorRE.FindStringSubmatch(line); m != nil && status == 0 {
			n, _ := strconv.Atoi(m[1])
			status = ExitError(n)
		}
	}}
	if s = s.aside(); s.Stderr == nil {
		s.Stderr = seen
	} else {
		s.Stderr = io.MultiWriter(s.Stderr, seen)
	}
	c.cleansUp = true
	err := s.run(ctx, c)
	if err != nil && status != 0 {
		return status
	}
	return err
}

// buildError gives a failed build the status of a failure: make, the shell and compilers exit
// with 2, which here would mean a usage error. An interrupted build has not failed.
func buildError(ctx context.Context, err error) error {
	switch {
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	case err == ExitError(2):
		return ExitError(1)
	}
	return err
}

// output returns what a program prints. Its error is the program's last message.
func output(ctx context.Context, c command) (string, error) {
	var stdout bytes.Buffer
	var last string
	err := Streams{Stdout: &stdout, Stderr: &Lines{Line: func(line string) {
		if strings.TrimSpace(line) != "" && !makeErrorRE.MatchString(line) {
			last = line
		}
	}}}.run(ctx, c)
	switch {
	case err != nil && ctx.Err() != nil:
		err = ctx.Err()
	case err != nil && last != "":
		err = errors.New(last)
	}
	return stdout.String(), err
}

// Lines is a writer that passes on each complete line. It drops lines above 64 KiB.
type Lines struct {
	Line func(string)
	part []byte
}

func (l *Lines) Write(b []byte) (int, error) {
	l.part = append(l.part, b...)
	for {
		line, rest, whole := bytes.Cut(l.part, []byte("\n"))
		if !whole {
			break
		}
		l.Line(string(line))
		l.part = rest
	}
	if len(l.part) > 64<<10 {
		l.part = nil
	}
	return len(b), nil
}

// builtEnv names, for the programs that a command runs, the folders of the products that are
// up to date, one per line.
const builtEnv = "RAFTRIG_BUILT"

// BuiltEnv returns the variable with which another raftrig does not build these products again.
func BuiltEnv(folders []string) string { return builtEnv + "=" + strings.Join(folders, "\n") }
