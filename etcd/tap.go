package etcd

import (
	"sync/atomic"

	"raftrig/etcd/internal/guarantees"
)

// tapSize is how many sightings a lane can be ahead of the checker.
const tapSize = 1 << 13

// tap is a laneTap that feeds the checker through a ring, so that the lane neither locks nor
// allocates. When the ring is full, whole responses are dropped, and the watch counts as a new one.
type tap struct {
	ring          []sighting
	written, read atomic.Uint64
	dropped       atomic.Int64

	// These belong to the lane.
	node  int
	start int64 // of a watch that the ring has yet to announce, or 0

	// These belong to drain.
	checker *guarantees.Checker
	watch   *guarantees.Watch
	events  []guarantees.Event
}

type sightingKind uint8

const (
	sawAck sightingKind = iota
	sawWatch
	sawProgress
	sawEvent
	sawLastEvent // of a response
)

type sighting struct {
	laneEvent // its key refers to name
	name      [len(eventPrefix) + 32]byte
	kind      sightingKind
	node      int
}

func newTap(c *guarantees.Checker) *tap { return &tap{ring: make([]sighting, tapSize), checker: c} }

func (t *tap) free() int { return len(t.ring) - int(t.written.Load()-t.read.Load()) }

func (t *tap) push(kind sightingKind, e laneEvent) {
	s := &t.ring[t.written.Load()%uint64(len(t.ring))]
	s.laneEvent, s.kind, s.node = e, kind, t.node
	s.key = append(s.name[:0], e.key...)
	t.written.Add(1)
}

func (t *tap) acked(key []byte, number uint64, revision int64) {
	if t.free() == 0 {
		t.dropped.Add(1)
		return
	}
	t.push(sawAck, laneEvent{key: key, number: number, revision: revision})
}

func (t *tap) watching(node int, from int64) { t.node, t.start = node, from }

func (t *tap) delivered(revision int64, events []laneEvent) {
	if t.free() < len(events)+2 {
		if t.dropped.Add(int64(len(events))); len(events) > 0 {
			t.start = events[len(events)-1].revision + 1
		}
		return
	}
	if t.start > 0 {
		t.push(sawWatch, laneEvent{revision: t.start})
		t.start = 0
	}
	if len(events) == 0 {
		t.push(sawProgress, laneEvent{revision: revision})
		return
	}
	for _, e := range events[:len(events)-1] {
		t.push(sawEvent, e)
	}
	t.push(sawLastEvent, events[len(events)-1])
}

// drain reports what the ring holds to the checker.
func (t *tap) drain() {
	for i, end := t.read.Load(), t.written.Load(); i < end; i = t.read.Add(1) {
		s := &t.ring[i%uint64(len(t.ring))]
		x := guarantees.Change{Key: string(s.key), Revision: s.revision, Deleted: s.deleted, Value: s.number}
		switch s.kind {
		case sawAck:
			t.checker.Wrote(s.node, guarantees.Mark{}, x) // the lanes check their writes' order themselves
		case sawWatch:
			if t.watch != nil {
				t.watch.Close()
			}
			t.watch = t.checker.Watch(s.node, registryPrefix, s.revision)
		case sawProgress:
			t.watch.Progress(s.revision)
		default:
			t.events = append(t.events, guarantees.Event{Change: x, Prev: guarantees.Change{Key: x.Key, Revision: s.prevRevision, Value: s.prevNumber}})
			if s.kind == sawLastEvent {
				t.watch.Events(t.events)
				t.events = t.events[:0]
			}
		}
	}
}
