package gateway

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
)

// ServerOptions bound what clients can make a server do. The zero value of
// each field stands for its default.
type ServerOptions struct {
	// Self is this node's number, told to clients with the leadership.
	Self int
	// Check says what is wrong with a command, if anything. What it refuses
	// ends Rejected and never reaches the node. Nil takes every command.
	Check func(command []byte) error
	// State is the node's state machine, for its status.
	State kv.Machine
	// Version, Log, Durable, Settings and Build are part of each status, as
	// loadgen.NodeStatus has them.
	Version, Log, Durable string
	// Stamps are the node's; nil where its adapter keeps none.
	Stamps          *Stamps
	Settings, Build map[string]string
	// MaxMessageBytes bounds one ProposeRequest; a longer one ends its stream
	// with ResourceExhausted. Default 2 MiB, which the largest command fits in.
	MaxMessageBytes int
	// MaxOutstanding bounds the proposals of one stream that have no end yet or
	// whose end is not yet sent. At the bound the server stops reading and
	// HTTP/2 flow control holds the client back; a single message with more ends
	// its stream. Default 131072.
	MaxOutstanding int
	// MaxOutstandingBytes bounds the messages that the proposals of all streams
	// came in, in the same way. A stream always gets one message through.
	// Default 128 MiB.
	MaxOutstandingBytes int64
	// MaxConns bounds the connections. One more takes the place of the one that
	// has been silent for the longest, proposals on their way aside. Default 4096, or half
	// of the files that the process may have open.
	MaxConns int
	// LeadershipPoll is how often the node is asked who leads though it has told
	// of no change and there is nothing to respond. It is a net, and no shorter
	// because each time wakes an idle process. Default 100 ms.
	LeadershipPoll time.Duration
}

func (o ServerOptions) withDefaults() ServerOptions {
	o.MaxMessageBytes = cmp.Or(o.MaxMessageBytes, 2<<20)
	o.MaxOutstanding = cmp.Or(o.MaxOutstanding, 1<<17)
	o.MaxOutstandingBytes = cmp.Or(o.MaxOutstandingBytes, maxOutstandingBytes)
	o.MaxConns = cmp.Or(o.MaxConns, openConns())
	o.LeadershipPoll = cmp.Or(o.LeadershipPoll, 100*time.Millisecond)
	return o
}

const (
	maxOutstandingBytes = 128 << 20
	// A client keeps thousands of small proposals in flight; a window below
	// their sum would make it wait for round trips. The windows bound what the
	// transport holds for a stream that is not read.
	streamWindowBytes = 4 << 20
	connWindowBytes   = 16 << 20
	// The handshake is one round trip; a peer that does not finish it is not a
	// gateway client.
	handshakeTimeout = 5 * time.Second
	// A client whose host vanished is given up after both of these.
	keepaliveIdle    = 10 * time.Second
	keepaliveTimeout = 5 * time.Second
	maxHeaderBytes   = 16 << 10
	maxStreams       = 64 // of one connection
)

// Server answers the gateway's clients from a Replica.
type Server struct {
	gatewaypb.UnimplementedGatewayServer
	node    Replica
	opts    ServerOptions
	grpc    *grpc.Server
	serving context.Context // until Stop; then streams come to their end
	stop    context.CancelFunc
	running sync.WaitGroup                  // goroutines that gRPC does not know of
	reads   [loadgen.VerifyLeader + 1]reads // by what they need confirmed
	bytes   atomic.Int64                    // of the messages that hold proposals without an end

	mu      sync.Mutex
	streams map[*stream]struct{}
}

// NewServer makes a server for node; Serve starts it. Stop has to be called in
// either case.
func NewServer(node Replica, opts ServerOptions) *Server {
	s := &Server{node: node, opts: opts.withDefaults(), streams: make(map[*stream]struct{})}
	s.serving, s.stop = context.WithCancel(context.Background())
	s.grpc = grpc.NewServer(
		grpc.ForceServerCodecV2(newServerCodec()),
		grpc.MaxRecvMsgSize(s.opts.MaxMessageBytes),
		grpc.MaxConcurrentStreams(maxStreams),
		grpc.InitialWindowSize(streamWindowBytes),
		grpc.InitialConnWindowSize(connWindowBytes),
		grpc.ConnectionTimeout(handshakeTimeout),
		grpc.MaxHeaderListSize(maxHeaderBytes),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: keepaliveIdle, Timeout: keepaliveTimeout}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}),
		grpc.WaitForHandlers(true),
	)
	gatewaypb.RegisterGatewayServer(s.grpc, s)
	gatewaypb.RegisterMembersServer(s.grpc, membersService{server: s})
	s.running.Go(s.pollLeadership)
	return s
}

// Serve accepts clients on lis until Stop, which makes it return nil, or until
// lis fails. It closes lis.
func (s *Server) Serve(lis net.Listener) error {
	err := s.grpc.Serve(Bound(lis, s.opts.MaxConns, s.busy))
	if errors.Is(err, grpc.ErrServerStopped) {
		return nil
	}
	return err
}

