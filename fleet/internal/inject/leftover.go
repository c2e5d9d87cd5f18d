package inject

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/fault"
	"raftrig/fleet/internal/inventory"
	"raftrig/fleet/internal/proc"
)

// leftover is what a fault leaves on its host when its holder is killed: the next start
// or stop undoes it by this.
type leftover struct {
	Kind fault.Kind `json:"kind"`
	// Group is the control group of a slow node, Home the one that it had.
	Group string `json:"group,omitempty"`
	Home  string `json:"home,omitempty"`
}

// mark opens the file that says what is done to a node, and locks it: a node has one
// fault at a time, beside those of its network. busy says that another holds it.
func (l *Host) mark(n inventory.Node) (f *os.File, busy bool, err error) {
	f, err = os.OpenFile(l.File(n, ".fault"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, false, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		return nil, err == unix.EWOULDBLOCK, err
	}
	var dir unix.Stat_t // whose owner starts and stops the node
	if os.Geteuid() == 0 && unix.Stat(l.Dir, &dir) == nil {
		_ = f.Chown(int(dir.Uid), int(dir.Gid))
	}
	var left leftover
	if json.NewDecoder(f).Decode(&left) == nil {
		err = l.mend(n, left)
	}
	return f, false, errors.Join(err, f.Truncate(0))
}

// MendAll undoes what a fault has left that nobody holds any more.
func (l *Host) MendAll(n inventory.Node) error {
	groups, _ := filepath.Glob("/sys/fs/cgroup/" + FaultGroup + "*")
	more, _ := filepath.Glob("/sys/fs/cgroup/*/" + FaultGroup + "*")
	for _, group := range append(groups, more...) {
		// Only an empty one can be removed. A new one is about to be filled.
		if info, err := os.Stat(group); err == nil && time.Since(info.ModTime()) > time.Minute {
			_ = os.Remove(group)
		}
	}
	if _, err := os.Stat(l.File(n, ".fault")); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	f, busy, err := l.mark(n)
	if busy {
		return nil
	}
	if err == nil {
		f.Close()
	}
	return err
}

func (l *Host) mend(n inventory.Node, left leftover) error {
	var err error
	if left.Group != "" {
		err = leaveGroup(left.Group, left.Home)
	}
	if left.Kind == fault.FillDisk && l.Disk != "" {
		err = l.resize(n, l.Disk)
	}
	return errors.Join(err, l.resume(n))
}

// resume lets a node go on that SIGSTOP holds.
func (l *Host) resume(n inventory.Node) error {
	pf, err := proc.ReadPIDFile(l.File(n, ".pid"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	members, err := pf.Session()
	defer proc.CloseAll(members)
	return errors.Join(err, resumeAll(members))
}

// resumeAfter resumes a node after d, unless that is 0, and at the latest when undo is called.
func (l *Host) resumeAfter(n inventory.Node, d time.Duration) (undo func(context.Context) error) {
	resume := sync.OnceValue(func() error { return l.resume(n) })
	if d > 0 {
		time.AfterFunc(d, func() { _ = resume() }) // undo returns its error
	}
	return func(context.Context) error { return resume() }
}

// resumeAll sends SIGCONT and verifies that no process is still suspended.
func resumeAll(members []*proc.Process) error {
	if err := proc.SignalAll(members, unix.SIGCONT); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), proc.KillWait)
	defer cancel()
	for _, p := range members {
		if proc.Until(ctx, func() bool {
			s, err := proc.ReadStat(p.PID)
			return err != nil || p.Exited() || !s.Stopped()
		}) != nil {
			return fmt.Errorf("pid %d is still suspended after the fault: restart the node", p.PID)
		}
	}
	return nil
}
