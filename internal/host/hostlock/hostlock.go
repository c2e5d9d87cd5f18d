// Package hostlock allows one measurement per user on a host, because concurrent runs distort each other.
// The kernel releases the lock when the process ends, however it does.
package hostlock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/render/terminal"
	"raftrig/internal/text/about"
)

// ErrBusy is the kind of the error of a wait that has reached its [Limit].
var ErrBusy = errors.New("this host is busy")

// Limit is the longest wait for another run, which the user sets with LOCK_TIMEOUT.
type Limit struct {
	Set     bool // otherwise there is none
	Longest time.Duration
}

// Expired returns a channel that is ready when a wait that begins now has reached the limit.
func (l Limit) Expired() <-chan time.Time {
	if !l.Set {
		return nil
	}
	return time.After(l.Longest)
}

// Exceeded returns the error of a wait for something that has reached the limit.
func (l Limit) Exceeded(what string) error {
	return about.Option("LOCK_TIMEOUT", fmt.Errorf("LOCK_TIMEOUT=%v: %w with %s: try again later, or allow a longer wait", l.Longest, ErrBusy, what))
}

// Request describes who wants the lock.
type Request struct {
	// Dir has the lock's file. It is the temporary directory if it is empty.
	Dir string
	// Untimed is for work that loads the host but measures nothing, such as a search for bugs. It and a
	// measurement wait for each other, but several of its kind may run at once.
	Untimed bool
	// Command names the holder for those who wait, by default as its program. It has no options, which may be secret.
	Command string
	// Uses are the things that the holder will use, such as a cluster. The file has only their hashes.
	Uses  []string
	Limit Limit
	// BeforeWait, if not nil, is called if the lock is taken. Its error is returned instead of waiting.
	BeforeWait func(Holders) error
	// Note gets the reason for a wait.
	Note func(string)
}

// Take takes the lock for a run's first client. A client waits only here, where it holds no lock, so
// waiting runs cannot deadlock.
func Take(ctx context.Context, r Request) (unlock func(), err error) {
	l, err := open(r.Dir)
	if err != nil {
		return nil, err
	}
	how := unix.LOCK_EX
	if r.Untimed {
		how = unix.LOCK_SH
	}
	err = l.take(how | unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) && r.BeforeWait != nil {
		if err := r.BeforeWait(l.holders()); err != nil {
			l.close()
			return nil, err
		}
		err = l.take(how | unix.LOCK_NB)
	}
	if errors.Is(err, unix.EWOULDBLOCK) {
		err = l.await(ctx, how, r)
	} else if err != nil {
		l.close()
	}
	if err != nil {
		return nil, err
	}
	l.register(r)
	return l.close, nil
}

// await waits for the lock. If it fails, the file is closed as soon as that is possible.
func (l lockFile) await(ctx context.Context, how int, r Request) (err error) {
	if r.Limit == (Limit{Set: true}) {
		defer l.close()
		return r.Limit.Exceeded("another run" + l.holders().String())
	}
	r.Note("waiting for another run on this host" + l.holders().String() + " to end: concurrent runs distort each other")
	defer terminal.Begin("waiting for another run")()
	// A blocking flock uses no CPU beside the other run, but cannot be canceled.
	taken := make(chan error, 1)
	go func() { taken <- l.take(how) }()
	select {
	case err = <-taken:
		if err != nil {
			l.close()
		}
		return err
	case <-ctx.Done():
		err = ctx.Err()
	case <-r.Limit.Expired():
		err = r.Limit.Exceeded("another run" + l.holders().String())
	}
	go func() { <-taken; l.close() }()
	return err
}

// Share takes the lock in dir for a client that joins a run from another host. It never waits:
// its first client holds a lock, which a client of the other run may be waiting for.
func Share(dir string) (unlock func(), err error) {
	l, err := open(dir)
	if err != nil {
		return nil, err
	}
	if err = l.take(unix.LOCK_SH | unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		err = fmt.Errorf("another run is in progress on this host%s: concurrent runs distort each other; wait for it", l.holders())
	}
	if err != nil {
		l.close()
		return nil, err
	}
	l.register(Request{})
	return l.close, nil
}

type lockFile struct{ f *os.File }

func open(dir string) (lockFile, error) {
	path := filepath.Join(cmp.Or(dir, os.TempDir()), fmt.Sprintf("raftrig-%d.lock", outerUID()))
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_CREAT|unix.O_CLOEXEC|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return lockFile{}, fmt.Errorf("lock %s: %w", path, err)
	}
	return lockFile{os.NewFile(uintptr(fd), path)}, nil
}

func (l lockFile) take(how int) error {
	err := unix.Flock(int(l.f.Fd()), how)
	for errors.Is(err, unix.EINTR) {
		err = unix.Flock(int(l.f.Fd()), how)
	}
	if err != nil {
		return fmt.Errorf("lock %s: %w", l.f.Name(), err)
	}
	return nil
}

func (l lockFile) close() { l.f.Close() }