// busy are the addresses of clients that wait for the end of proposals.
func (s *Server) busy() map[string]bool {
	busy := make(map[string]bool)
	s.mu.Lock()
	defer s.mu.Unlock()
	for st := range s.streams {
		st.mu.Lock()
		if p, ok := grpcpeer.FromContext(st.rpc.Context()); ok && st.outstanding > 0 {
			busy[p.Addr.String()] = true
		}
		st.mu.Unlock()
	}
	return busy
}

// Stop refuses new streams and proposals, sends the ends of those on their way
// as long as they come before ctx ends, and closes all connections. It returns
// when no goroutine of the server is left, which needs Replica.Propose to return.
func (s *Server) Stop(ctx context.Context) {
	s.stop()
	s.wakeAll()
	defer context.AfterFunc(ctx, s.grpc.Stop)()
	s.grpc.GracefulStop()
	s.running.Wait()
}

// pollLeadership has all streams ask the node who leads.
func (s *Server) pollLeadership() {
	tick := time.NewTicker(s.opts.LeadershipPoll)
	defer tick.Stop()
	for {
		select {
		case <-s.node.LeadershipChanged():
		case <-tick.C:
		case <-s.serving.Done():
			return
		}
		s.wakeAll()
	}
}

func (s *Server) wakeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for st := range s.streams {
		Notify(st.wake)
		st.mu.Lock()
		st.room.Broadcast()
		st.mu.Unlock()
	}
}

// Propose serves one stream. The handler's goroutine sends; a second one
// receives and hands batches to the node.
func (s *Server) Propose(rpc grpc.BidiStreamingServer[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse]) error {
	st := &stream{server: s, rpc: rpc, wake: make(chan struct{}, 1), next: new(gatewaypb.ProposeResponse)}
	st.room.L = &st.mu
	s.mu.Lock()
	s.streams[st] = struct{}{}
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		delete(s.streams, st)
		s.mu.Unlock()
		st.mu.Lock()
		st.next = nil
		st.room.Broadcast()
		st.mu.Unlock()
	}()
	// Leaving the handler ends the receiver: it makes RecvMsg return, and wakes it
	// where it waits for room.
	s.running.Go(func() {
		err := st.receive()
		st.mu.Lock()
		st.received = err
		st.mu.Unlock()
		Notify(st.wake)
	})
	return st.send()
}

// Status implements the rpc of that name.
func (s *Server) Status(context.Context, *gatewaypb.StatusRequest) (*gatewaypb.StatusResponse, error) {
	leadership, state := s.node.Leadership(), s.opts.State.Status()
	snapshot, first := s.node.Log()
	return s.describe(&gatewaypb.StatusResponse{
		Node:     uint32(s.opts.Self),
		Leader:   uint32(leadership.Leader),
		Term:     leadership.Term,
		Applied:  state.Applied,
		Count:    state.Count,
		Digest:   state.Digest(),
		Version:  s.opts.Version,
		Log:      s.opts.Log,
		Durable:  s.opts.Durable,
		Settings: s.opts.Settings,
		Build:    s.opts.Build,
		Snapshot: snapshot,
		First:    first,
	}), nil
}

// TransferLeader implements the rpc of that name.
func (s *Server) TransferLeader(ctx context.Context, req *gatewaypb.TransferLeaderRequest) (*gatewaypb.TransferLeaderResponse, error) {
	if req.To == 0 || req.To > 1<<16 {
		return nil, status.Errorf(codes.InvalidArgument, "transfer to node %d: nodes count from 1", req.To)
	}
	if err := s.node.TransferLeader(ctx, int(req.To)); err != nil {
		return nil, status.Errorf(codeOf(err), "transfer to node %d: %v", req.To, err)
	}
	return &gatewaypb.TransferLeaderResponse{}, nil
}

// stream is the state that the receiver, the sender and the node's goroutines
// share.
type stream struct {
	server *Server
	rpc    grpc.BidiStreamingServer[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse]
	wake   chan struct{} // a token: the sender has something to look at

	mu          sync.Mutex
	room        sync.Cond                  // outstanding or bytes went down, or the stream is over
	next        *gatewaypb.ProposeResponse // nil when the stream is over
	outstanding int                        // proposals without a sent end
	bytes       int64                      // this stream's part of Server.bytes
	received    error                      // why nothing more will be; io.EOF when the client has just finished
}

// endsIn is how many proposals a response ends.
func endsIn(r *gatewaypb.ProposeResponse) int {
	return len(r.Applied) + len(r.Rejected) + len(r.Unknown) + len(r.Read) + len(r.Timed)
}

// maxReason bounds the text of a response in bytes.
const maxReason = 512

// batch is the Sink of one message: it keeps the account of the message's
// buffer, which lives as long as any of its commands.
type batch struct {
	stream *stream
	left   atomic.Int64
	bytes  int64
	timed  bool // some of it are to be
}

