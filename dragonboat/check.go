package dragonboat

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/lni/dragonboat/v4/raftpb"
)

// The library adds small numbers to terms and indexes; none may wrap.
const maxCounter = 1 << 62

// check says what no node sends. The library trusts its peers: over some of this
// it would end the process.
func (t *transport) check(from uint64, batch *raftpb.MessageBatch) error {
	for i := range batch.Requests {
		m := &batch.Requests[i]
		err := t.checkMessage(m)
		if t.shard(m.ShardID) == nil || m.From != from || m.To != uint64(t.peers.ID) || batch.SourceAddress != t.members[from] {
			err = fmt.Errorf("from node %d at %s to node %d of shard %d", m.From, batch.SourceAddress, m.To, m.ShardID)
		}
		if err != nil {
			return fmt.Errorf("%v from node %d refused: %w", m.Type, from, err)
		}
	}
	return nil
}

func (t *transport) checkMessage(m *raftpb.Message) error {
	if max(m.Term, m.LogTerm, m.LogIndex, m.Commit) > maxCounter {
		return errors.New("term or index out of range")
	}
	switch m.Type {
	case raftpb.SnapshotReceived:
		return nil
	case raftpb.LeaderTransfer, raftpb.Propose, raftpb.ReadIndex: // from a node that has just stepped down
		if m.Term != 0 || m.Type == raftpb.LeaderTransfer && t.members[m.Hint] == "" {
			return fmt.Errorf("of term %d, to node %d", m.Term, m.Hint)
		}
		for _, e := range m.Entries {
			if err := t.checkEntry(e); err != nil {
				return err
			}
		}
		return nil
	case raftpb.NoOP, raftpb.Replicate, raftpb.ReplicateResp, raftpb.Heartbeat, raftpb.HeartbeatResp, raftpb.TimeoutNow,
		raftpb.RequestVote, raftpb.RequestVoteResp, raftpb.RequestPreVote, raftpb.RequestPreVoteResp, raftpb.ReadIndexResp:
	default:
		return errors.New("not a message between nodes")
	}
	if m.Term == 0 || m.Type == raftpb.Replicate && (m.LogIndex == 0) != (m.LogTerm == 0) {
		return fmt.Errorf("of term %d, behind entry %d of term %d", m.Term, m.LogIndex, m.LogTerm)
	}
	index, term := m.LogIndex, max(m.LogTerm, 1)
	for _, e := range m.Entries {
		index++
		if e.Index != index || e.Term < term || e.Term > m.Term {
			return fmt.Errorf("entry %d of term %d but expected entry %d of term %d to %d", e.Index, e.Term, index, term, m.Term)
		}
		term = e.Term
		if err := t.checkEntry(e); err != nil {
			return fmt.Errorf("entry %d: %w", index, err)
		}
	}
	return nil
}

// checkEntry takes commands, membership changes, and the empty entry of a new leader.
func (t *transport) checkEntry(e raftpb.Entry) error {
	if e.Type == raftpb.ConfigChangeEntry {
		return t.checkChange(e.Cmd)
	}
	empty := e.Type == raftpb.ApplicationEntry && len(e.Cmd) == 0
	// The first byte says how the command is encoded: as it is.
	command := e.Type == raftpb.EncodedEntry && e.ClientID != 0 && len(e.Cmd) > 0 && e.Cmd[0] == 0
	if e.SeriesID != 0 || !empty && !command {
		return fmt.Errorf("type %v, client %d, series %d, %d bytes: not a command", e.Type, e.ClientID, e.SeriesID, len(e.Cmd))
	}
	return nil
}

func (t *transport) checkChange(encoded []byte) error {
	var c raftpb.ConfigChange
	if err := c.Unmarshal(encoded); err != nil {
		return fmt.Errorf("malformed membership change: %w", err)
	}
	adds := c.Type == raftpb.AddNode || c.Type == raftpb.AddNonVoting
	if c.Type == raftpb.RemoveNode || adds && t.located(map[uint64]string{c.ReplicaID: c.Address}) {
		return nil
	}
	return fmt.Errorf("membership change %v of node %d at %q", c.Type, c.ReplicaID, c.Address)
}

// located reports whether the nodes have the addresses that -peers gives. A former spare
// that is no longer listed there may have any valid address.
func (t *transport) located(nodes map[uint64]string) bool {
	for id, addr := range nodes {
		if known, ok := t.members[id]; id == 0 || ok && addr != known || !t.Validate(addr) {
			return false
		}
	}
	return true
}

// checkChunk is check for a piece of a snapshot, which is one file.
func (t *transport) checkChunk(from uint64, c *raftpb.Chunk) error {
	m := c.Membership
	if t.shard(c.ShardID) == nil || c.From != from || c.ReplicaID != uint64(t.peers.ID) ||
		c.Index == 0 || c.Term == 0 || max(c.Index, c.Term) > maxCounter ||
		len(m.Addresses) == 0 || !t.located(m.Addresses) || !t.located(m.NonVotings) || len(m.Witnesses) > 0 ||
		m.NonVotings[c.ReplicaID] != "" && !t.peers.IsSpare() ||
		c.ChunkId >= c.ChunkCount || c.FileChunkId != c.ChunkId || c.FileChunkCount != c.ChunkCount ||
		c.HasFileInfo || c.Witness || c.OnDiskIndex != 0 || filepath.Base(c.Filepath) != fmt.Sprintf("snapshot-%016X.gbsnap", c.Index) {
		c.Data = nil
		return fmt.Errorf("snapshot chunk from node %d refused: %+v", from, *c)
	}
	return nil
}
