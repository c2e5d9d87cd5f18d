package emulator

import (
	"runtime"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/disk"
)

// sampleEvery is how often the file behind a descriptor is measured without DISK.
const sampleEvery = int64(50 * time.Millisecond)

// counter measures one node's syncs. That can block, so the loop leaves it to other threads.
type counter struct {
	mu sync.Mutex
	*disk.Counter
	// nextSample belongs to the loop, and is indexed by the low bits of a descriptor.
	nextSample [256]instant
}

// count serves a listener under DISK until the node's last process has ended. It lets writes
// proceed at once, and passes syncs to the loop with their sizes.
func (d *disks) count(l listener) {
	// Since Linux 6.6, a notification then stays on its CPU.
	_ = unix.IoctlSetInt(l.fd, unix.SECCOMP_IOCTL_NOTIF_SET_FLAGS, unix.SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP)
	c, polled := &d.counters[l.node-1], []unix.PollFd{{Fd: int32(l.fd), Events: unix.POLLIN}}
	for {
		// A raw call, for the reason given in sleep. The runtime interrupts it to preempt.
		if _, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&polled[0])), 1, 0, 0, 0, 0); errno != 0 {
			runtime.Gosched()
			continue
		}
		if polled[0].Revents&unix.POLLHUP != 0 {
			d.post(event{kind: ended, heldSync: heldSync{listener: l}})
			return
		}
		if polled[0].Revents&unix.POLLIN == 0 {
			continue
		}
		h, call, ok := l.receive()
		if !ok {
			continue
		}
		c.mu.Lock()
		h.write, ok = c.Count(call)
		c.mu.Unlock()
		if ok {
			d.post(event{kind: counted, heldSync: h})
		} else {
			h.proceed()
		}
	}
}

// sample estimates the bytes of a sync whose time does not depend on them. To spare the CPU, most
// syncs count as the page that they write again, and the next measurement finds what they appended.
func (d *disks) sample(h heldSync, call disk.Call) {
	c, bytes := &d.counters[h.node-1], &d.audit.diskBytes[h.node-1]
	next := &c.nextSample[uint8(call.Args[0])]
	if h.began < *next || !c.mu.TryLock() {
		bytes.Add(disk.PageSize)
		return
	}
	*next = h.began + sampleEvery
	go func() {
		defer c.mu.Unlock()
		w, _ := c.Count(call)
		bytes.Add(w.Bytes)
	}()
}
