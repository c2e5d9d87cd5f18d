package hashiraft

import (
	"io"
	"math"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"raftrig/gateway/serve"
)

// The library compacts its log without regard to followers that are catching up from a
// snapshot. The wrappers here report their progress to serve.LogLimit and enforce its holds.

// heldLog is a log whose compaction stops at the entries that are held.
type heldLog struct {
	stamped
	limit *serve.LogLimit
}

// DeleteRange implements raft.LogStore. A range that reaches the last entry is not a
// compaction: it removes a conflicting suffix, or the log that a snapshot has replaced.
func (l heldLog) DeleteRange(from, to uint64) error {
	last, err := l.LastIndex()
	if err != nil {
		return err
	}
	if to < last {
		if to = l.limit.Compactable(to); to < from {
			return nil
		}
	}
	return l.stamped.DeleteRange(from, to)
}

// heldSnapshots holds the log while a snapshot is opened. The file store reads the whole
// file for its checksum first, which takes long enough for a compaction to intervene.
type heldSnapshots struct {
	raft.SnapshotStore
	limit *serve.LogLimit
	opens atomic.Int64
}

// Open implements raft.SnapshotStore.
func (s *heldSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	list, err := s.List()
	if err != nil {
		return nil, nil, err
	}
	index := uint64(math.MaxUint64)
	for _, meta := range list {
		if meta.ID == id {
			index = meta.Index
		}
	}
	nobody := int(-s.opens.Add(1)) // the peer is known only in InstallSnapshot
	s.limit.Sending(nobody, index)
	defer s.limit.Sent(nobody, false)
	return s.SnapshotStore.Open(id)
}

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.holdFor(id, req, resp, func() error { return t.NetworkTransport.InstallSnapshot(id, target, req, resp, data) })
}

// holdFor holds the log for a peer to which send transfers a snapshot.
func (p *port) holdFor(id raft.ServerID, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, send func() error) error {
	p.limit.Sending(nodeNumber(id), req.LastLogIndex)
	err := send()
	p.limit.Sent(nodeNumber(id), err == nil && resp.Success)
	return err
}

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	err := t.NetworkTransport.AppendEntries(id, target, req, resp)
	if err == nil && resp.Success {
		t.limit.Replicated(nodeNumber(id), req.PrevLogEntry)
	}
	return err
}

// AppendEntries implements raft.AppendPipeline. It reports what was sent, which is at
// most a window of requests ahead of what was acknowledged.
func (p pipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.limit.Replicated(p.peer, req.PrevLogEntry)
	return p.AppendPipeline.AppendEntries(req, resp)
}
