// Package delegated counts the CPU time of the short commands that a client runs as part of its
// work, which would otherwise be attributed to other processes. The kernel's total for all children
// is of no use here, because it may include servers.
package delegated

import (
	"os"
	"sync/atomic"
	"time"
)

var total atomic.Int64

// Add counts a command that has ended. state is nil if it did not start.
func Add(state *os.ProcessState) {
	if state != nil {
		total.Add(int64(state.UserTime() + state.SystemTime()))
	}
}

// By returns the time that a process has delegated, which is known only of this one.
func By(pid int) time.Duration {
	if d := total.Load(); d > 0 && pid == os.Getpid() {
		return time.Duration(d)
	}
	return 0
}
