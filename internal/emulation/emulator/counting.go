package emulator

import (
	"runtime"
	"slices"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/disk"
	"raftrig/record"
)

// Without DISK, the file behind a descriptor is measured once per sampleEvery on average, and up to
// sampleBurst times in a row. A busy log is then sampled, and each sync of any other file is measured.
const sampleEvery, sampleBurst = int64(50 * time.Millisecond), 8

// counter measures one node's syncs. That can block, so the loop leaves it to other threads.
type counter struct {
	mu sync.Mutex
	*disk.Counter
	// samplers belong to the loop, and are indexed by the low bits of a descriptor.
	samplers [256]sampler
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

// sampler selects the syncs of a descriptor that are measured.
type sampler struct {
	// paidUntil is when the measurements so far are within the average rate.
	paidUntil instant
	skipped   int64
}

// take reports whether to measure a sync, and how many were skipped before it.
func (s *sampler) take(at instant) (skipped int64, measure bool) {
	if s.paidUntil-at > (sampleBurst-1)*sampleEvery {
		s.skipped++
		return 0, false
	}
	skipped = s.skipped
	*s = sampler{paidUntil: max(s.paidUntil, at) + sampleEvery}
	return skipped, true
}

// sample holds a sync without DISK, whose time depends on its size only if it is large. To spare the CPU,
// a skipped sync counts as the page that it writes again, and the next measurement finds what it appended.
// The measured sync is charged for all that the skipped ones cannot have written within their latency.
func (d *disks) sample(h heldSync, call disk.Call) {
	c, bytes := &d.counters[h.node-1], &d.audit.diskBytes[h.node-1]
	h.descriptor = uint8(call.Args[0])
	skipped, measure := c.samplers[h.descriptor].take(h.began)
	if !measure {
		bytes.Add(disk.PageSize)
		d.hold(h)
		return
	}
	go func(h heldSync) {
		c.mu.Lock()
		w, _ := c.Count(call)
		c.mu.Unlock()
		bytes.Add(w.Bytes)
		h.write.Bytes = max(w.Bytes/(skipped+1), w.Bytes-skipped*record.MaxIOBytes)
		d.post(event{kind: sampled, heldSync: h})
	}(h)
}

// holdSampled continues sample in the loop.
func (d *disks) holdSampled(h heldSync) {
	if h.write.Bytes > record.MaxIOBytes/4 { // measuring costs little beside writing that much
		d.counters[h.node-1].samplers[h.descriptor].paidUntil = 0
	}
	if slices.Contains(d.listeners, h.listener) { // otherwise the node has ended meanwhile
		d.hold(h)
	}
}
