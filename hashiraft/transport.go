package hashiraft

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

const (
	// maxRequestBytes bounds a request: the largest has a whole log in it.
	maxRequestBytes = 1 << 30
	receiveBytes    = 256 << 10
	// The library adds small numbers to terms and indexes; none may wrap.
	maxCounter = 1 << 62
	// kindAppend is the first byte of an append request.
	kindAppend = 0
)

// transport is the library's for what goes out. What comes in is read here, in the
// library's format: a byte for the kind of request and the request in msgpack, and
// for an answer the text of an error and the response. The library would read
// requests without any bound, and panic on some that no node sends. In the stock profile
// the library reads them, and only the greeting is handled here.
type transport struct {
	*raft.NetworkTransport
	peers     *serve.Peers
	log       hclog.Logger
	limit     *serve.LogLimit
	raft      *raft.Raft
	heartbeat func(raft.RPC)
	requests  chan raft.RPC
	closed    chan struct{}
	accepted  chan net.Conn // for the library to read; nil in the tuned profile
	// stopping ends the pipelines: see AppendEntriesPipeline.
	stopping context.Context
	stop     func()
}

func newTransport(peers *serve.Peers, inFlight int, limit *serve.LogLimit, logger hclog.Logger) *transport {
	t := &transport{
		peers:    peers,
		log:      logger,
		limit:    limit,
		requests: make(chan raft.RPC),
		closed:   make(chan struct{}),
	}
	t.stopping, t.stop = context.WithCancel(context.Background())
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

// pipeline of a peer.
type pipeline struct {
	raft.AppendPipeline
	done  func() bool
	peer  int
	limit *serve.LogLimit
}

// AppendEntriesPipeline implements raft.Transport. A leader that steps down takes no
// answers any more, and may then wait for good until a full pipeline takes one request
// more; the library's shutdown waits for it. So the end of the node ends its pipelines.
func (t *transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	return pipeline{p, context.AfterFunc(t.stopping, func() { p.Close() }), nodeNumber(id), t.limit}, nil
}

// Close implements raft.AppendPipeline.
func (p pipeline) Close() error {
	p.done()
	return p.AppendPipeline.Close()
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

// start takes requests for r, which has been made with t.
func (t *transport) start(r *raft.Raft) {
	t.raft = r
	t.peers.Start(t.serve, func(err error) { t.log.Error("accept", "error", err) })
}

// Close implements raft.WithClose.
func (t *transport) Close() error {
	err := t.NetworkTransport.Close()
	t.peers.Stop()
	return err
}

func (t *transport) serve(conn net.Conn) {
	if err := t.answerAll(conn); err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
		t.log.Error("connection closed", "from", conn.RemoteAddr(), "error", err)
	}
}

func (t *transport) answerAll(conn net.Conn) error {
	if _, _, err := t.peers.Welcome(conn, 0); err != nil {
		return err
	}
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
			requests += t.group(req, r, buffered)
		}
		answer, err := t.answer(command, r, limit)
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

// decode reads and checks a request.
func (t *transport) decode(kind byte, dec *codec.Decoder) (command any, err error) {
	switch kind {
	case kindAppend:
		command = new(raft.AppendEntriesRequest)
	case 1:
		command = new(raft.RequestVoteRequest)
	case 2:
		command = new(raft.InstallSnapshotRequest)
	case 3:
		command = new(raft.TimeoutNowRequest)
	case 4:
		command = newPreVote()
	}
	if command == nil {
		return nil, fmt.Errorf("a request of kind %d: not a node", kind)
	}
	if err := dec.Decode(command); err != nil {
		return nil, err
	}
	if err := t.check(command); err != nil {
		return nil, fmt.Errorf("%T: %w", command, err)
	}
	return command, nil
}

// answer has the library answer a request.
func (t *transport) answer(command any, r io.Reader, limit *io.LimitedReader) (none raft.RPCResponse, err error) {
	done := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: command, RespChan: done}
	if s, ok := command.(*raft.InstallSnapshotRequest); ok {
		rpc.Reader = io.LimitReader(r, s.Size)
		limit.N = s.Size
	}
	if isHeartbeat(command) {
		t.heartbeat(rpc) // past the library's queue
	} else {
		select {
		case t.requests <- rpc:
		case <-t.closed:
			return none, net.ErrClosed
		}
	}
	select {
	case answer := <-done:
		return answer, nil
	case <-t.closed:
		return none, net.ErrClosed
	}
}

func isHeartbeat(command any) bool {
	a, ok := command.(*raft.AppendEntriesRequest)
	return ok && len(a.Entries) == 0 && a.PrevLogEntry == 0 && a.PrevLogTerm == 0 && a.LeaderCommitIndex == 0
}

// check says what no node sends.
func (t *transport) check(command any) error {
	term := uint64(0)
	switch c := command.(type) {
	case *raft.AppendEntriesRequest:
		term = c.Term
		for i, e := range c.Entries {
			due := c.PrevLogEntry + 1 + uint64(i)
			switch {
			case e == nil || e.Index != due || due > maxCounter:
				return fmt.Errorf("expected entry %d", due)
			case e.Type == raft.LogConfiguration:
				if err := checkConfiguration(e.Data); err != nil {
					return err
				}
			case e.Type != raft.LogCommand && e.Type != raft.LogNoop && e.Type != raft.LogBarrier:
				return fmt.Errorf("an entry of type %v", e.Type)
			}
		}
	case *raft.InstallSnapshotRequest:
		term = c.Term
		switch {
		case c.SnapshotVersion != 1:
			return fmt.Errorf("of version %d", c.SnapshotVersion)
		case c.LastLogIndex < t.raft.AppliedIndex() || c.LastLogIndex > maxCounter:
			return fmt.Errorf("of entry %d where %d have been applied", c.LastLogIndex, t.raft.AppliedIndex())
		case c.Size < 0 || c.Size > kv.MaxSnapshot:
			return fmt.Errorf("of %d bytes: at most %d are allowed", c.Size, int64(kv.MaxSnapshot))
		}
		if err := checkConfiguration(c.Configuration); err != nil {
			return err
		}
	case *raft.RequestVoteRequest:
		term = c.Term
	default:
		term = preVoteTerm(c)
	}
	if term > maxCounter {
		return fmt.Errorf("of term %d", term)
	}
	return nil
}
