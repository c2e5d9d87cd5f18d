// Package findings reproduces bugs of hashicorp/raft with the library alone. Each test passes
// while the bug exists, and can be copied into any module that requires the library.
package findings

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// VerifyLeader accepts a reply to a message that was sent before the call.
func TestVerifyLeaderCountsEarlierReplies(t *testing.T) {
	check := func(confirm func(*raft.Raft) raft.Future) (err error) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.holdReplies.Store(true)
			time.Sleep(3 * raft.DefaultConfig().CommitTimeout) // a sends an append meanwhile
			c.depose(t, "a")
			future := confirm(c.nodes["a"].Raft)
			synctest.Wait()
			c.release()
			err = future.Error()
		})
		return err
	}
	if err := check((*raft.Raft).VerifyLeader); err != nil {
		t.Errorf("the bug has been fixed: VerifyLeader of a deposed leader returned %v", err)
	}
	if check(func(r *raft.Raft) raft.Future { return r.Barrier(0) }) == nil {
		t.Error("control: Barrier of a deposed leader succeeded")
	}
}

// VerifyLeader counts a non-voter's reply toward the quorum. No message is delayed.
func TestVerifyLeaderCountsNonVoters(t *testing.T) {
	check := func(minority ...raft.ServerAddress) (err error) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			must(t, c.nodes["a"].AddNonvoter("d", "d", 0, 0).Error())
			time.Sleep(time.Second)
			c.depose(t, minority...)
			err = c.nodes["a"].VerifyLeader().Error()
		})
		return err
	}
	if err := check("a", "d"); err != nil {
		t.Errorf("the bug has been fixed: VerifyLeader of a deposed leader returned %v", err)
	}
	if check("a") == nil {
		t.Error("control: VerifyLeader succeeded without the non-voter")
	}
}

// cluster has the voters a, b and c with the default settings, and a spare, d.
type cluster struct {
	nodes       map[raft.ServerAddress]*node
	holdReplies atomic.Bool // to a's appends, until release
	released    chan struct{}
	release     func()
}

type node struct {
	*raft.Raft
	state      register
	inMinority atomic.Bool
}

// newCluster returns once a leads and has written "old".
func newCluster(t *testing.T) *cluster {
	c := &cluster{nodes: map[raft.ServerAddress]*node{"a": {}, "b": {}, "c": {}, "d": {}}, released: make(chan struct{})}
	c.release = sync.OnceFunc(func() { close(c.released) })
	links := map[raft.ServerAddress]*raft.InmemTransport{}
	for name := range c.nodes {
		_, links[name] = raft.NewInmemTransport(name)
	}
	for name, n := range c.nodes {
		for peer, link := range links {
			links[name].Connect(peer, link)
		}
		conf, store := raft.DefaultConfig(), raft.NewInmemStore()
		conf.LocalID, conf.LogOutput = raft.ServerID(name), io.Discard
		var err error
		n.Raft, err = raft.NewRaft(conf, &n.state, store, store, raft.NewInmemSnapshotStore(), transport{links[name], c})
		must(t, err)
	}
	t.Cleanup(func() {
		c.release()
		for _, n := range c.nodes {
			must(t, n.Shutdown().Error())
		}
		time.Sleep(time.Minute) // for the library's remaining timers
	})
	a := c.nodes["a"]
	must(t, a.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}).Error())
	<-a.LeaderCh()
	must(t, a.AddVoter("b", "b", 0, 0).Error())
	must(t, a.AddVoter("c", "c", 0, 0).Error())
	must(t, a.Apply([]byte("old"), 0).Error())
	time.Sleep(time.Second)
	return c
}

// depose transfers the leadership to b, with a partition that begins just after a's TimeoutNow
// message, and writes "new" through b. A read that a confirms from then on is stale.
func (c *cluster) depose(t *testing.T, minority ...raft.ServerAddress) {
	a, b := c.nodes["a"], c.nodes["b"]
	synctest.Wait()
	for _, name := range minority {
		c.nodes[name].inMinority.Store(true)
	}
	a.LeadershipTransferToServer("b", "b")
	synctest.Wait()
	must(t, b.Apply([]byte("new"), 0).Error())
	if a.state.value.Load() != "old" || b.state.value.Load() != "new" {
		t.Fatalf("a has %q and b has %q, want old and new", a.state.value.Load(), b.state.value.Load())
	}
}

type transport struct {
	*raft.InmemTransport
	*cluster
}

var errPartitioned = errors.New("partitioned")

func (t transport) reaches(peer raft.ServerAddress) bool {
	return t.nodes[t.LocalAddr()].inMinority.Load() == t.nodes[peer].inMinority.Load()
}

func (t transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if !t.reaches(to) {
		return errPartitioned
	}
	err := t.InmemTransport.AppendEntries(id, to, req, resp)
	if t.LocalAddr() == "a" && t.holdReplies.Load() {
		<-t.released
	}
	return err
}

func (t transport) RequestVote(id raft.ServerID, to raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if !t.reaches(to) {
		return errPartitioned
	}
	return t.InmemTransport.RequestVote(id, to, req, resp)
}

func (transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// register is a state machine of one value. The tests end before any snapshot.
type register struct {
	raft.FSM
	value atomic.Value
}

func (r *register) Apply(entry *raft.Log) any { return r.value.Swap(string(entry.Data)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
