package hashiraft

import (
	"io"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

type emptyFSM struct{ raft.FSM }

func (emptyFSM) Restore(r io.ReadCloser) error { return r.Close() }

// monotonicStore is emptied after a snapshot, as raft-wal is.
type monotonicStore struct{ *raft.InmemStore }

func (monotonicStore) IsMonotonic() bool { return true }

// This is the README's known bug, with none of our code. The restart is the soak's remedy.
//
// A deposed leader's uncommitted entries extend beyond the snapshot that the new leader sends.
// The library installs the snapshot, but still compares the next append with its old log,
// rejects it, and is sent the snapshot again. The loop ends with the leader's first snapshot
// beyond those entries (https://github.com/hashicorp/raft/issues/697).
func TestLibraryRejectsAppendsAfterSnapshot(t *testing.T) {
	store, snapshots := monotonicStore{raft.NewInmemStore()}, raft.NewInmemSnapshotStore()
	_, leader := raft.NewInmemTransport("leader")
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("leader"), Addr: []byte("leader")}
	start := func() *raft.Raft {
		_, transport := raft.NewInmemTransport("node")
		leader.Connect("node", transport)
		conf := raft.DefaultConfig()
		conf.LocalID, conf.Logger = "node", hclog.NewNullLogger()
		node, err := raft.NewRaft(conf, emptyFSM{}, store, store, snapshots, transport)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = node.Shutdown().Error() })
		return node
	}
	accepts := func(term, prevTerm, first, last uint64) bool {
		req := &raft.AppendEntriesRequest{RPCHeader: header, Term: term, PrevLogEntry: first - 1, PrevLogTerm: prevTerm}
		for i := first; i <= last; i++ {
			req.Entries = append(req.Entries, &raft.Log{Index: i, Term: term, Type: raft.LogNoop})
		}
		var resp raft.AppendEntriesResponse
		if err := leader.AppendEntries("node", "node", req, &resp); err != nil {
			t.Fatal(err)
		}
		return resp.Success
	}

	node := start()
	if !accepts(1, 0, 1, 10) {
		t.Fatal("the uncommitted entries were rejected")
	}
	var installed raft.InstallSnapshotResponse
	err := leader.InstallSnapshot("node", "node", &raft.InstallSnapshotRequest{
		RPCHeader: header, SnapshotVersion: 1, Term: 2, LastLogIndex: 5, LastLogTerm: 2,
		Configuration: raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "leader", Address: "leader"}}}),
	}, &installed, strings.NewReader(""))
	if err != nil || !installed.Success {
		t.Fatalf("snapshot: %v, %+v", err, installed)
	}
	if accepts(2, 2, 6, 6) {
		t.Fatal("the library has been fixed: remove SnapshotLoop from the product, and the bug from the README")
	}
	if err := node.Shutdown().Error(); err != nil {
		t.Fatal(err)
	}
	start()
	if !accepts(2, 2, 6, 6) {
		t.Error("a restart did not end the loop")
	}
}
