package findings

import (
	"io"
	"log"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A single voter confirms a read below a write that it applied before a power failure. It syncs
// all that Ready.MustSync asks for, which omits the commit index. A leader of several voters
// waits for an entry of its own term instead.
func TestSingleVoterReadsBeforeItsFirstCommit(t *testing.T) {
	disk := raft.NewMemoryStorage()
	must(t, disk.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1}},
	}}))
	var value string
	var reads []raft.ReadState
	handleReady := func(n *raft.RawNode) {
		ready := n.Ready()
		must(t, disk.Append(ready.Entries))
		if ready.MustSync {
			must(t, disk.SetHardState(n.BasicStatus().HardState))
		}
		for _, entry := range ready.CommittedEntries {
			if len(entry.Data) > 0 {
				value = string(entry.Data)
			}
		}
		reads = append(reads, ready.ReadStates...)
		n.Advance(ready)
	}
	startAndElect := func() *raft.RawNode {
		value = ""
		n, err := raft.NewRawNode(&raft.Config{
			ID: 1, Storage: disk, ElectionTick: 10, HeartbeatTick: 1, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256,
			ReadOnlyOption: raft.ReadOnlySafe, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
		})
		must(t, err)
		must(t, n.Campaign())
		for n.BasicStatus().RaftState != raft.StateLeader {
			handleReady(n)
		}
		return n
	}

	n := startAndElect()
	for _, write := range []string{"old", "new"} {
		must(t, n.Propose([]byte(write)))
		for value != write {
			handleReady(n)
		}
	}
	acknowledged := n.BasicStatus().Applied

	n = startAndElect()
	n.ReadIndex([]byte("read"))
	for len(reads) == 0 {
		handleReady(n)
	}
	if reads[0].Index >= acknowledged {
		t.Fatalf("the bug has been fixed: the read index %d covers the acknowledged entry %d", reads[0].Index, acknowledged)
	}
	if value != "old" {
		t.Errorf("the confirmed read returns %q, want the stale value", value)
	}
}
