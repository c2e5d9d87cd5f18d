package hashiraft

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"raftrig/gateway"
	"raftrig/gateway/gatewaytest"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

// quietNode is a follower with five entries, whose peers do not exist.
func quietNode(t testing.TB) *node {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	quiet := hclog.NewNullLogger()
	o := gatewaytest.Options(t, Server(), 1, map[int]string{1: l.Addr().String(), 2: "127.0.0.2:1", 3: "127.0.0.3:1"})
	n := &node{queue: newQueue(), limit: o.LogLimit(), log: &memoryLog{applied: new(atomic.Uint64)}}
	n.transport = newTransport(&serve.Peers{Listener: gateway.Bound(l, 10, nil), Options: o}, 2, n.limit, quiet)
	stable, snapshots := raft.NewInmemStore(), &memorySnapshots{}
	conf := raft.DefaultConfig()
	conf.LocalID, conf.Logger = "1", quiet
	conf.HeartbeatTimeout, conf.ElectionTimeout = time.Minute, time.Minute
	if err := raft.BootstrapCluster(conf, n.log, stable, snapshots, n.transport, configuration(o.Peers)); err != nil {
		t.Fatal(err)
	}
	for i := uint64(2); i <= 5; i++ {
		n.log.StoreLog(&raft.Log{Index: i, Term: 1, Data: kv.Append(nil, i, nil)})
	}
	n.raft, err = raft.NewRaft(conf, &fsm{machine: o.State, queue: n.queue, limit: n.limit}, n.log, stable, snapshots, n.transport)
	if err != nil {
		t.Fatal(err)
	}
	n.transport.start(n.raft)
	return n
}

// talk sends bytes to n as a peer does, and returns what it answers.
func (n *node) talk(t testing.TB, b []byte) string {
	t.Helper()
	peer := *n.transport.(*transport).peers
	peer.ID = 2
	conn, _, err := peer.Dial(context.Background(), peer.Peers[1], 0)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.Write(b)
	conn.(*net.TCPConn).CloseWrite()
	answer, _ := io.ReadAll(conn) // a reset, where not all was read
	return string(answer)
}

func request(t testing.TB, kind byte, command any) []byte {
	t.Helper()
	var b []byte
	if err := codec.NewEncoderBytes(&b, &codec.MsgpackHandle{}).Encode(command); err != nil {
		t.Fatal(err)
	}
	return append([]byte{kind}, b...)
}

var header = raft.RPCHeader{ProtocolVersion: 3, ID: []byte("2"), Addr: []byte("127.0.0.2:1")}

func appendEntries(set func(*raft.AppendEntriesRequest)) *raft.AppendEntriesRequest {
	r := &raft.AppendEntriesRequest{RPCHeader: header, Term: 2, PrevLogEntry: 5, PrevLogTerm: 1, LeaderCommitIndex: 7,
		Entries: []*raft.Log{{Index: 6, Term: 2, Type: raft.LogNoop}, {Index: 7, Term: 2, Data: kv.Append(nil, 6, nil)}}}
	if set != nil {
		set(r)
	}
	return r
}

func installSnapshot(n *node, set func(*raft.InstallSnapshotRequest)) (*raft.InstallSnapshotRequest, string) {
	var state strings.Builder
	m := kv.New()
	m.Apply(9, kv.Append(nil, 1, nil))
	m.Snapshot().WriteTo(&state)
	r := &raft.InstallSnapshotRequest{RPCHeader: header, SnapshotVersion: 1, Term: 2, LastLogIndex: 9, LastLogTerm: 2,
		Configuration: raft.EncodeConfiguration(configuration(n.transport.(*transport).peers.Peers)), ConfigurationIndex: 1, Size: int64(state.Len())}
	if set != nil {
		set(r)
	}
	return r, state.String()
}

