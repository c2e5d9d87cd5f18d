package hashiraft

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"raftrig/gateway"
)

// A deposed leader can apply an entry that was never committed. If that were acknowledged, the
// safety check would accuse the nodes that rightly lack it.
func TestOnlyTheLeaderOfAnEntryAcknowledgesIt(t *testing.T) {
	const term = 5
	for name, x := range map[string]struct {
		leading uint64
		future  error
		want    gateway.End
	}{
		"leads":                    {term, nil, gateway.Applied},
		"deposed before a commit":  {0, raft.ErrLeadershipLost, gateway.Uncertain},
		"deposed after the commit": {0, nil, gateway.Applied},
		"leads again":              {term + 1, raft.ErrLeadershipLost, gateway.Uncertain},
	} {
		for _, batches := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				q, sink, batch := newQueue(), newSink(), proposals(1)
				f := &fsm{queue: newCallers(), leading: func() uint64 { return x.leading }}
				if batches {
					f.queue = q
				}
				future := &scriptedFuture{ended: make(chan struct{})}
				f.queue.submit(batch, sink, func([]byte, time.Duration) raft.ApplyFuture { return future })
				f.acknowledge([]*raft.Log{{Type: raft.LogCommand, Term: term, Data: batch[0].Command}})
				early := len(sink.ends) > 0
				future.end(x.future)
				q.sweep()
				q.sweep() // it waits for a future only at the second sight
				synctest.Wait()
				if got := <-sink.ends; got.end != x.want || early != (x.leading == term) || len(sink.ends) > 0 {
					t.Errorf("%s, batches %t: ended %+v, before the future: %t", name, batches, got, early)
				}
			})
		}
	}
}
