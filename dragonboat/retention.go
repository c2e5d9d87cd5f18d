package dragonboat

import (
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
		index := n.limit.Excess()
		n.machine.compactTo.Store(index)
		// After a failure the next one is due soon.
		r, err := n.host.RequestSnapshot(shardID, dragonboat.SnapshotOption{
			OverrideCompactionOverhead: true, CompactionIndex: max(1, index),
		}, snapshotTimeout)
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

// systemListener receives the library's events. It must not take the NodeHost's lock,
// which the library may hold while it delivers one.
type systemListener struct {
	ignoredEvents
	n *node
	// The library may report the end of a transfer before its start. Both maps are by peer.
	open   map[uint64]int // starts minus ends
	failed map[uint64]bool
}

// MembershipChanged implements raftio.ISystemEventListener.
func (l systemListener) MembershipChanged(raftio.NodeInfo) { gateway.Notify(l.n.reconfigured) }

// SendSnapshotStarted implements raftio.ISystemEventListener. The event has no index, and
// the library sends its newest snapshot.
func (l systemListener) SendSnapshotStarted(info raftio.SnapshotInfo) {
	peer := info.ReplicaID
	snapshot, _ := l.n.Log()
	l.n.limit.Sending(int(peer), snapshot)
	if l.open[peer]++; l.open[peer] <= 0 {
		l.n.limit.Sent(int(peer), !l.failed[peer])
	}
}

// SendSnapshotCompleted implements raftio.ISystemEventListener.
func (l systemListener) SendSnapshotCompleted(info raftio.SnapshotInfo) {
	l.ended(info.ReplicaID, false)
}

// SendSnapshotAborted implements raftio.ISystemEventListener.
func (l systemListener) SendSnapshotAborted(info raftio.SnapshotInfo) {
	l.ended(info.ReplicaID, true)
}

func (l systemListener) ended(peer uint64, failed bool) {
	l.open[peer]--
	l.failed[peer] = failed
	l.n.limit.Sent(int(peer), !failed)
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
