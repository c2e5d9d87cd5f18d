package emulator

import (
	"math/rand/v2"
	"time"

	"raftrig/record"
)

// minQueue is the least time that a link with limited bandwidth buffers before it drops. With
// a longer round trip it buffers that, the usual size of a router's buffer.
const minQueue = 20 * time.Millisecond

// link is one direction between two sites. No frame overtakes another.
type link struct {
	delay, jitter int64 // in nanoseconds
	loss          float64
	bitsPerS      int64
	index         int // in audit.sendingNS

	offset      int64   // the current jitter
	offsetUntil instant // when it is drawn again
	busyUntil   instant // when the last frame has been serialized
	last        instant // when the last frame is due

	first, newest *frame
}

type frame struct {
	due  instant
	next *frame
	to   *port
	size int
	data [maxFrame]byte
}

func newLink(c record.Conditions, from, to int) link {
	delay := int64(c.RTT(from, to) / 2)
	return link{delay: delay, jitter: min(delay, int64(c.JitterUS*1e3/2)), loss: c.Loss, bitsPerS: c.BitsPerS, index: (from-1)*maxNodes + to - 1}
}

// loses decides whether the next frame is lost.
func (l *link) loses() bool { return l.loss > 0 && rand.Float64() < l.loss }

// schedule returns when a frame leaves the link, or false if the link is full.
func (l *link) schedule(arrived instant, size int) (due instant, ok bool) {
	if l.bitsPerS > 0 {
		if l.busyUntil-arrived > max(int64(minQueue), 2*l.delay) {
			return 0, false
		}
		l.busyUntil = max(l.busyUntil, arrived) + int64(size)*8e9/l.bitsPerS
		arrived = l.busyUntil
	}
	// A draw for every frame would, as frames stay in order, give a busy link the largest
	// delay all the time.
	if l.jitter > 0 && arrived >= l.offsetUntil {
		l.offset, l.offsetUntil = rand.Int64N(2*l.jitter+1)-l.jitter, arrived+16*l.jitter
	}
	l.last = max(l.last, arrived+l.delay+l.offset)
	return l.last, true
}

// tolerance is how early a frame may leave, so that neighbors share a wakeup.
func (l *link) tolerance() int64 { return l.delay / 200 }

func (l *link) push(f *frame) {
	if f.next = nil; l.first == nil {
		l.first = f
	} else {
		l.newest.next = f
	}
	l.newest = f
}

func (l *link) pop() *frame {
	f := l.first
	l.first = f.next
	return f
}
