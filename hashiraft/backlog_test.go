package hashiraft

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"raftrig/gateway"
	"raftrig/gateway/kv"
)

// synctest reports a deadlock if submit waits for the blocked library.
func TestBacklogNeverWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, sink, room := &backlog{submitter: newQueue()}, newSink(), make(chan struct{})
		var logs []*raft.Log
		apply := func(command []byte, _ time.Duration) raft.ApplyFuture {
			<-room
			logs = append(logs, &raft.Log{Data: command})
			return new(scriptedFuture)
		}
		sink.ends = make(chan end, maxBacklog+1)
		for batch := range slices.Chunk(proposals(maxBacklog+1), 1024) {
			b.submit(batch, sink, apply)
			clear(batch) // it is the gateway's again
		}
		if got := <-sink.ends; got != (end{maxBacklog, gateway.Rejected}) || b.empty() {
			t.Fatalf("a full backlog ended %+v, and is empty: %t", got, b.empty())
		}
		close(room)
		synctest.Wait()
		b.applied(logs)
		for id := range uint32(maxBacklog) {
			if got := <-sink.ends; got != (end{id, gateway.Applied}) || kv.Key(logs[id].Data) != uint64(id) {
				t.Fatalf("proposal %d ended %+v", id, got)
			}
		}
		if !b.empty() || b.proposals != 0 || b.bytes != 0 {
			t.Errorf("%d proposals and %d bytes are left", b.proposals, b.bytes)
		}
	})
}

func TestBacklogDrainRejectsOnlyWhatTheLibraryHasNotSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, sink, shutDown := &backlog{submitter: newQueue()}, newSink(), make(chan struct{})
		for batch := range slices.Chunk(proposals(2), 1) {
			b.submit(batch, sink, func([]byte, time.Duration) raft.ApplyFuture { <-shutDown; return new(scriptedFuture) })
		}
		go b.drain(raft.ErrRaftShutdown)
		first := <-sink.ends
		close(shutDown)
		second := <-sink.ends
		synctest.Wait()
		if first != (end{1, gateway.Rejected}) || second != (end{0, gateway.Uncertain}) || len(sink.ends) > 0 || !b.empty() {
			t.Errorf("ended %+v, %+v and %d more", first, second, len(sink.ends))
		}
	})
}
