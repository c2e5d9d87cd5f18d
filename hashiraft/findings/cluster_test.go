// Package findings reproduces bugs of hashicorp/raft with the library alone. Each test passes
// while the bug exists, and the folder can be copied into any module that requires the library.
package findings

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// cluster has the voters a, b and c with the default settings, and a spare, d.
type cluster struct {
	nodes       map[raft.ServerAddress]*node
	holdReplies atomic.Bool // to a's appends, until release
	released    chan struct{}
	release     func()
}

type node struct {
	*raft.Raft
	state       register
	inMinority  atomic.Bool
	link        *raft.InmemTransport // it ignores partitions
	onHeartbeat func(raft.RPC)
}

// newCluster returns once a leads and has written "old".
func newCluster(t *testing.T) *cluster {
	c := &cluster{nodes: map[raft.ServerAddress]*node{"a": {}, "b": {}, "c": {}, "d": {}}, released: make(chan struct{})}
	c.release = sync.OnceFunc(func() { close(c.released) })
	for name, n := range c.nodes {
		_, n.link = raft.NewInmemTransport(name)
	}
	for name, n := range c.nodes {
		for address, peer := range c.nodes {
			n.link.Connect(address, peer.link)
		}
		conf, store := raft.DefaultConfig(), raft.NewInmemStore()
		conf.LocalID, conf.LogOutput = raft.ServerID(name), io.Discard
		var err error
		n.Raft, err = raft.NewRaft(conf, &n.state, store, store, raft.NewInmemSnapshotStore(), transport{n.link, c})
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

func (t transport) SetHeartbeatHandler(f func(raft.RPC)) { t.nodes[t.LocalAddr()].onHeartbeat = f }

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
