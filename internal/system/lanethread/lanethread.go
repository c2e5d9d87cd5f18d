// Package lanethread keeps the Go scheduler from putting a lane to sleep.
//
// Go preempts a goroutine that has run for 10 ms. One that is locked to its thread then sleeps until
// a second thread has run the scheduler for it (golang/go#36122). That takes two wakeups, and
// milliseconds if the second thread has to wait for a core.
//
// A lane therefore unlocks its thread more often than that, and passes through the scheduler itself.
// Rarely, another thread picks it up meanwhile. The two threads then exchange their cores and
// priorities, so this suits only a client that keeps no state in its thread.
package lanethread

import (
	"runtime"
	"sync"
	"time"
	_ "unsafe" // for go:linkname

	"golang.org/x/sys/unix"
)

// goyield is runtime.Gosched without the wakeup of another thread, which would often take the
// goroutine. The runtime keeps it for callers like this one (golang/go#67401).
//
//go:linkname goyield runtime.goyield
func goyield()

// interval between two yields leaves room for a second attempt within Go's time slice.
const interval = int64(4 * time.Millisecond)

// YieldTime is about how long a yield takes with cold caches, in nanoseconds.
const YieldTime = int64(15 * time.Microsecond)

var (
	// movable has the threads that have called AllowMoves, until they call Current.
	movable sync.Map
	// yielding admits one lane at a time, so that none can move to the thread of another.
	yielding sync.Mutex
)

// AllowMoves declares that the lane of the calling thread, which must be locked, can continue on another.
func AllowMoves() {
	movable.Store(unix.Gettid(), nil)
	startSpareThreads()
}

// startSpareThreads leaves the runtime some idle threads. If it had to start one from a lane's
// unlocked thread, the new one would inherit the lane's core.
func startSpareThreads() {
	const spares = 8
	var locked, done sync.WaitGroup
	locked.Add(spares)
	for range spares {
		done.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	done.Wait()
}

// Slice keeps Go from preempting a goroutine that is not locked to its thread, and that holds its
// processor in raw system calls. Each preemption would wake further threads.
type Slice struct{ yieldAt int64 }

// Tick starts a new time slice if one is due at now, in nanoseconds.
func (s *Slice) Tick(now int64) {
	if now >= s.yieldAt {
		s.yieldAt = now + interval
		goyield()
	}
}

// Thread is the locked thread of one lane. The zero value never yields.
type Thread struct {
	id      int
	movable bool
	yieldAt int64
	// timerSlack is kept here because a thread can read only its own.
	timerSlack uintptr
	// offset is the lane's CPU time on its earlier threads, less what this one had used before.
	offset time.Duration
}

// Current returns the calling thread, which must be locked.
func Current() Thread {
	t := Thread{id: unix.Gettid(), timerSlack: ownTimerSlack()}
	_, t.movable = movable.LoadAndDelete(t.id)
	return t
}

// CPU returns the lane's CPU time, on all threads that it has had.
func (t *Thread) CPU() time.Duration {
	return t.offset + cpuOf(t.id)
}

// Tick starts a new time slice if one is due at now, in nanoseconds.
func (t *Thread) Tick(now int64) {
	if t.movable && now >= t.yieldAt {
		t.yield(now)
	}
}

// Idle starts the next time slice early, at a moment when that delays no request.
func (t *Thread) Idle(now int64) {
	if t.movable && now >= t.yieldAt-interval/4 {
		t.yield(now)
	}
}

func (t *Thread) yield(now int64) {
	if !yielding.TryLock() {
		return
	}
	defer yielding.Unlock()
	t.yieldAt = now + interval

	runtime.UnlockOSThread()
	goyield()
	runtime.LockOSThread()

	if id := unix.Gettid(); id != t.id {
		t.move(id)
	}
}

// move continues on the calling thread. It reads the former one's state only now, because those
// system calls would delay a request at every yield.
func (t *Thread) move(id int) {
	if own, other := settingsOf(t.id), settingsOf(id); own != other {
		other.applyTo(t.id)
		own.applyTo(id)
	}
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, t.timerSlack, 0, 0, 0)
	t.offset += cpuOf(t.id) - cpuOf(id)
	t.id = id
}
