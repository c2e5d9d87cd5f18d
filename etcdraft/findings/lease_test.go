// Package findings reproduces stale reads of etcd raft with the library alone. A test passes while
// its read is possible. The folder can be copied into any module that requires the library.
package findings

import (
	"io"
	"log"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

const electionTicks = 10

// A partitioned leader confirms a read after its successor has committed a write, although all
// nodes tick together: no clock drifts or pauses.
//
// The library draws its election timeouts from an unseeded source, so the test makes many trials.
func TestLeaseOutlastsTheNextElection(t *testing.T) {
	const trials = 100
	stale := map[raft.ReadOnlyOption]int{}
	for range trials {
		for _, mode := range []raft.ReadOnlyOption{raft.ReadOnlyLeaseBased, raft.ReadOnlySafe} {
			if readsStale(t, mode) {
				stale[mode]++
			}
		}
	}
	t.Logf("%d of %d lease reads were stale", stale[raft.ReadOnlyLeaseBased], trials)
	if stale[raft.ReadOnlyLeaseBased] == 0 {
		t.Error("the lease has been fixed: no read was stale")
	}
	if n := stale[raft.ReadOnlySafe]; n > 0 {
		t.Errorf("control: %d reads with ReadOnlySafe were stale", n)
	}
}

func readsStale(t *testing.T, mode raft.ReadOnlyOption) bool {
	c := newCluster(t, mode)
	old := c[0]
	must(t, old.Campaign())
	c.deliver(t)
	c.write(t, old, "old")
	// The leader checks its quorum on the last of these ticks. The replies to that tick's
	// heartbeats satisfy the next check too.
	for range electionTicks {
		c.tick(t)
	}
	old.isolated = true
	for range 1000 * electionTicks {
		c.tick(t)
		for _, successor := range c[1:] {
			if successor.BasicStatus().RaftState == raft.StateLeader {
				c.write(t, successor, "new")
				old.ReadIndex([]byte("read"))
				c.deliver(t)
				return len(old.reads) > 0 && old.reads[0].Index <= old.BasicStatus().Applied && old.value == "old"
			}
		}
	}
	t.Fatal("no successor was elected")
	return false
}

type node struct {
	*raft.RawNode
	storage  *raft.MemoryStorage
	isolated bool
	value    string
	reads    []raft.ReadState
}

type cluster []*node

func newCluster(t *testing.T, mode raft.ReadOnlyOption) (c cluster) {
	voters := []uint64{1, 2, 3}
	for _, id := range voters {
		storage := raft.NewMemoryStorage()
		must(t, storage.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
			Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: voters},
		}}))
		raw, err := raft.NewRawNode(&raft.Config{
			ID: id, Storage: storage, ElectionTick: electionTicks, HeartbeatTick: 1, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256,
			CheckQuorum: true, PreVote: true, ReadOnlyOption: mode, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
		})
		must(t, err)
		c = append(c, &node{RawNode: raw, storage: storage})
	}
	return c
}

func (c cluster) tick(t *testing.T) {
	for _, n := range c {
		n.Tick()
	}
	c.deliver(t)
}

func (c cluster) write(t *testing.T, leader *node, value string) {
	must(t, leader.Propose([]byte(value)))
	c.deliver(t)
	if leader.value != value {
		t.Fatalf("%q was not committed", value)
	}
}

// deliver persists, sends and applies until no node has work left.
func (c cluster) deliver(t *testing.T) {
	for busy := true; busy; {
		busy = false
		for _, n := range c {
			if !n.HasReady() {
				continue
			}
			busy = true
			ready := n.Ready()
			must(t, n.storage.Append(ready.Entries))
			for _, m := range ready.Messages {
				if to := c[m.GetTo()-1]; !n.isolated && !to.isolated {
					must(t, to.Step(m))
				}
			}
			for _, entry := range ready.CommittedEntries {
				if len(entry.Data) > 0 {
					n.value = string(entry.Data)
				}
			}
			n.reads = append(n.reads, ready.ReadStates...)
			n.Advance(ready)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
