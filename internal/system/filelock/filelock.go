// Package filelock ends the use of a file that may be locked with flock.
package filelock

import (
	"os"

	"golang.org/x/sys/unix"
)

// Close unlocks and closes f. Closing alone leaves the lock with any child that another goroutine
// has just forked, until that child executes its program.
func Close(f *os.File) error {
	_ = unix.Flock(int(f.Fd()), unix.LOCK_UN) // Close reports a bad file
	return f.Close()
}
