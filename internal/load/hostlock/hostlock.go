package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"

	"raftrig/internal/text/terminal"
	"raftrig/record"
)

// hostLock allows one run per user on a host, because concurrent runs distort each other.
// The kernel releases it when the process ends, however it does.
type hostLock struct{ f *os.File }

// lockHost takes the lock for a run's first client, and waits for it if necessary. A client
// waits only here, where it holds no lock, so waiting runs cannot deadlock.
func (c *command) lockHost(ctx context.Context) (unlock func(), err error) {
	l, err := openLock(c.lockDir)
	if err != nil {
		return nil, err
	}
	if err = l.take(unix.LOCK_EX | unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		c.noteWait("waiting for another run on this host" + l.holder() + " to end: concurrent runs distort each other")
		defer terminal.Begin("waiting for another run")()
		// A blocking flock uses no CPU beside the other run, but cannot be canceled.
		taken := make(chan error, 1)
		go func() { taken <- l.take(unix.LOCK_EX) }()
		select {
		case err = <-taken:
		case <-ctx.Done():
			go func() { <-taken; l.close() }()
			return nil, errInterrupted
		}
	}
	if err != nil {
		l.close()
		return nil, err
	}
	return l.close, nil
}

// noteWait reports a wait. With -json it is a record.Progress that has only a line.
func (c *command) noteWait(text string) {
	if f := c.flags.Lookup("json"); f != nil && f.Value.String() == "true" {
		_ = json.NewEncoder(c.stderr).Encode(record.Progress{Line: text})
	} else {
		c.note(text)
	}
}

// shareHost takes the lock for a client that joins a run from another host. It never waits:
// its first client holds a lock, which a client of the other run may be waiting for.
func (c *command) shareHost() (unlock func(), err error) {
	l, err := openLock(c.lockDir)
	if err != nil {
		return nil, err
	}
	if err = l.take(unix.LOCK_SH | unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		err = fmt.Errorf("another run is in progress on this host%s: concurrent runs distort each other; wait for it", l.holder())
	}
	if err != nil {
		l.close()
		return nil, err
	}
	return l.close, nil
}

// openLock opens the lock file in dir, or in the temporary directory if dir is empty.
func openLock(dir string) (hostLock, error) {
	path := filepath.Join(cmp.Or(dir, os.TempDir()), fmt.Sprintf("raftrig-%d.lock", outerUID()))
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_CREAT|unix.O_CLOEXEC|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return hostLock{}, fmt.Errorf("lock %s: %w", path, err)
	}
	return hostLock{os.NewFile(uintptr(fd), path)}, nil
}

// take calls flock, and writes this process's ID into the file.
func (l hostLock) take(how int) error {
	err := unix.Flock(int(l.f.Fd()), how)
	for errors.Is(err, unix.EINTR) {
		err = unix.Flock(int(l.f.Fd()), how)
	}
	if err != nil {
		return fmt.Errorf("lock %s: %w", l.f.Name(), err)
	}
	_ = l.f.Truncate(0)
	_, _ = l.f.WriteAt([]byte(hostPID()), 0)
	return nil
}

// hostPID returns this process's ID as the host sees it. A private fleet has IDs of its own,
// and keeps the host's /proc in run/proc.
func hostPID() string {
	pid, _ := os.Readlink("run/proc/self")
	return cmp.Or(pid, strconv.Itoa(os.Getpid()))
}

// holder returns " (pid N)", or "" if the holder has not written its ID yet.
func (l hostLock) holder() string {
	var text [20]byte
	n, _ := l.f.ReadAt(text[:], 0)
	pid, err := strconv.Atoi(string(text[:n]))
	if err != nil {
		return ""
	}
	return fmt.Sprintf(" (pid %d)", pid)
}

func (l hostLock) close() { l.f.Close() }
