package emulator

import (
	"sync"
	"sync/atomic"

	"raftrig/internal/emulation/disk"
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

// volume holds the syncs of one node. Its methods may be called from any goroutine.
type volume struct {
	// next is when the first of held is due, and oldest when the first began. Both are never if none is held.
	next, oldest atomic.Int64

	mu    sync.Mutex // is held only for arithmetic, because the loop takes it
	queue *disk.Queue
	held  []heldSync // at most one per thread of the node, oldest first
}

// hold queues a sync that takes the time of a write, which may postpone others. It reports whether there are others.
func (v *volume) hold(h heldSync, write disk.Write) (overlaps bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	h.due, h.write.IOs = v.queue.Submit(h.id, h.began, write, func(id uint64, due instant) {
		for i := range v.held { // it is absent if its process has ended
			if other := &v.held[i]; other.id == id {
				other.due = due + other.extra
			}
		}
	})
	h.due += h.extra
	v.held = append(v.held, h)
	v.publish()
	return len(v.held) > 1
}

// take removes the syncs that match, and appends them to a list.
func (v *volume) take(to []heldSync, matches func(*heldSync) bool) []heldSync {
	v.mu.Lock()
	defer v.mu.Unlock()
	kept := v.held[:0]
	for i := range v.held {
		if h := &v.held[i]; matches(h) {
			to = append(to, *h)
		} else {
			kept = append(kept, *h)
		}
	}
	v.held = kept
	v.publish()
	return to
}

func (v *volume) publish() {
	next, oldest := never, never
	for i := range v.held {
		next, oldest = min(next, v.held[i].due), min(oldest, v.held[i].began)
	}
	v.next.Store(next)
	v.oldest.Store(oldest)
}

// busy returns how long the disk has been at its limits.
func (v *volume) busy() (ns int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.queue.Busy(now())
}
