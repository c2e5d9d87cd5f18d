package hashiraft

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"raftrig/gateway/serve"
)

const (
	// snapshotsPerPeer bounds the transfers to a peer. Each has a connection of its own, because the
	// receiving group reads it at its own speed.
	snapshotsPerPeer = 8
	// otherCalls is more than a group has open to a peer beside its pipeline.
	otherCalls = 32
)

// mux carries the RPCs of all groups. It never waits for a group while it reads a shared connection:
// requests go to the group's inbox, and replies are matched by number, in any order.
type mux struct {
	peers    *serve.Peers
	log      hclog.Logger
	inFlight int
	routes   map[int]*route // by peer
	groups   []*groupTransport

	cancel  func()
	running sync.WaitGroup
}

// route leads to a peer.
type route struct {
	// Heartbeats and elections have a connection of their own, so that they do not wait for entries.
	control, appends *link
	snapshots        chan struct{} // a token per transfer
}

func newMux(peers *serve.Peers, inFlight int, logger hclog.Logger) *mux {
	ctx, cancel := context.WithCancel(context.Background())
	m := &mux{peers: peers, log: logger, inFlight: inFlight, routes: map[int]*route{}, cancel: cancel}
	linkTo := func(id int) *link {
		l := newLink(m.maxCalls(), func(ctx context.Context) (net.Conn, error) { return m.dial(ctx, id) })
		m.running.Go(func() { l.run(ctx) })
		return l
	}
	for id := range peers.Peers {
		if id != peers.ID {
			m.routes[id] = &route{linkTo(id), linkTo(id), make(chan struct{}, snapshotsPerPeer)}
		}
	}
	return m
}

// groupCalls bounds a group's calls in any queue. It has room for those of a pipeline that has closed.
func (m *mux) groupCalls() int { return 2*m.inFlight + otherCalls }

func (m *mux) maxCalls() int { return m.peers.Groups * m.groupCalls() }

func (m *mux) dial(ctx context.Context, peer int) (net.Conn, error) {
	conn, _, err := m.peers.Dial(ctx, m.peers.Peers[peer], 0)
	return conn, err
}

// add returns the transport of the next group.
func (m *mux) add(limit *serve.LogLimit) *groupTransport {
	t := &groupTransport{port: newPort(limit), mux: m, group: uint32(len(m.groups))}
	t.inbox = inbox{port: &t.port, room: m.groupCalls(), merges: !m.peers.IsStock()}
	m.groups = append(m.groups, t)
	return t
}

// start takes requests. All groups must have started.
func (m *mux) start() { servePeers(m.peers, m.log, m.answerAll) }

// close ends all connections. All groups must have been closed.
func (m *mux) close() {
	m.cancel()
	m.peers.Stop()
	m.running.Wait()
}

func (m *mux) answerAll(conn net.Conn) error {
	out := &replier{conn, newOutbox[reply](m.maxCalls())}
	ended := make(chan struct{})
	defer close(ended)
	m.running.Go(func() { out.run(ended) })
	for r := newFrameReader(conn); ; {
		e, err := r.next()
		if err != nil {
			return err
		}
		if int(e.group) >= len(m.groups) {
			return fmt.Errorf("a request for group %d of %d", e.group, len(m.groups))
		}
		t := m.groups[e.group]
		command, err := t.decode(e.kind, r.dec)
		if err != nil {
			return fmt.Errorf("group %d: %w", e.group, err)
		}
		req := received{e, command, r.body.Len(), out}
		switch {
		case e.kind == kindSnapshot: // the connection is its own
			conn.SetReadDeadline(snapshotDeadline(command.(*raft.InstallSnapshotRequest)))
			req.reply(t.answer(command, r))
		case t.answersAtOnce(command):
			req.reply(t.answer(command, nil))
		default:
			t.inbox.put(req)
		}
	}
}

// snapshotDeadline allows a transfer the same time as the library's transport does.
func snapshotDeadline(s *raft.InstallSnapshotRequest) time.Time {
	return time.Now().Add(rpcTimeout * time.Duration(max(1, s.Size/raft.DefaultTimeoutScale)))
}

// received is a peer's request.
type received struct {
	envelope
	command any
	bytes   int
	from    *replier
}

// reply takes the result of port.answer. It does not block.
func (r received) reply(answer raft.RPCResponse, err error) {
	if err == nil {
		err = answer.Error
	}
	out := reply{envelope{r.group, r.call, kindResponse}, answer.Response}
	if err != nil {
		out.kind, out.body = kindError, err.Error()
	}
	if !r.from.replies.put(out) {
		r.from.conn.Close() // the peer sends without reading
	}
}

type reply struct {
	envelope
	body any
}

// replier writes the replies of an accepted connection.
type replier struct {
	conn    net.Conn
	replies *outbox[reply]
}

func (r *replier) run(ended <-chan struct{}) {
	defer r.conn.Close()
	var replies []reply
	for w := newFrameWriter(r.conn); w.flush() == nil; {
		select {
		case <-r.replies.filled:
		case <-ended:
			return
		}
		replies = r.replies.take(replies)
		for _, reply := range replies {
			if w.write(reply.envelope, reply.body) != nil {
				return
			}
		}
	}
}
