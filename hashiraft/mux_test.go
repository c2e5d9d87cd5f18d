package hashiraft

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"raftrig/gateway"
	"raftrig/gateway/gatewaytest"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

// follower is node 1 with two groups, which never campaign. The test plays node 2.
type follower struct {
	nodes []*node
	from  []*groupTransport // node 2's, by group
}

// room is the size of the inbox of group 0.
const room = 4

func newFollower(t *testing.T) (f follower) {
	listeners, addrs := map[int]net.Listener{}, map[int]string{}
	for id := 1; id <= 2; id++ {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		listeners[id], addrs[id] = l, l.Addr().String()
	}
	var s settings
	o := gatewaytest.Options(t, s.program(), 1, addrs, "-election-timeout", "1h")
	o.Groups = 2
	groups, _ := o.ForGroups(func() kv.Machine { return kv.NewGroup(o.Groups) })
	muxOf := func(id int) *mux {
		o.ID = id
		m := newMux(&serve.Peers{Listener: gateway.Bound(listeners[id], 10, nil), Options: o}, s.inFlight, hclog.NewNullLogger())
		t.Cleanup(m.close)
		return m
	}
	own, other := muxOf(1), muxOf(2)
	for _, g := range groups {
		n := newNode(g, s, hclog.NewNullLogger())
		n.transport = withPreVote(own.add(n.limit))
		if err := errors.Join(n.open(), n.run()); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { n.Close() })
		f.nodes, f.from = append(f.nodes, n), append(f.from, other.add(g.LogLimit()))
	}
	own.groups[0].inbox.room = room
	own.start()
	return f
}

// appendAfter has one entry of term 2.
func appendAfter(index, term uint64) *raft.AppendEntriesRequest {
	return &raft.AppendEntriesRequest{RPCHeader: header, Term: 2, PrevLogEntry: index, PrevLogTerm: term,
		Entries: []*raft.Log{{Index: index + 1, Term: 2, Type: raft.LogNoop}}}
}

func (f follower) appends(t *testing.T, group int, req *raft.AppendEntriesRequest) {
	t.Helper()
	var resp raft.AppendEntriesResponse
	if err := f.from[group].AppendEntries("1", "", req, &resp); err != nil || !resp.Success {
		t.Fatalf("group %d: %+v, %v", group, resp, err)
	}
}

// Group 0 waits for the data of a snapshot, as it would for its disk.
func TestStalledGroupDelaysNoOther(t *testing.T) {
	f := newFollower(t)
	var state strings.Builder
	machine := kv.NewGroup(2)
	machine.Apply(9, kv.Append(nil, 0, nil))
	machine.Snapshot().WriteTo(&state)
	data, rest := io.Pipe()
	defer rest.Close()
	installed := make(chan error, 1)
	go func() {
		installed <- f.from[0].InstallSnapshot("1", "", &raft.InstallSnapshotRequest{RPCHeader: header, SnapshotVersion: 1, Term: 2, LastLogIndex: 9, LastLogTerm: 2,
			Configuration: raft.EncodeConfiguration(configuration(f.nodes[0].options.Peers)), ConfigurationIndex: 1, Size: int64(state.Len())},
			new(raft.InstallSnapshotResponse), data)
	}()
	if err := serve.Until(t.Context(), func() bool { return f.nodes[0].term() == 2 }); err != nil {
		t.Fatal(err)
	}

	// One more than the inbox holds, even if the group has taken as many out of it.
	ends := make(chan error, 2*room+1)
	for i := range uint64(cap(ends)) {
		f.from[0].mux.routes[1].appends.send(&call{request: appendAfter(9+i, 2), response: new(raft.AppendEntriesResponse), done: func(err error) { ends <- err }})
	}
	f.appends(t, 1, appendAfter(1, 1))
	f.appends(t, 0, &raft.AppendEntriesRequest{RPCHeader: header, Term: 2}) // a heartbeat
	refused := len(ends)
	for range refused {
		if err := <-ends; err == nil || err.Error() != errInboxFull.Error() {
			t.Errorf("an append to the stalled group: %v", err)
		}
	}
	if last := f.nodes[1].raft.LastIndex(); refused == 0 || last != 2 {
		t.Errorf("%d appends were refused, and the other group's log ends at %d", refused, last)
	}

	io.WriteString(rest, state.String())
	rest.Close()
	err := <-installed
	for range cap(ends) - refused {
		err = errors.Join(err, <-ends)
	}
	if last := f.nodes[0].raft.LastIndex(); err != nil || last < 9+room || f.nodes[0].SnapshotsInstalled() != 1 {
		t.Errorf("the log ends at %d, after %d snapshots: %v", last, f.nodes[0].SnapshotsInstalled(), err)
	}
}

