package emulator

import (
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/disk"
	"raftrig/internal/system/lanethread"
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
// proceed at once, and holds syncs with their sizes for the loop to release.
func (d *disks) count(l listener) {
	// Since Linux 6.6, a notification then stays on its CPU.
	_ = unix.IoctlSetInt(l.fd, unix.SECCOMP_IOCTL_NOTIF_SET_FLAGS, unix.SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP)
	c, polled := &d.counters[l.node-1], []unix.PollFd{{Fd: int32(l.fd), Events: unix.POLLIN}}
	var slice lanethread.Slice
	for {
		slice.Tick(now())
		if _, errno := poll(polled, nil); errno != 0 {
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
			d.hold(h)
			d.alarm.notify(d)
		} else {
			h.proceed()
		}
	}
}

// logStreak is how many small syncs of a known file in a row make a descriptor that of a log.
const logStreak = 3

// sampler selects the syncs of a descriptor that are measured.
type sampler struct {
	// paidUntil is when the measurements so far are within the average rate.
	paidUntil instant
	skipped   int64
	streak    int
	// owed are the bytes of a sync that was held before its size was known. The next one pays for them.
	owed int64
}

// take reports whether to measure a sync, and how many were skipped before it.
func (s *sampler) take(at instant) (skipped int64, measure bool) {
	if s.paidUntil-at > (sampleBurst-1)*sampleEvery {
		s.skipped++
		return 0, false
	}
	skipped = s.skipped
	s.paidUntil, s.skipped = max(s.paidUntil, at)+sampleEvery, 0
	return skipped, true
}

// isLog reports whether the next sync is probably small. It then does not wait for its measurement,
// which can take longer than a short latency.
func (s *sampler) isLog() bool { return s.streak >= logStreak }

// note takes a measurement. While syncs are large, measuring each costs little beside writing it.
func (s *sampler) note(w disk.Write, waited bool) {
	s.streak++
	if w.Bytes > record.MaxIOBytes/2 {
		s.paidUntil, s.streak = 0, 0
	} else if !w.Again {
		s.streak = 0
	}
	if !waited {
		s.owed += max(0, w.Bytes-record.MaxIOBytes)
	}
}

// sample holds a sync without DISK, whose time depends on its size only if it is large. To spare the CPU,
// a skipped sync counts as the page that it writes again, and the next measurement finds what it appended.
// That one is charged for all that the skipped ones cannot have written within their latency.
func (d *disks) sample(h heldSync, call disk.Call) {
	c, bytes := &d.counters[h.node-1], &d.audit.diskBytes[h.node-1]
	h.descriptor = uint8(call.Args[0])
	s := &c.samplers[h.descriptor]
	skipped, measure := s.take(h.began)
	kind := sampled
	if !measure || s.isLog() {
		kind = sampledLate
		d.holdOwing(h)
	}
	if !measure {
		bytes.Add(disk.PageSize)
		return
	}
	d.unstarted.Add(1)
	go func(e event, call disk.Call) {
		d.unstarted.Add(-1)
		c.mu.Lock()
		e.write, _ = c.Count(call)
		c.mu.Unlock()
		bytes.Add(e.write.Bytes)
		e.write.Bytes = max(e.write.Bytes/(skipped+1), e.write.Bytes-skipped*record.MaxIOBytes)
		d.post(e)
	}(event{kind, h}, call)
}

// takeSample continues sample in the loop.
func (d *disks) takeSample(h heldSync, waited bool) {
	d.counters[h.node-1].samplers[h.descriptor].note(h.write, waited)
	if waited && slices.Contains(d.listeners, h.listener) { // otherwise the node has ended meanwhile
		d.holdOwing(h)
	}
}

func (d *disks) holdOwing(h heldSync) {
	s := &d.counters[h.node-1].samplers[h.descriptor]
	h.write, s.owed = disk.Write{Bytes: h.write.Bytes + s.owed}, 0
	d.hold(h)
}
