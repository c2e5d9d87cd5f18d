package emulator

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/disk"
	"raftrig/record"
)

// event is what another goroutine tells the loop about a listener or its sync.
type event struct {
	kind eventKind
	heldSync
}

type eventKind int

const (
	attached eventKind = iota
	sampled
	sampledLate // the sync was held without waiting for it
	ended
)

// disks delays syncs.
type disks struct {
	// modeled means DISK. Each listener is then read by count instead of the loop.
	modeled  bool
	audit    *audit
	alarm    *alarm
	volumes  [maxNodes]volume
	counters [maxNodes]counter
	// extra is what faults add to each node's syncs, in nanoseconds.
	extra [maxNodes]atomic.Int64

	events chan event
	// posted counts the events that the loop has not taken.
	posted atomic.Int64
	// unstarted counts the goroutines of sample that no thread has taken yet.
	unstarted atomic.Int64

	// These belong to the loop.
	listeners []listener
	released  []heldSync
}

func newDisks(c record.Conditions, a *audit, alarm *alarm) *disks {
	d := &disks{modeled: c.Disk != nil, audit: a, alarm: alarm, events: make(chan event, 256)}
	for i := range maxNodes {
		d.volumes[i].queue = disk.NewQueue(c, i+1, rand.Uint64())
		d.volumes[i].publish()
		d.counters[i].Counter = disk.NewCounter(time.Now())
		d.counters[i].Blind = !d.modeled
	}
	return d
}

// attach may be called from any goroutine.
func (d *disks) attach(l listener) {
	d.audit.attached[l.node-1].Store(true)
	if d.modeled {
		go d.count(l)
	} else {
		d.post(event{kind: attached, heldSync: heldSync{listener: l}})
	}
}

func (d *disks) post(e event) {
	d.events <- e
	d.posted.Add(1)
	d.alarm.notify(d)
}

// next implements agenda. An event is due at once.
func (d *disks) next() instant {
	if d.posted.Load() > 0 {
		return 0
	}
	next := never
	for i := range d.volumes {
		next = min(next, d.volumes[i].next.Load())
	}
	return next
}

func (d *disks) takeEvents() {
	for ; d.posted.Load() > 0; d.posted.Add(-1) {
		switch e := <-d.events; e.kind {
		case attached:
			d.listeners = append(d.listeners, e.listener)
		case sampled, sampledLate:
			d.takeSample(e.heldSync, e.kind == sampled)
		case ended:
			d.detach(e.listener)
		}
	}
}

func (d *disks) pollFds(to []unix.PollFd) []unix.PollFd {
	for _, l := range d.listeners {
		to = append(to, unix.PollFd{Fd: int32(l.fd), Events: unix.POLLIN})
	}
	return to
}

// receive takes what a poll of pollFds has announced.
func (d *disks) receive(polled []unix.PollFd) {
	for i, p := range slices.Backward(polled) {
		switch l := d.listeners[i]; {
		case p.Revents&unix.POLLIN != 0:
			if h, call, ok := l.receive(); ok {
				d.sample(h, call)
			}
		case p.Revents&unix.POLLHUP != 0:
			d.listeners = slices.Delete(d.listeners, i, i+1)
			d.detach(l)
		}
	}
}

// detach forgets a listener whose last process has ended.
func (d *disks) detach(l listener) {
	d.volumes[l.node-1].take(nil, func(h *heldSync) bool { return h.fd == l.fd })
	unix.Close(l.fd)
}

// hold queues a sync. A caller other than the loop then notifies the alarm.
func (d *disks) hold(h heldSync) {
	i, write := h.node-1, h.write
	if h.extra = d.extra[i].Load(); h.extra > 0 {
		d.audit.slowed[i].Add(1)
	}
	if !d.modeled {
		h.write.Bytes = 0 // sample has accounted for them
	}
	if d.volumes[i].hold(h, write) {
		d.audit.overlapping[i].Add(1)
	}
}

// release lets the syncs that are due within lead proceed.
func (d *disks) release(lead int64) {
	at := now()
	for i := range d.volumes {
		v, until := &d.volumes[i], at+lead
		if v.next.Load() > until {
			continue
		}
		d.released = v.take(d.released[:0], func(h *heldSync) bool { return h.due <= until })
		for _, h := range d.released {
			if h.proceed() {
				d.audit.addSync(h, at)
			}
			at = now()
		}
	}
}

// takeLongest returns each node's longest sync since the last call, including those in progress.
func (d *disks) takeLongest() (longest [maxNodes]int64) {
	for i := range longest {
		longest[i] = max(now()-d.volumes[i].oldest.Load(), d.audit.longestNS[i].Swap(0))
	}
	return longest
}