func TestMuxCarriesElections(t *testing.T) {
	f := newFollower(t)
	var preVote raft.RequestPreVoteResponse
	err := withPreVote(f.from[1]).(raft.WithPreVote).RequestPreVote("1", "", &raft.RequestPreVoteRequest{RPCHeader: header, Term: 5, LastLogIndex: 1, LastLogTerm: 1}, &preVote)
	if err != nil || !preVote.Granted || f.nodes[1].term() != 1 {
		t.Errorf("pre-vote: %+v, %v", preVote, err)
	}
	var vote raft.RequestVoteResponse
	err = f.from[1].RequestVote("1", "", &raft.RequestVoteRequest{RPCHeader: header, Term: 5, LastLogIndex: 1, LastLogTerm: 1}, &vote)
	if err != nil || !vote.Granted || f.nodes[1].term() != 5 || f.nodes[0].term() != 1 {
		t.Errorf("vote: %+v, %v; the terms are %d and %d", vote, err, f.nodes[0].term(), f.nodes[1].term())
	}
}

func TestMuxClosesOnWhatNoNodeSends(t *testing.T) {
	f := newFollower(t)
	gap := appendAfter(1, 1)
	gap.Entries[0].Index++
	for name, c := range map[string]*call{
		"an unknown group": {envelope: envelope{group: 2}, request: appendAfter(1, 1)},
		"an unknown kind":  {envelope: envelope{kind: kindResponse}, request: appendAfter(1, 1)},
		"another type":     {request: "text"},
		"a gap":            {request: gap},
	} {
		conn, err := f.from[0].mux.dial(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		w := newFrameWriter(conn)
		err = errors.Join(w.write(c.envelope, c.request), w.flush())
		if answer, _ := io.ReadAll(conn); err != nil || len(answer) > 0 {
			t.Errorf("%s: answered %q, %v", name, answer, err)
		}
		conn.Close()
	}
	f.appends(t, 0, appendAfter(1, 1))
	if _, err := newFrameReader(strings.NewReader(strings.Repeat("\xff", envelopeLen))).next(); err == nil || !strings.Contains(err.Error(), "at most") {
		t.Errorf("an oversized message: %v", err)
	}
}

func TestInboxMergesAppendsThatContinue(t *testing.T) {
	for merges, want := range map[bool][]int{true: {2, 1, 1}, false: {1, 1, 1, 1}} {
		in := inbox{room: 4, merges: merges, working: true}
		for _, command := range []any{appendAfter(1, 2), appendAfter(2, 2), appendAfter(7, 2), new(raft.RequestVoteRequest)} {
			in.put(received{command: command, bytes: 1})
		}
		for i, n := range want {
			got := in.take(nil)
			if req, ok := got[0].command.(*raft.AppendEntriesRequest); len(got) != n || ok && len(req.Entries) != n {
				t.Errorf("merges %t, step %d: took %d requests as %+v, want %d", merges, i, len(got), req, n)
			}
		}
		if len(in.take(nil)) > 0 || in.working || in.bytes != 0 {
			t.Errorf("merges %t: working %t with %d bytes", merges, in.working, in.bytes)
		}
	}
}
