package etcd

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"raftrig/internal/results/signals"
)

// snapshots tracks a node's snapshots, of which its metrics report only counts.
type snapshots struct {
	expired   atomic.Bool // the next read must fetch the page
	mu        sync.Mutex
	made      uint64
	last      uint64
	installed uint64
}

// readSnapshots returns the number of snapshots received, and estimates the last entry of the
// newest snapshot as the index that was applied when their count rose.
func (s *system) readSnapshots(ctx context.Context, node int, m *member) (last, installed uint64) {
	x, r := &s.snapshots[node-1], reuse{age: time.Second, times: 4}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.expired.Swap(false) {
		r = reuse{}
	}
	ctx, cancel := halfOf(ctx) // leave time for the digests
	defer cancel()
	if p, err := s.metrics(ctx, node, m.member, r); err == nil {
		made := uint64(p.values[signals.Snapshots])
		if made > x.made {
			x.last = m.applied
		}
		x.made, x.installed = made, uint64(p.installed)
	}
	return x.last, x.installed
}
