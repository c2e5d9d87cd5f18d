//go:build linux

package sock

import (
	"fmt"
	"regexp"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// tuneAndRead tunes a thread that ends with its goroutine and reads back.
func tuneAndRead() error {
	runtime.LockOSThread()
	if err := TuneThread(); err != nil {
		return err
	}
	slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err != nil {
		return err
	}
	if slack != 1 {
		return fmt.Errorf("timer slack is %d ns", slack)
	}
	attr, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		return err
	}
	// Older kernels answer 0: the slice is not a thread's to choose.
	if r := attr.Runtime; r != 0 && r != uint64(slice) {
		return fmt.Errorf("slice is %d ns", r)
	}
	return nil
}

// A real-time thread must not wait in a system call that the runtime knows of (see
// Poller.sleep), and must still let the runtime stop the world.
func TestRealTimeWaitIsNotAnnounced(t *testing.T) {
	p := newPoller(t)
	var stop atomic.Bool
	permitted, ended := make(chan bool), make(chan struct{})
	go func() {
		defer close(ended)
		runtime.LockOSThread()
		permitted <- RealTime()
		for !stop.Load() {
			p.Wait(int64(10 * time.Millisecond))
		}
	}()
	defer func() { stop.Store(true); <-ended }()
	if !<-permitted {
		t.Skip("real-time priority is not permitted")
	}
	announced := regexp.MustCompile(`syscall\.Syscall6\(.*\n.*\n.*\(\*Poller\)\.sleep`)
	stacks := make([]byte, 1<<20)
	for range 10 {
		time.Sleep(3 * time.Millisecond)
		if n := runtime.Stack(stacks, true); announced.Match(stacks[:n]) {
			t.Fatalf("%s", stacks[:n])
		}
	}
}
