// Package proc identifies, signals and waits for Linux processes through pidfds,
// so that a recycled PID is never mistaken for the original process.
package proc

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// UserHZ is the unit of times in /proc/PID/stat: 100 ticks a second on every
// Linux that Go runs on, whatever the kernel's own HZ.
const UserHZ = 100

// ErrGone says that the process that was started is no more, or that its pid
// now belongs to another.
var ErrGone = errors.New("process is gone")

// Identity names one process of one boot of one machine.
type Identity struct {
	PID int `json:"pid"`
	// StartTicks is the start in ticks since boot, field 22 of /proc/PID/stat.
	StartTicks uint64 `json:"start_ticks"`
	// Boot is the kernel's boot id; ticks of another boot mean nothing.
	Boot string `json:"boot_id"`
}

// Stat is the content of /proc/PID/stat.
type Stat struct{ procfs.ProcStat }

// Stopped reports whether a signal or a tracer has stopped the process.
func (s Stat) Stopped() bool { return s.State == "T" || s.State == "t" }

// ReadStat returns ErrGone if there is no such process.
func ReadStat(pid int) (s Stat, err error) {
	p, err := procfs.NewProc(pid)
	if err == nil {
		s.ProcStat, err = p.Stat()
	}
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		err = ErrGone
	}
	return s, err
}

var BootID = sync.OnceValues(func() (string, error) {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(b)), err
})

// Identify names the process that has pid now. The caller knows that it has
// not been reaped.
func Identify(pid int) (Identity, error) {
	boot, err := BootID()
	if err != nil {
		return Identity{}, err
	}
	s, err := ReadStat(pid)
	if err != nil {
		return Identity{}, err
	}
	return Identity{PID: pid, StartTicks: s.Starttime, Boot: boot}, nil
}

// Process is a hold on a process by pidfd: it stays the same process whatever
// becomes of the number.
type Process struct {
	Identity
	fd int
}

// Open takes hold of the process, or gives errGone.
func (id Identity) Open() (*Process, error) {
	boot, err := BootID()
	if err != nil {
		return nil, err
	}
	same := func() error {
		s, err := ReadStat(id.PID)
		if err == nil && (s.Starttime != id.StartTicks || id.Boot != boot) {
			err = ErrGone
		}
		return err
	}
	if err := same(); err != nil {
		return nil, err
	}
	fd, err := unix.PidfdOpen(id.PID, 0)
	if err == unix.ESRCH {
		return nil, ErrGone
	}
	if err != nil {
		return nil, fmt.Errorf("pidfd_open (Linux 5.10 or later is needed): %w", err)
	}
	p := &Process{id, fd}
	// The pid may have changed hands between the look and the open. What it
	// says now is said of the process that the pidfd holds, or of a later one.
	err = same()
	if err == nil && p.Exited() {
		err = ErrGone
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

func (p *Process) Close() {
	unix.Close(p.fd)
	p.fd = -1 // a second close would hit a stranger's
}

// ends says whether the process ends within some milliseconds; a zombie has.
func (p *Process) ends(ms int) bool {
	n, _ := unix.Poll([]unix.PollFd{{Fd: int32(p.fd), Events: unix.POLLIN}}, ms)
	return n > 0
}

func (p *Process) Exited() bool { return p.ends(0) }

// Wait returns nil when the process has ended, or the context's error.
func (p *Process) Wait(ctx context.Context) error {
	for !p.ends(20) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// Killed waits for the end that SIGKILL brings.
func (p *Process) Killed(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, KillWait)
	defer cancel()
	if err := p.Wait(ctx); err != nil {
		return fmt.Errorf("pid %d did not exit after SIGKILL (see /proc/%d/stack): %w", p.PID, p.PID, err)
	}
	return nil
}

// Signal sends to the process; one that is gone needs none.
func (p *Process) Signal(sig unix.Signal) error {
	err := unix.PidfdSendSignal(p.fd, sig, nil, 0)
	if err != nil && err != unix.ESRCH {
		return fmt.Errorf("signal to pid %d: %w", p.PID, err)
	}
	return nil
}

func SignalAll(ps []*Process, sig unix.Signal) (err error) {
	for _, p := range ps {
		err = errors.Join(err, p.Signal(sig))
	}
	return err
}

// KillAll ends processes.
func KillAll(ctx context.Context, ps []*Process) error {
	err := SignalAll(ps, unix.SIGKILL)
	for _, p := range ps {
		if err == nil {
			err = p.Killed(ctx)
		}
	}
	return err
}

func CloseAll(ps []*Process) {
	for _, p := range ps {
		p.Close()
	}
}

// Until calls done every few milliseconds until it says true, or the context ends.
func Until(ctx context.Context, done func() bool) error {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for !done() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			if done() { // who asks may have been held up
				return nil
			}
			return ctx.Err()
		}
	}
	return nil
}

// UntilTimeout is Until for at most that long.
func UntilTimeout(ctx context.Context, timeout time.Duration, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return Until(ctx, done)
}

// Session takes hold of the living members of the session that id leads or
// led. The caller closes them.
func (id Identity) Session() ([]*Process, error) {
	boot, err := BootID()
	if err != nil || id.Boot != boot {
		return nil, err
	}
	// A number stays taken while a session goes by it. If another process has
	// it, the session is empty and what has that id now is a stranger's.
	if s, err := ReadStat(id.PID); err == nil && s.Starttime != id.StartTicks {
		return nil, nil
	}
	return Find(func(pid int) bool {
		s, err := ReadStat(pid)
		return err == nil && s.Session == id.PID && s.Starttime >= id.StartTicks
	})
}

// Find takes hold of the living processes of this host whose pids match.
// The caller closes them.
func Find(match func(pid int) bool) (found []*Process, err error) {
	names, err := ReadDirNames("/proc")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		pid, err := strconv.Atoi(name)
		if err != nil || !match(pid) {
			continue
		}
		var p *Process
		id, err := Identify(pid)
		if err == nil {
			p, err = id.Open()
		}
		switch {
		case errors.Is(err, ErrGone):
		case err != nil:
			CloseAll(found)
			return nil, err
		case match(pid):
			found = append(found, p)
		default: // the pid had changed hands: the pidfd holds another one
			p.Close()
		}
	}
	return found, nil
}

func ReadDirNames(path string) ([]string, error) {
	d, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	return d.Readdirnames(-1)
}
