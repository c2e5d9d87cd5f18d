// Package parent keeps a process tied to its parent across exec. Linux stores the
// parent-death signal per thread, and exec keeps only the thread that calls it.
package parent

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// signal is what this process receives when its parent dies, or 0.
var signal int32

// Initialization runs on the main thread, which has the inherited signal.
func init() {
	_, _, _ = unix.Syscall(unix.SYS_PRCTL, unix.PR_GET_PDEATHSIG, uintptr(unsafe.Pointer(&signal)), 0)
}

// Follow requests SIGTERM when the parent dies. It locks the goroutine to its thread.
func Follow() {
	signal = int32(unix.SIGTERM)
	arm()
}

// Exec replaces this process with a program that keeps the parent-death signal.
func Exec(path string, argv, env []string) error {
	arm()
	return unix.Exec(path, argv, env)
}

func arm() {
	runtime.LockOSThread()
	_ = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(signal), 0, 0, 0) // fails only for an invalid signal
}