// Each of these would have stopped the node.
func TestHostileRequests(t *testing.T) {
	n := quietNode(t)
	defer func() { n.raft.Shutdown().Error() }()
	snapshot := func(set func(*raft.InstallSnapshotRequest)) any {
		r, _ := installSnapshot(n, set)
		return r
	}
	for name, tc := range map[string]struct {
		kind    byte
		command any
	}{
		"no entry":       {0, appendEntries(func(r *raft.AppendEntriesRequest) { r.Entries[1] = nil })},
		"gap":            {0, appendEntries(func(r *raft.AppendEntriesRequest) { r.Entries[1].Index = 9 })},
		"unknown type":   {0, appendEntries(func(r *raft.AppendEntriesRequest) { r.Entries[1].Type = 99 })},
		"members":        {0, appendEntries(func(r *raft.AppendEntriesRequest) { r.Entries[1].Type = raft.LogConfiguration })},
		"last term":      {0, appendEntries(func(r *raft.AppendEntriesRequest) { r.Term = 1<<64 - 1 })},
		"no members":     {2, snapshot(func(r *raft.InstallSnapshotRequest) { r.Configuration = []byte("x") })},
		"version":        {2, snapshot(func(r *raft.InstallSnapshotRequest) { r.SnapshotVersion = 0 })},
		"without an end": {2, snapshot(func(r *raft.InstallSnapshotRequest) { r.Size = 1 << 60 })},
		"kind":           {9, appendEntries(nil)},
	} {
		if answer := n.talk(t, request(t, tc.kind, tc.command)); answer != "" {
			t.Errorf("%s: answered %q", name, answer)
		}
	}
	if answer := n.talk(t, request(t, 0, appendEntries(nil))); !strings.Contains(answer, "Success\xc3") {
		t.Errorf("a good one: answered %q", answer)
	}
	r, state := installSnapshot(n, nil)
	if answer := n.talk(t, append(request(t, 2, r), state...)); !strings.Contains(answer, "Success\xc3") || n.raft.AppliedIndex() != 9 {
		t.Errorf("a good snapshot: answered %q, applied %d", answer, n.raft.AppliedIndex())
	}
	r.LastLogIndex = 8
	if answer := n.talk(t, append(request(t, 2, r), state...)); answer != "" {
		t.Errorf("an old snapshot: answered %q", answer)
	}
}

// FuzzRequests gives the library what a peer may send: it must not panic.
func FuzzRequests(f *testing.F) {
	n := quietNode(f)
	n.raft.Shutdown().Error()
	r, state := installSnapshot(n, nil)
	vote := &raft.RequestVoteRequest{RPCHeader: header, Term: 3, LastLogIndex: 9, LastLogTerm: 2}
	f.Add(append(request(f, 0, appendEntries(nil)), request(f, 3, &raft.TimeoutNowRequest{RPCHeader: header})...))
	f.Add(append(append(request(f, 2, r), state...), request(f, 0, appendEntries(func(r *raft.AppendEntriesRequest) {
		r.PrevLogEntry, r.PrevLogTerm, r.Entries[0].Index, r.Entries[1].Index = 9, 2, 10, 11
	}))...))
	f.Add(append(request(f, 1, vote), request(f, 4, &raft.RequestPreVoteRequest{RPCHeader: header, Term: 4})...))
	f.Fuzz(func(t *testing.T, b []byte) {
		n := quietNode(t)
		n.talk(t, b)
		n.raft.Shutdown().Error() // what was committed is applied by then
	})
}

// A leader that has stepped down takes no answers any more, and may wait until a full
// pipeline takes a request: the end of the node does not wait for that.
func TestFullPipelineEndsWithTheNode(t *testing.T) {
	prefix := fmt.Sprintf("127.%d.%d", 1+rand.IntN(250), rand.IntN(256))
	peers := map[int]string{1: prefix + ".1:8401", 2: prefix + ".2:8401"}
	var nodes []*node
	for id := range 2 {
		program := Server()
		o := gatewaytest.Options(t, program, id+1, peers, "-max-rpcs-in-flight", "2")
		o.LogOutput = io.Discard
		n, err := program.Start(o)
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		nodes = append(nodes, n.(*node))
	}
	p, err := nodes[0].transport.AppendEntriesPipeline(serverID(2), raft.ServerAddress(peers[2]))
	if err != nil {
		t.Fatal(err)
	}
	sent, ended := make(chan int, 100), make(chan error)
	go func() {
		for i := 0; ; i++ {
			sent <- i
			if _, err := p.AppendEntries(appendEntries(nil), new(raft.AppendEntriesResponse)); err != nil {
				ended <- err
				return
			}
		}
	}()
	for i := 0; i < 1; { // it waits in the second one
		i = <-sent
	}
	nodes[0].Close()
	select {
	case <-ended:
	case <-time.After(gatewaytest.Patience):
		t.Error("a request waits for good")
	}
}
