package emulator

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/record"
)

// listener reports the syncs of one node's processes.
type listener struct{ fd, node int }

// heldSync is a system call that waits for its release.
type heldSync struct {
	listener
	id         uint64
	began, due instant
}

// disks delays syncs. They do not queue behind each other, as on a disk with a deep queue.
type disks struct {
	conditions record.Conditions
	audit      *audit
	listeners  []listener
	held       []heldSync // at most one per thread of a node

	// extra is what faults add to each node's syncs, in nanoseconds.
	extra [maxNodes]atomic.Int64

	attached chan listener
	bell     int // an eventfd that announces them
}

func newDisks(c record.Conditions, a *audit) (*disks, error) {
	bell, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	return &disks{conditions: c, audit: a, attached: make(chan listener, maxNodes), bell: bell}, err
}

// attach may be called from any goroutine.
func (d *disks) attach(l listener) {
	d.attached <- l
	_, _ = unix.Write(d.bell, []byte{1, 0, 0, 0, 0, 0, 0, 0})
}

func (d *disks) pollFds(to []unix.PollFd) []unix.PollFd {
	to = append(to, unix.PollFd{Fd: int32(d.bell), Events: unix.POLLIN})
	for _, l := range d.listeners {
		to = append(to, unix.PollFd{Fd: int32(l.fd), Events: unix.POLLIN})
	}
	return to
}

// receive takes what a poll of pollFds has announced.
func (d *disks) receive(polled []unix.PollFd) {
	for i, p := range slices.Backward(polled[1:]) {
		switch l := d.listeners[i]; {
		case p.Revents&unix.POLLIN != 0:
			d.hold(l)
		case p.Revents&unix.POLLHUP != 0: // the node's last process has ended
			d.held = slices.DeleteFunc(d.held, func(h heldSync) bool { return h.fd == l.fd })
			d.listeners = slices.Delete(d.listeners, i, i+1)
			unix.Close(l.fd)
		}
	}
	if polled[0].Revents != 0 {
		_, _ = unix.Read(d.bell, make([]byte, 8))
		for len(d.attached) > 0 {
			d.listeners = append(d.listeners, <-d.attached)
		}
	}
}

func (d *disks) hold(l listener) {
	var call struct { // struct seccomp_notif
		id uint64
		_  [72]byte
	}
	if _, _, errno := unix.RawSyscall(unix.SYS_IOCTL, uintptr(l.fd), unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call))); errno != 0 {
		return // the caller was interrupted or killed
	}
	at := now()
	delay := float64(d.conditions.Sync(l.node)) * (1 + record.SyncJitter*(2*rand.Float64()-1))
	extra := d.extra[l.node-1].Load()
	if extra > 0 {
		d.audit.slowed[l.node-1].Add(1)
	}
	d.held = append(d.held, heldSync{l, call.id, at, at + int64(delay) + extra})
}

// release lets the syncs that are due within lead proceed, and returns when the next one is due.
func (d *disks) release(lead int64) (next instant) {
	next = never
	d.held = slices.DeleteFunc(d.held, func(h heldSync) bool {
		at := now()
		if h.due > at+lead {
			next = min(next, h.due)
			return false
		}
		response := struct { // struct seccomp_notif_resp
			id    uint64
			_     [12]byte
			flags uint32
		}{id: h.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
		if _, _, errno := unix.RawSyscall(unix.SYS_IOCTL, uintptr(h.fd), unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&response))); errno == 0 {
			d.audit.syncError.add(at - h.due)
			d.audit.syncs[h.node-1].Add(1)
			d.audit.heldNS[h.node-1].Add(at - h.began)
		}
		return true
	})
	return next
}

// trapSyncs makes the syncs of the calling thread and of its later children wait for an answer
// on the returned descriptor. Other system calls are not slowed, and that includes writes to
// files opened with O_SYNC, and io_uring.
//
// It also makes fallocate with FALLOC_FL_KEEP_SIZE succeed without effect. A disk reserves
// extents for it, but the tmpfs that stands in for one allocates every page, which stalled
// pebble for most of a second per log file.
func trapSyncs() (fd int, err error) {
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
