package etcdraft

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftrig/gateway/kv"
)

// The library's snapshots carry only metadata, because it copies their data at every step.
// The state travels beside them as a kv.Snapshot.

func newSnapshot(index, term uint64, conf *pb.ConfState) *pb.Snapshot {
	return &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(index), Term: new(term), ConfState: proto.CloneOf(conf)}}
}

// currentSnapshots is the library's storage. Like etcd, it sends a follower the current
// state and not the last saved one. That needs no snapshot in memory, and its
// configuration includes a new member, which would refuse an older one.
type currentSnapshots struct {
	raft.Storage
	n *node
}

// Snapshot implements raft.Storage. The library calls it on the loop, to send the result.
func (s currentSnapshots) Snapshot() (*pb.Snapshot, error) {
	n := s.n
	term, err := s.Term(n.applied)
	if err != nil || n.applied == 0 {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	n.outbound[n.applied] = n.options.Stamps.Snapshot(n.options.State)
	return newSnapshot(n.applied, term, n.conf), nil
}

// install replaces log and state by a snapshot that the leader has sent.
func (n *node) install(snap *pb.Snapshot, state *kv.Snapshot) error {
	if n.disk != nil {
		if err := n.disk.saveSnapshot(snap, state); err != nil {
			return err
		}
		if err := n.disk.dropLog(); err != nil {
			return err
		}
	}
	if err := n.options.State.Restore(state.Reader()); err != nil {
		return err
	}
	n.installed.Add(1)
	return n.continueFrom(snap)
}

// continueFrom starts the log after a snapshot, whose state the state machine has.
func (n *node) continueFrom(snap *pb.Snapshot) error {
	n.applied = snap.GetMetadata().GetIndex()
	n.last = n.applied
	n.snapshotIndex.Store(n.applied)
	n.limit.Restored(n.applied)
	n.setConf(snap.GetMetadata().GetConfState())
	return n.storage.ApplySnapshot(snap)
}

// SnapshotsInstalled implements gateway.SnapshotCounter.
func (n *node) SnapshotsInstalled() uint64 { return n.installed.Load() }

// makeSnapshot saves a snapshot in the background, one at a time. In memory there is
// nothing to save.
func (n *node) makeSnapshot() {
	if n.snapshotting {
		return
	}
	index := n.applied
	term, err := n.storage.Term(index)
	if err != nil {
		return // cannot be: it was applied, and nothing has cut the log since
	}
	n.snapshotting = true
	snap, state := newSnapshot(index, term, n.conf), n.options.Stamps.Snapshot(n.options.State)
	n.background.Go(func() {
		var err error
		if n.disk != nil {
			saved := n.options.Stamps.Saving()
			err = n.disk.saveSnapshot(snap, state)
			saved()
		} else if n.mux != nil {
			err = n.mux.snapshots.save(n.options.Group, snap, state)
		}
		bytes := state.Size()
		n.call(func() error { return n.snapshotMade(index, bytes, err) })
	})
}

// snapshotMade compacts the log behind a snapshot.
func (n *node) snapshotMade(index uint64, bytes int, err error) error {
	n.snapshotting = false
	if err != nil {
		return err
	}
	if index <= n.snapshotIndex.Load() {
		return nil // the leader has sent a newer one in the meantime
	}
	n.snapshotIndex.Store(index)
	n.limit.Saved(int64(bytes))
	cut := min(n.limit.Excess(), index)
	if first, err := n.storage.FirstIndex(); err != nil || cut < first {
		return err
	}
	if n.disk != nil {
		if err := n.disk.compact(cut); err != nil {
			return err
		}
	}
	return n.storage.Compact(cut)
}
