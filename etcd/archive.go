package etcd

import (
	"context"
	"fmt"
	"maps"
	"math"
	"sync"

	"raftrig/record/requests"
)

// applied summarizes the run's writes up to some revision.
type applied struct {
	writes requests.Set
	twice  uint64
	// hash is a sum over the writes. It covers their order, because each includes its revision.
	hash uint64
}

// archive keeps what the run's own compactions discard, so that the safety check can still
// identify every write.
type archive struct {
	first uint64 // the run's first write number, or 0 if it is not checked

	mu   sync.Mutex
	upTo map[uint64]*applied // by the revision of a compaction
}

// ArchiveWrites implements loadgen.Safety.ArchiveWrites.
func (s *system) ArchiveWrites(first uint64) {
	s.archive.first, s.archive.upTo = first, map[uint64]*applied{}
}

// archiveUpTo reads the run's writes up to revision from a node that has applied them.
func (s *system) archiveUpTo(ctx context.Context, node int, revision uint64) error {
	a := &s.archive
	if a.first == 0 {
		return nil
	}
	c, err := s.content(ctx, node, selection{a.first, math.MaxUint64, revision})
	switch {
	case err != nil:
		return fmt.Errorf("node %d: %w", node, err)
	case c.compacted < revision && !c.discarded:
		a.mu.Lock()
		defer a.mu.Unlock()
		maps.DeleteFunc(a.upTo, func(at uint64, _ *applied) bool { return at < c.compacted })
		kept := c.applied
		a.upTo[revision] = &kept
	}
	return nil
}

// restore returns a copy of what a compaction has discarded, if it was archived.
func (a *archive) restore(compacted uint64, sel selection) (restored applied, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	kept := a.upTo[compacted]
	if kept == nil || sel.first != a.first {
		return restored, false
	}
	restored.twice, restored.hash = kept.twice, kept.hash
	for number := range kept.writes.Without(new(requests.Set), sel.first, sel.last) {
		restored.writes.Add(number)
	}
	return restored, true
}
