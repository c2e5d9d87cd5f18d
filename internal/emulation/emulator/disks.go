package emulator

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/emulation/disk"
	"raftrig/record"
)

// heldSync is a system call that waits for its release.
type heldSync struct {
	listener
	id         uint64
	began, due instant
	// extra is the part of due that a fault has added.
	extra int64
	write disk.Write
	// descriptor has the low bits of the call's, without DISK.
	descriptor uint8
}

// event is what another goroutine tells the loop about a listener or its sync.
type event struct {
	kind int
	heldSync
}

const (
	attached = iota
	counted
	sampled
	sampledLate // the sync was held without waiting for it
	ended
)

// disks delays syncs.
type disks struct {
	// modeled means DISK. Each listener is then read by count instead of the loop.
	modeled   bool
	audit     *audit
	listeners []listener
	held      []heldSync // at most one per thread of a node, oldest first
	counters  [maxNodes]counter

	mu     sync.Mutex // guards queues, and is held only for arithmetic
	queues [maxNodes]*disk.Queue

	// extra is what faults add to each node's syncs, in nanoseconds.
	extra [maxNodes]atomic.Int64

	events chan event
	bell   int // an eventfd that announces them
}

func newDisks(c record.Conditions, a *audit) (*disks, error) {
	bell, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	d := &disks{modeled: c.Disk != nil, audit: a, events: make(chan event, 256), bell: bell}
	for i := range maxNodes {
		d.queues[i], d.counters[i].Counter = disk.NewQueue(c, i+1, rand.Uint64()), disk.NewCounter(time.Now())
		d.counters[i].Blind = !d.modeled
	}
	return d, err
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
			if h, call, ok := l.receive(); ok {
				d.sample(h, call)
			}
		case p.Revents&unix.POLLHUP != 0:
			d.listeners = slices.Delete(d.listeners, i, i+1)
			d.detach(l)
		}
	}
	if polled[0].Revents == 0 {
		return
	}
	_, _ = unix.Read(d.bell, make([]byte, 8))
	for len(d.events) > 0 {
		switch e := <-d.events; e.kind {
		case attached:
			d.listeners = append(d.listeners, e.listener)
		case counted:
			d.hold(e.heldSync)
		case sampled, sampledLate:
			d.takeSample(e.heldSync, e.kind == sampled)
		case ended:
			d.detach(e.listener)
		}
	}
}

// detach forgets a listener whose last process has ended.
func (d *disks) detach(l listener) {
	d.held = slices.DeleteFunc(d.held, func(h heldSync) bool { return h.fd == l.fd })
	unix.Close(l.fd)
}

// hold queues a sync, which may postpone others of its node.
func (d *disks) hold(h heldSync) {
	if h.extra = d.extra[h.node-1].Load(); h.extra > 0 {
		d.audit.slowed[h.node-1].Add(1)
	}
	if slices.ContainsFunc(d.held, func(other heldSync) bool { return other.node == h.node }) {
		d.audit.overlapping[h.node-1].Add(1)
	}
	d.mu.Lock()
	h.due, h.write.IOs = d.queues[h.node-1].Submit(h.id, h.began, h.write, func(id uint64, due instant) {
		for i := range d.held { // it is absent if its process has ended
			if other := &d.held[i]; other.id == id && other.node == h.node {
				other.due = due + other.extra
			}
		}
	})
	d.mu.Unlock()
	h.due += h.extra
	if !d.modeled {
		h.write.Bytes = 0 // sample has accounted for them
	}
	d.held = append(d.held, h)
}

// busy returns how long each disk has been at its limits. It may be called from any goroutine.
func (d *disks) busy() (ns [maxNodes]int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, q := range d.queues {
		ns[i] = q.Busy(now())
	}
	return ns
}

// release lets the syncs that are due within lead proceed, and returns when the next one is due.
func (d *disks) release(lead int64) (next instant) {
	next = never
	var oldest [maxNodes]instant
	d.held = slices.DeleteFunc(d.held, func(h heldSync) bool {
		at := now()
		if h.due > at+lead {
			next, oldest[h.node-1] = min(next, h.due), cmp.Or(oldest[h.node-1], h.began)
			return false
		}
		if h.proceed() {
			d.audit.addSync(h, at)
		}
		return true
	})
	for i, began := range oldest {
		d.audit.oldest[i].Store(began)
	}
	return next
}
