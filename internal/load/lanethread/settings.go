package lanethread

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// settings distinguish a lane's thread from the others of its process.
type settings struct {
	cpus       unix.CPUSet
	policy     unix.SchedAttr
	timerSlack uintptr
}

// currentSettings uses raw system calls, which neither allocate nor involve the Go scheduler.
func currentSettings() (s settings) {
	_ = unix.SchedGetaffinity(0, &s.cpus)
	_, _, _ = unix.RawSyscall6(unix.SYS_SCHED_GETATTR, 0, uintptr(unsafe.Pointer(&s.policy)), unix.SizeofSchedAttr, 0, 0, 0)
	s.timerSlack, _, _ = unix.RawSyscall(unix.SYS_PRCTL, unix.PR_GET_TIMERSLACK, 0, 0)
	return s
}

// applyTo sets all but the timer slack, which a thread can only set for itself. It ignores errors:
// a thread that has ended needs no settings, and a sandbox that forbids them has no tuned thread.
func (s settings) applyTo(thread int) {
	_ = unix.SchedSetaffinity(thread, &s.cpus)
	s.policy.Flags |= unix.SCHED_FLAG_RESET_ON_FORK // an ordinary user may not clear it
	_, _, _ = unix.RawSyscall(unix.SYS_SCHED_SETATTR, uintptr(thread), uintptr(unsafe.Pointer(&s.policy)), 0)
}
