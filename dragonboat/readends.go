package dragonboat

import (
	"slices"
	"sync"
)

// readEnds holds the indexes at which the latest reads of the log ended. A read that starts
// at one of them continues a catch-up. Any other read is a probe for the end of a follower's
// log, for which one entry is enough.
//
// The library repeats a probe at every heartbeat response, and steps back by one entry per
// rejection. If each probe read a backlog, the responses could arrive faster than the
// leader handles them, and it would never recover.
type readEnds struct {
	mu      sync.Mutex
	indexes [32]uint64 // a ring; 0 is unused
	next    int
}

func (e *readEnds) add(index uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !slices.Contains(e.indexes[:], index) {
		e.indexes[e.next] = index
		e.next = (e.next + 1) % len(e.indexes)
	}
}

// take reports whether a read ended at index, and forgets that read.
func (e *readEnds) take(index uint64) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.Index(e.indexes[:], index)
	if i >= 0 {
		e.indexes[i] = 0
	}
	return i >= 0
}