// Done implements Sink. It takes a lock and appends an id; the sender does the
// rest.
func (b *batch) Done(id uint32, end End, err error) {
	st := b.stream
	st.mu.Lock()
	defer st.mu.Unlock()
	if !b.ended(1) {
		return
	}
	switch end {
	case Applied:
		st.next.Applied = append(st.next.Applied, id)
	case Rejected:
		st.next.Rejected = append(st.next.Rejected, id)
	default:
		st.next.Unknown = append(st.next.Unknown, id)
	}
	if err != nil {
		text := err.Error()
		st.next.Reason = strings.ToValidUTF8(text[:min(len(text), maxReason)], "")
	}
	Notify(st.wake)
}

// ended keeps account of n ends, with the stream's lock held. It is false when there
// is nobody left to tell.
func (b *batch) ended(n int) bool {
	st := b.stream
	if b.left.Add(-int64(n)) == 0 {
		st.bytes -= b.bytes
		st.server.bytes.Add(-b.bytes)
		st.room.Signal()
		if b.timed {
			st.server.opts.Stamps.wanted.Add(-1)
		}
	}
	return st.next != nil
}

// receive reads messages until the stream ends, and hands their proposals to the
// node.
func (st *stream) receive() error {
	opts := &st.server.opts
	in := request{maxProposals: opts.MaxOutstanding}
	var asked []Proposal
	for {
		if err := st.rpc.RecvMsg(&in); err != nil {
			return err
		}
		n := len(in.proposals)
		if n == 0 {
			continue
		}
		if !st.reserve(n, int64(in.bytes)) {
			return status.Error(codes.Unavailable, "node is stopping")
		}
		b := &batch{stream: st, bytes: int64(in.bytes)}
		b.left.Store(int64(n))
		if in.received > 0 {
			b.time(in.proposals, in.received)
		}
		asked = asked[:0]
		proposals := slices.DeleteFunc(in.proposals, func(p Proposal) bool {
			if p.read != 0 {
				asked = append(asked, p)
				return true
			}
			if opts.Check == nil {
				return false
			}
			err := opts.Check(p.Command)
			if err != nil {
				b.Done(p.ID, Rejected, err)
			}
			return err != nil
		})
		st.server.read(b, asked)
		if len(proposals) > 0 {
			st.server.node.Propose(proposals, b)
		}
		clear(in.proposals) // do not keep the commands alive
	}
}

// reserve waits until n proposals more fit and takes the room. It returns
// false when the stream or the server has come to its end.
func (st *stream) reserve(n int, bytes int64) bool {
	server := st.server
	st.mu.Lock()
	defer st.mu.Unlock()
	for st.next != nil && server.serving.Err() == nil {
		if st.outstanding+n <= server.opts.MaxOutstanding && (st.bytes == 0 || server.bytes.Load()+bytes <= server.opts.MaxOutstandingBytes) {
			st.outstanding += n
			st.bytes += bytes
			server.bytes.Add(bytes)
			return true
		}
		st.room.Wait()
	}
	return false
}

// send sends what has gathered until the stream ends.
func (st *stream) send() error {
	out := new(gatewaypb.ProposeResponse)
	told := Leadership{Leader: -1} // the client knows nothing yet
	for {
		st.mu.Lock()
		out, st.next = st.next, out
		end := st.received
		if st.outstanding > 0 && end == io.EOF {
			end = nil
		} else if st.outstanding == 0 && end == nil && st.server.serving.Err() != nil {
			end = status.Error(codes.Unavailable, "node is stopping")
		}
		st.mu.Unlock()
		// Asked after the ends were taken: a node rejects as soon as it has stepped
		// down, and the client shall not read the two in that order.
		if now := st.server.node.Leadership(); now != told {
			told = now
			out.Leadership = &gatewaypb.Leadership{Leader: uint32(now.Leader), Term: now.Term, Self: uint32(st.server.opts.Self)}
			st.server.wakeAll() // to tell the other clients too
		}
		if ended := endsIn(out); ended > 0 || out.Leadership != nil {
			leaves(out.Timed)
			if err := st.sendPart(out); err != nil {
				return err
			}
			clear(out.Values) // do not keep them alive
			out.Applied, out.Rejected, out.Unknown, out.Read, out.Values = out.Applied[:0], out.Rejected[:0], out.Unknown[:0], out.Read[:0], out.Values[:0]
			out.Timed = out.Timed[:0]
			out.Leadership, out.Reason = nil, ""
			st.mu.Lock()
			st.outstanding -= ended
			st.room.Signal()
			st.mu.Unlock()
			continue
		}
		if end == io.EOF {
			return nil
		} else if end != nil {
			return end
		}
		select {
		case <-st.wake:
		case <-st.rpc.Context().Done():
			return status.FromContextError(st.rpc.Context().Err()).Err()
		}
	}
}
