package hashiraft

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"raftrig/gateway/serve"
)

const (
	// maxRequestBytes bounds a request: the largest has a whole log in it.
	maxRequestBytes = 1 << 30
	receiveBytes    = 256 << 10
)

// transport is the library's for what goes out. What comes in is read here, in the
// library's format: a byte for the kind of request and the request in msgpack, and
// for an answer the text of an error and the response. The library would read
// requests without any bound, and panic on some that no node sends. In the stock profile
// the library reads them, and only the greeting is handled here.
type transport struct {
	*raft.NetworkTransport
	port
	peers    *serve.Peers
	log      hclog.Logger
	accepted chan net.Conn // for the library to read; nil in the tuned profile
}

func newTransport(peers *serve.Peers, inFlight int, limit *serve.LogLimit, logger hclog.Logger) *transport {
	t := &transport{port: newPort(limit), peers: peers, log: logger}
	if peers.IsStock() {
		t.accepted = make(chan net.Conn)
	}
	t.NetworkTransport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:          outgoing{peers, t.closed, t.accepted},
		MaxPool:         pooledConns,
		MaxRPCsInFlight: inFlight,
		Timeout:         rpcTimeout,
		Logger:          logger,
	})
	return t
}

// AppendEntriesPipeline implements raft.Transport.
func (t *transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	return t.adopt(id, p), nil
}

// outgoing is a raft.StreamLayer that accepts only what the transport passes on.
type outgoing struct {
	*serve.Peers
	closed   chan struct{}
	accepted chan net.Conn
}

// Accept implements net.Listener.
func (o outgoing) Accept() (net.Conn, error) {
	select {
	case conn := <-o.accepted:
		return conn, nil
	case <-o.closed:
		return nil, net.ErrClosed
	}
}

// lentConn is a connection that the library reads, and closes when it is done.
type lentConn struct {
	net.Conn
	done func()
}

// Close implements net.Conn.
func (c lentConn) Close() error {
	c.done()
	return c.Conn.Close()
}

// lend passes a connection to the library and waits until that has finished with it.
func (t *transport) lend(conn net.Conn) {
	lent, done := context.WithCancel(context.Background())
	defer done()
	select {
	case t.accepted <- lentConn{conn, done}:
	case <-t.closed:
	}
	select {
	case <-lent.Done():
	case <-t.closed:
	}
}

// Close implements net.Listener.
func (o outgoing) Close() error {
	close(o.closed)
	return nil
}

// Dial implements raft.StreamLayer.
func (o outgoing) Dial(addr raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, _, err := o.Peers.Dial(ctx, string(addr), 0)
	return conn, err
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC {
	if t.accepted != nil {
		return t.NetworkTransport.Consumer()
	}
	return t.requests
}

// SetHeartbeatHandler implements raft.Transport.
func (t *transport) SetHeartbeatHandler(f func(raft.RPC)) {
	t.heartbeat = f
	t.NetworkTransport.SetHeartbeatHandler(f)
}

// start implements network.
func (t *transport) start(r *raft.Raft) {
	t.raft = r
	servePeers(t.peers, t.log, t.answerAll)
}

// servePeers has answerAll read each connection of a peer, and logs why it has ended one.
func servePeers(peers *serve.Peers, log hclog.Logger, answerAll func(net.Conn) error) {
	peers.Start(func(conn net.Conn) {
		_, _, err := peers.Welcome(conn, 0)
		if err == nil {
			err = answerAll(conn)
		}
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
			log.Error("connection closed", "from", conn.RemoteAddr(), "error", err)
		}
	}, func(err error) { log.Error("accept", "error", err) })
}

// Close implements raft.WithClose.
func (t *transport) Close() error {
	err := t.NetworkTransport.Close()
	t.peers.Stop()
	t.CloseStreams()
	return err
}

func (t *transport) answerAll(conn net.Conn) error {
	if t.accepted != nil {
		t.lend(conn)
		return nil
	}
	limit := &io.LimitedReader{R: conn}
	r, w := bufio.NewReaderSize(limit, receiveBytes), bufio.NewWriter(conn)
	dec := codec.NewDecoder(r, &codec.MsgpackHandle{})
	enc := codec.NewEncoder(w, &codec.MsgpackHandle{})
	buffered := codec.NewDecoderBytes(nil, &codec.MsgpackHandle{})
	for {
		limit.N = maxRequestBytes
		kind, err := r.ReadByte()
		if err != nil {
			return nil // gone
		}
		command, err := t.decode(kind, dec)
		if err != nil {
			return err
		}
		requests := 1
		if req, ok := command.(*raft.AppendEntriesRequest); ok && !isHeartbeat(req) {
			requests += t.merge(req, r, buffered)
		}
		if s, ok := command.(*raft.InstallSnapshotRequest); ok {
			limit.N = s.Size
		}
		answer, err := t.answer(command, r)
		if err != nil {
			return err
		}
		text := ""
		if answer.Error != nil {
			text = answer.Error.Error()
		}
		for range requests {
			if enc.Encode(text) != nil || enc.Encode(answer.Response) != nil {
				return nil
			}
		}
		if w.Flush() != nil {
			return nil
		}
	}
}
