package findings

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// NetworkTransport handles heartbeats outside the main loop. A successor's heartbeat thus raises
// the term while leaderLoop waits in its select, and dispatchLogs gives that term to the next
// writes. The node later takes the successor's entries at those indexes for duplicates, and
// applies its own. This is a form of hashicorp/raft#695.
func TestHeartbeatMakesReplicasDiverge(t *testing.T) {
	if former, successor := valuesAfterHeartbeat(t, false); former != "old" || successor != "old" {
		t.Errorf("control: after a heartbeat in the main loop, the nodes have %q and %q", former, successor)
	}
	if former, successor := valuesAfterHeartbeat(t, true); former != "uncommitted" || successor != "old" {
		t.Errorf("the bug has been fixed: the nodes have %q and %q", former, successor)
	}
}

// valuesAfterHeartbeat gives a its successor's heartbeat and then a write, as when both have waited
// in the sockets of a paused leader. It returns the values of both nodes a minute later.
func valuesAfterHeartbeat(t *testing.T, fastPath bool) (former, successor any) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		a, b := c.nodes["a"], c.nodes["b"]
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("b"), Addr: []byte("b")}

		// No virtual time passes in this election, so none of a's timers fires, as in a pause.
		synctest.Wait()
		a.inMinority.Store(true)
		must(t, a.link.TimeoutNow("b", "b", &raft.TimeoutNowRequest{RPCHeader: header}, new(raft.TimeoutNowResponse)))
		<-b.LeaderCh()
		synctest.Wait()

		term, err := strconv.ParseUint(b.Stats()["term"], 10, 64)
		must(t, err)
		heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: term}
		if fastPath {
			a.onHeartbeat(raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)})
		} else {
			must(t, b.link.AppendEntries("a", "a", heartbeat, new(raft.AppendEntriesResponse)))
		}
		if a.Apply([]byte("uncommitted"), 0).Error() == nil {
			t.Fatal("a deposed leader acknowledged a write")
		}

		a.inMinority.Store(false)
		time.Sleep(time.Minute)
		if a.AppliedIndex() != b.AppliedIndex() {
			t.Fatalf("a has applied %d entries, and b %d", a.AppliedIndex(), b.AppliedIndex())
		}
		former, successor = a.state.value.Load(), b.state.value.Load()
	})
	return former, successor
}
