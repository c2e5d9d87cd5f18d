package etcdraft

import (
	"fmt"
	"io"
	"slices"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/kv"
)

// asynchronous is an idleNode with a disk and asynchronous writes. A write ends only when
// the test calls synced.
func asynchronous(t *testing.T, nodes int) (n *node, turn func(...event), synced func()) {
	n = idleNode(t, peers(nodes))
	n.async = true
	n.disk, _ = reopen(t, nil, t.TempDir())
	t.Cleanup(n.background.Wait)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(n.storage.ApplySnapshot(newSnapshot(0, 0, n.conf)))
	var err error
	n.raft, err = raft.NewRawNode(n.raftConfig())
	must(err)
	turn = func(events ...event) {
		t.Helper()
		n.in.deliver(events, 0)
		must(n.turn())
	}
	return n, turn, func() {
		t.Helper()
		if n.running == nil {
			t.Fatal("no write is running")
		}
		must(n.endWrite(<-n.written))
		turn()
	}
}

// appended is an append request from peer, the leader of term, with count entries after prev.
func appended(peer int, term, prevTerm, prev uint64, count int) event {
	e := from(peer, pb.MsgApp)
	e.msg.Term, e.msg.LogTerm, e.msg.Index = new(term), new(prevTerm), new(prev)
	for i := range uint64(count) {
		e.msg.Entries = append(e.msg.Entries, &pb.Entry{Term: new(term), Index: new(prev + 1 + i)})
	}
	return e
}

// sentTo takes the queued messages to a peer, and returns the indexes of those of one kind.
func sentTo(n *node, peer int, kind pb.MessageType) (indexes []uint64) {
	for _, o := range n.transport.links[peer].take(nil) {
		if o.msg.GetType() == kind {
			indexes = append(indexes, o.msg.GetIndex())
		}
	}
	return indexes
}

func TestFollowerAcknowledgesAfterTheSync(t *testing.T) {
	n, turn, synced := asynchronous(t, 3)
	expect := func(want ...uint64) {
		t.Helper()
		if got := sentTo(n, 2, pb.MsgAppResp); !slices.Equal(got, want) {
			t.Fatalf("acknowledged %v, want %v", got, want)
		}
	}
	turn(appended(2, 1, 0, 0, 1))
	turn(appended(2, 1, 1, 1, 0)) // needs no write itself, but vouches for entry 1
	turn(appended(2, 1, 1, 1, 2))
	turn(appended(2, 1, 1, 3, 1))
	expect()
	synced()
	expect(1)
	synced() // one sync for all that has waited
	expect(1, 3, 4)
}

// A new leader replaces entries that are on the disk, being written, and waiting.
func TestWaitingWritesAreReplaced(t *testing.T) {
	for prev, want := range []string{" 1/2", " 1/1 2/2", " 1/1 2/1 3/2", " 1/1 2/1 3/1 4/2", " 1/1 2/1 3/1 4/1 5/2"} {
		n, turn, synced := asynchronous(t, 3)
		turn(appended(2, 1, 0, 0, 1))
		synced()
		turn(appended(2, 1, 1, 1, 1))
		turn(appended(2, 1, 1, 2, 2))
		turn(appended(3, 2, uint64(min(prev, 1)), uint64(prev), 1))
		synced()
		synced()
		var memory string
		entries, _ := n.storage.Entries(1, n.last+1, maxMessageBytes)
		for _, e := range entries {
			memory += fmt.Sprintf(" %d/%d", e.GetIndex(), e.GetTerm())
		}
		if _, disk := reopen(t, n.disk, n.disk.dir); memory != want || disk != `term 2 vote 0 commit 0 snapshot 0/0 "" log`+want {
			t.Errorf("after entry %d: in memory%s, on disk %s; want%s", prev, memory, disk, want)
		}
	}
}

func TestLeaderCountsItselfAfterTheSync(t *testing.T) {
	n, turn, synced := asynchronous(t, 3)
	n.raft.Campaign()
	turn(from(2, pb.MsgPreVoteResp))
	turn(from(2, pb.MsgVoteResp))
	if n.view.Load().leads {
		t.Fatal("it leads before its vote is durable")
	}
	synced()
	synced()
	turn(ack(2, 1))
	sentTo(n, 2, pb.MsgApp)
	ends := make(endSink, 1)
	n.in.propose([]gateway.Proposal{{Command: kv.Append(nil, 1, nil)}}, ends)
	turn()
	if got := sentTo(n, 2, pb.MsgApp); !slices.Equal(got, []uint64{1}) {
		t.Errorf("sent appends after %v during the sync, want one after entry 1", got)
	}
	turn(ack(2, 2))
	if commit := n.raft.BasicStatus().GetCommit(); commit != 1 || len(ends) > 0 {
		t.Fatalf("commit index %d and %d answers with one durable copy", commit, len(ends))
	}
	synced()
	if len(ends) != 1 || <-ends != gateway.Applied {
		t.Error("the write was not applied")
	}
}

func TestSingleVoterReadsAfterItsFirstCommit(t *testing.T) {
	n, turn, synced := asynchronous(t, 1)
	n.raft.Campaign()
	turn()
	synced()
	synced()
	ends := make(endSink, 1)
	n.in.propose([]gateway.Proposal{{Command: kv.Append(nil, 1, nil)}}, ends)
	turn()
	synced()
	if len(ends) != 1 || <-ends != gateway.Applied {
		t.Fatal("the write was not applied")
	}

	// A restart from a snapshot of the first entry.
	n.storage.SetHardState(&pb.HardState{Term: new(uint64(1)), Vote: new(uint64(1)), Commit: new(uint64(1))})
	n.applied = 1
	var err error
	if n.raft, err = raft.NewRawNode(n.raftConfig()); err != nil {
		t.Fatal(err)
	}
	n.raft.Campaign()
	turn()
	synced()
	read := make(chan error, 1)
	turn(event{call: func() error { n.readIndex(read); return nil }})
	if len(read) > 0 {
		t.Fatalf("the read ended with %v at entry %d, before the acknowledged entry 2", <-read, n.applied)
	}
	synced()
	if len(read) != 1 || <-read != nil {
		t.Error("the read was not confirmed after the leader's first commit")
	}
}

// A node must not go on with a disk that hangs or has failed.
func TestLoopWaitsForAStalledWrite(t *testing.T) {
	n, _, _ := asynchronous(t, 3)
	n.running = new(write)
	n.written <- io.ErrShortWrite
	for tick := 1; tick <= stalledTicks; tick++ {
		if err := n.tick(); (err != nil) != (tick == stalledTicks) {
			t.Errorf("tick %d: %v", tick, err)
		}
	}
}

// lastAtEnd records how far the stored log reaches when a proposal ends.
type lastAtEnd struct {
	n    *node
	last []uint64
}

func (s *lastAtEnd) Done(uint32, gateway.End, error) {
	last, _ := s.n.storage.LastIndex()
	s.last = append(s.last, last)
}

func TestBlockingLoopAppliesBeforeItStores(t *testing.T) {
	n, turn := leading(t, 3)
	sink := &lastAtEnd{n: n}
	for _, events := range [][]event{nil, {ack(2, 2)}} {
		n.in.propose([]gateway.Proposal{{Command: kv.Append(nil, 1, nil)}}, sink)
		turn(events...)
	}
	if !slices.Equal(sink.last, []uint64{2}) {
		t.Errorf("entry 2 was answered with the log at %v, want before entry 3 is stored", sink.last)
	}
}
