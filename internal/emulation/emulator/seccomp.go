package emulator

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/disk"
)

// listener reports the trapped calls of one node's processes.
type listener struct{ fd, node int }

// receive takes a call that a poll has announced. It fails if the caller was interrupted or killed.
func (l listener) receive() (heldSync, disk.Call, bool) {
	var n struct { // struct seccomp_notif
		id                   uint64
		thread, _, number, _ int32
		_                    uint64
		args                 [6]uint64
	}
	_, _, errno := unix.RawSyscall(unix.SYS_IOCTL, uintptr(l.fd), unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&n)))
	return heldSync{listener: l, id: n.id, began: now()}, disk.Call{Thread: int(n.thread), Number: int(n.number), Args: n.args}, errno == 0
}

// proceed lets the kernel make the call, and reports whether its thread was still waiting.
func (h heldSync) proceed() bool {
	response := struct { // struct seccomp_notif_resp
		id    uint64
		_     [12]byte
		flags uint32
	}{id: h.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
	for {
		// A signal can interrupt the wait for the listener's lock.
		if _, _, errno := unix.RawSyscall(unix.SYS_IOCTL, uintptr(h.fd), unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&response))); errno != unix.EINTR {
			return errno == 0
		}
	}
}

// trapSyncs makes the syncs of the calling thread and of its later children wait for an answer
// on the returned descriptor, and any further calls. Others are not slowed, and that includes
// writes to files opened with O_SYNC, and io_uring.
//
// It also makes fallocate with FALLOC_FL_KEEP_SIZE succeed without effect. A disk reserves
// extents for it, but the tmpfs that stands in for one allocates every page, which stalled
// pebble for most of a second per log file.
func trapSyncs(further ...uint32) (fd int, err error) {
	const (
		load, equal, anyBit, result           = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ, unix.BPF_JMP | unix.BPF_JSET, unix.BPF_RET
		number, secondArgument, thirdArgument = 0, 24, 32 // offsets in struct seccomp_data
	)
	code := []unix.SockFilter{
		{Code: load, K: number},
		{Code: equal, K: unix.SYS_FALLOCATE, Jf: 3},
		{Code: load, K: secondArgument},
		{Code: equal, K: unix.FALLOC_FL_KEEP_SIZE, Jf: 7},
		{Code: result, K: unix.SECCOMP_RET_ERRNO}, // with errno 0
		{Code: equal, K: unix.SYS_FSYNC, Jt: 6},
		{Code: equal, K: unix.SYS_FDATASYNC, Jt: 5},
		{Code: equal, K: unix.SYS_SYNCFS, Jt: 4},
		{Code: equal, K: unix.SYS_MSYNC, Jf: 2},
		{Code: load, K: thirdArgument},
		{Code: anyBit, K: unix.MS_SYNC, Jt: 1},
		{Code: result, K: unix.SECCOMP_RET_ALLOW},
		{Code: result, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	for _, call := range further {
		code = slices.Insert(code, 1, unix.SockFilter{Code: equal, K: call, Jt: uint8(len(code) - 2)})
	}
	program := unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return -1, err
	}
	// Without SPEC_ALLOW, kernels before 5.16 turn on mitigations that slow the node. Without
	// WAIT_KILLABLE_RECV (5.19), a signal restarts the delay.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	for _, flags := range []uintptr{flags | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, flags} {
		fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
		if errno == 0 {
			return int(fd), nil
		}
		err = errno
	}
	return -1, err
}
