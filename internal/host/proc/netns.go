package proc

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/sys/unix"

	"raftrig/internal/text/about"
)

// NetnsDir is where named network namespaces are mounted, by ip-netns(8).
const NetnsDir = "/run/netns"

// EnterNetns moves the calling thread, which has to be locked, into a namespace.
func EnterNetns(netns string) error {
	if netns == "" {
		return nil
	}
	f, err := os.Open(filepath.Join(NetnsDir, netns))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("there is no network namespace %s: raftrig env TOPOLOGY=netns", netns)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if err := unix.Setns(int(f.Fd()), unix.CLONE_NEWNET); err != nil {
		return about.Option("TOPOLOGY", fmt.Errorf("enter network namespace %s: %w: TOPOLOGY=netns requires root", netns, err))
	}
	return nil
}

// InNetns runs f on a thread in the namespace, which ends with it.
func InNetns[T any](netns string, f func() (T, error)) (v T, err error) {
	done := make(chan struct{})
	go onDisposableThread(func() {
		defer close(done)
		if err = EnterNetns(netns); err == nil {
			v, err = f()
		}
	})
	<-done
	return v, err
}

// onDisposableThread runs f on a thread that ends with its goroutine, so that f may move it to
// another namespace. That is never the main thread: it cannot end, and /proc shows its namespace
// as that of the whole process.
func onDisposableThread(f func()) {
	runtime.LockOSThread()
	if unix.Gettid() != unix.Getpid() {
		f()
		return
	}
	defer runtime.UnlockOSThread()
	elsewhere := make(chan struct{})
	go func() {
		runtime.LockOSThread() // the main thread is taken until then
		close(elsewhere)
		f()
	}()
	<-elsewhere
}
