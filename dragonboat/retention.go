package dragonboat

import (
	"math"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/raftio"

	"raftrig/gateway"
)

// snapshotTimeout is far beyond what the largest state takes.
const snapshotTimeout = 10 * time.Minute

// compact requests snapshots, and the compaction of the log behind them.
func (n *node) compact() {
	for {
		select {
		case <-n.limit.Due():
		case <-n.stop:
			return
		}
		snapshot := func() uint64 { index, _ := n.Log(); return index }
		// After a failure the next one is due soon.
		r, err := n.host.RequestSnapshot(n.shardID, n.machine.planCompaction(snapshot), snapshotTimeout)
		if err != nil {
			continue
		}
		select {
		case result := <-r.ResultC():
			if states := n.machine.states; states != nil && result.Completed() {
				states.replaceBy(result.SnapshotIndex())
			}
			r.Release()
		case <-n.stop:
			return
		}
	}
}

// compaction is what the library discards after the next snapshot. Its index must never go back,
// because pebble's store panics if a later compaction is still waiting.
type compaction struct {
	index    uint64 // 0 for nothing
	restored uint64 // the machine's count when it was planned
}

// planCompaction returns the request for the next snapshot. snapshot returns the index of the
// library's newest one. One goroutine calls it.
func (m *machine) planCompaction(snapshot func() uint64) dragonboat.SnapshotOption {
	next := compaction{restored: m.restored.Load()}
	if last := m.planned.Load(); next.restored > 0 && (last == nil || last.restored != next.restored) {
		m.compacted.Store(max(m.compacted.Load(), snapshot())) // the library compacts up to a restored snapshot
	}
	if excess := m.limit.Excess(); excess > m.compacted.Load() {
		next.index = excess
	}
	m.planned.Store(&next)
	if next.index == 0 {
		return dragonboat.SnapshotOption{OverrideCompactionOverhead: true, CompactionOverhead: math.MaxUint64}
	}
	return dragonboat.SnapshotOption{OverrideCompactionOverhead: true, CompactionIndex: next.index}
}

// confirmCompaction reports whether the planned compaction can still follow the snapshot that was
// just saved. A transfer that has begun since may need those entries, or a restore has gone beyond them.
func (m *machine) confirmCompaction() bool {
	c := m.planned.Load()
	if c == nil || c.index == 0 {
		return true
	}
	if m.limit.Compactable(c.index) < c.index || m.restored.Load() != c.restored {
		return false
	}
	m.compacted.Store(c.index)
	return true
}

// systemListener receives the library's events. It must not take the NodeHost's lock,
// which the library may hold while it delivers one.
type systemListener struct {
	ignoredEvents
	p *process
	// The library may report the end of a transfer before its start.
	open   map[receiver]int // starts minus ends
	failed map[receiver]bool
}

// receiver is the replica that a snapshot is sent to.
type receiver struct{ shard, peer uint64 }

// MembershipChanged implements raftio.ISystemEventListener.
func (l systemListener) MembershipChanged(info raftio.NodeInfo) {
	gateway.Notify(l.p.node(info.ShardID).reconfigured)
}

// SendSnapshotStarted implements raftio.ISystemEventListener. The event has no index, and
// the library sends its newest snapshot.
func (l systemListener) SendSnapshotStarted(info raftio.SnapshotInfo) {
	n, to := l.p.node(info.ShardID), receiver{info.ShardID, info.ReplicaID}
	snapshot, _ := n.Log()
	n.limit.Sending(int(to.peer), snapshot)
	if l.open[to]++; l.open[to] <= 0 {
		n.limit.Sent(int(to.peer), !l.failed[to])
	}
}

// SendSnapshotCompleted implements raftio.ISystemEventListener.
func (l systemListener) SendSnapshotCompleted(info raftio.SnapshotInfo) {
	l.ended(info, false)
}

// SendSnapshotAborted implements raftio.ISystemEventListener.
func (l systemListener) SendSnapshotAborted(info raftio.SnapshotInfo) {
	l.ended(info, true)
}

func (l systemListener) ended(info raftio.SnapshotInfo, failed bool) {
	to := receiver{info.ShardID, info.ReplicaID}
	l.open[to]--
	l.failed[to] = failed
	l.p.node(to.shard).limit.Sent(int(to.peer), !failed)
}

type ignoredEvents struct{}

func (ignoredEvents) NodeHostShuttingDown()                       {}
func (ignoredEvents) NodeUnloaded(raftio.NodeInfo)                {}
func (ignoredEvents) NodeDeleted(raftio.NodeInfo)                 {}
func (ignoredEvents) NodeReady(raftio.NodeInfo)                   {}
func (ignoredEvents) ConnectionEstablished(raftio.ConnectionInfo) {}
func (ignoredEvents) ConnectionFailed(raftio.ConnectionInfo)      {}
func (ignoredEvents) SnapshotReceived(raftio.SnapshotInfo)        {}
func (ignoredEvents) SnapshotRecovered(raftio.SnapshotInfo)       {}
func (ignoredEvents) SnapshotCreated(raftio.SnapshotInfo)         {}
func (ignoredEvents) SnapshotCompacted(raftio.SnapshotInfo)       {}
func (ignoredEvents) LogCompacted(raftio.EntryInfo)               {}
func (ignoredEvents) LogDBCompacted(raftio.EntryInfo)             {}
