package kv

import (
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Cost is the CPU time that applying a write takes on top of the map's own work. The maps of a
// node share one. It is safe for concurrent use.
type Cost struct {
	perWrite time.Duration

	mu     sync.Mutex
	writes uint64
	cpu    time.Duration
	result uint64 // keeps the compiler from dropping the work
}

// NewCost returns a cost of so much CPU time per write.
func NewCost(perWrite time.Duration) *Cost { return &Cost{perWrite: perWrite} }

// SetCost makes every later write pay c. Call it before the map is in use.
func (m *Map) SetCost(c *Cost) { m.cost = c }

// Paid returns the writes that have paid, and the CPU time that they took. c may be nil.
func (c *Cost) Paid() (writes uint64, cpu time.Duration) {
	if c == nil {
		return 0, 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.writes, c.cpu
}

// A round of arithmetic takes less than roundTime, so the last ones barely overshoot. Reading the
// clock is a system call, which maxRounds keeps to a small share of the work.
const roundTime, maxRounds = 4 * time.Nanosecond, 4096

// pay computes until this thread has used the CPU time of the writes among cmds.
func (c *Cost) pay(cmds [][]byte) {
	var writes uint64
	for _, cmd := range cmds {
		if Check(cmd) == nil {
			writes++
		}
	}
	if writes == 0 {
		return
	}
	// The clock is the thread's, so the goroutine must neither leave it nor share it.
	runtime.LockOSThread()
	due, began, x := time.Duration(writes)*c.perWrite, threadCPU(), writes
	var spent time.Duration
	for ; spent < due; spent = threadCPU() - began {
		for range min((due-spent)/roundTime, maxRounds) {
			x = (x ^ x>>29) * 0x9E3779B185EBCA87
		}
	}
	runtime.UnlockOSThread()
	c.mu.Lock()
	c.writes, c.cpu, c.result = c.writes+writes, c.cpu+spent, x
	c.mu.Unlock()
}

func threadCPU() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		panic(err) // every Linux has this clock
	}
	return time.Duration(t.Nano())
}
