package gateway

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/record"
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
	// Cost is what the state machines of all groups pay per write; nil for none.
	Cost *kv.Cost
	// Version, Log, Durable, Settings and Build are part of each status, as
	// loadgen.NodeStatus has them.
	Version, Log, Durable string
	// Stamps are the node's; nil where its adapter keeps none.
	Stamps          *Stamps
	Settings, Build map[string]string
	// MaxMessageBytes bounds one ProposeRequest; a longer one ends its stream
	// with ResourceExhausted. Default 2 MiB, which the largest command fits in.
	// The common front end has the fixed limit of its frames instead.
	MaxMessageBytes int
	// MaxOutstanding bounds the proposals of one stream that have no end yet or
	// whose end is not yet sent. At the bound the server stops reading and
	// flow control holds the client back; a single message with more ends
	// its stream. Default 131072.
	MaxOutstanding int
	// MaxOutstandingBytes bounds the messages that the proposals of all streams
	// came in, in the same way. A stream always gets one message through.
	// Default 128 MiB.
	MaxOutstandingBytes int64
	// MaxConns bounds the connections. One more takes the place of the one that
	// has been silent for the longest, proposals on their way aside. Default 16384, or half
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
	groups  []hosted
	node    Replica  // nil with several groups
	leaders *leaders // nil with one
	opts    ServerOptions
	grpc    *grpc.Server
	serving context.Context // until Stop; then streams come to their end
	stop    context.CancelFunc
	open    context.Context // until Stop's deadline; then connections are closed
	abort   context.CancelFunc
	running sync.WaitGroup // goroutines that gRPC does not know of
	bytes   atomic.Int64   // of the messages that hold proposals without an end

	announced atomic.Pointer[Leadership]

	mu      sync.Mutex
	streams map[*stream]struct{}
}

// NewServer makes a server for node; Serve or ServeCommon starts it. Stop has to be called in
// either case.
func NewServer(node Replica, opts ServerOptions) *Server {
	s := newServer([]Group{{node, opts.State}}, opts)
	s.node = node
	s.running.Go(s.pollLeadership)
	return s
}

func newServer(groups []Group, opts ServerOptions) *Server {
	s := &Server{groups: make([]hosted, len(groups)), opts: opts.withDefaults(), streams: make(map[*stream]struct{})}
	for i, g := range groups {
		s.groups[i].Group = g
	}
	if opts.Stamps != nil {
		opts.Stamps.synced.Store(opts.Durable == record.Synced)
	}
	s.serving, s.stop = context.WithCancel(context.Background())
	s.open, s.abort = context.WithCancel(context.Background())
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
	return s
}

// Serve accepts gRPC clients on lis until Stop, which makes it return nil, or until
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
		if st.outstanding > 0 {
			busy[st.addr] = true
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
	defer s.abort()
	defer context.AfterFunc(ctx, func() { s.abort(); s.grpc.Stop() })()
	s.grpc.GracefulStop()
	s.running.Wait()
}

// pollLeadership finds changes of leadership while no stream is active.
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
		s.announce(s.node.Leadership())
	}
}

// leadership asks the node who leads. With several groups it updates their leaders instead.
func (s *Server) leadership() Leadership {
	if s.leaders == nil {
		return s.node.Leadership()
	}
	s.refreshLeaders()
	return Leadership{}
}

// announce has all streams tell their clients who leads, if that has changed. To wake them for
// each new stream or each poll would take seconds with thousands of connections.
func (s *Server) announce(now Leadership) {
	if last := s.announced.Load(); last == nil || *last != now {
		s.announced.Store(new(now))
		s.wakeAll()
	}
}

func (s *Server) wakeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for st := range s.streams {
		st.wake()
		st.mu.Lock()
		st.room.Broadcast()
		st.mu.Unlock()
	}
}

// Status implements the rpc of that name.
func (s *Server) Status(_ context.Context, req *gatewaypb.StatusRequest) (*gatewaypb.StatusResponse, error) {
	if req.GetSignals() {
		return &gatewaypb.StatusResponse{Node: uint32(s.opts.Self), Signals: s.measure(req.GetSinceS())}, nil
	}
	o := &s.opts
	r := &gatewaypb.StatusResponse{Node: uint32(o.Self), Version: o.Version, Log: o.Log, Durable: o.Durable, Settings: o.Settings, Build: o.Build}
	writes, cpu := o.Cost.Paid()
	r.ApplyWrites, r.ApplyCpuNs = writes, uint64(cpu)
	if s.leaders != nil {
		s.groupStatus(r)
		return s.describe(r), nil
	}
	leadership, state := s.node.Leadership(), o.State.Status()
	r.Leader, r.Term, r.Applied, r.Count, r.Digest = uint32(leadership.Leader), leadership.Term, state.Applied, state.Count, state.Digest()
	r.Snapshot, r.First = s.node.Log()
	return s.describe(r), nil
}

// TransferLeader implements the rpc of that name.
func (s *Server) TransferLeader(ctx context.Context, req *gatewaypb.TransferLeaderRequest) (*gatewaypb.TransferLeaderResponse, error) {
	if req.To == 0 || req.To > 1<<16 {
		return nil, status.Errorf(codes.InvalidArgument, "transfer to node %d: nodes count from 1", req.To)
	}
	if int(req.Group) >= len(s.groups) {
		return nil, status.Errorf(codes.InvalidArgument, "transfer of group %d: this node has groups 0 to %d", req.Group, len(s.groups)-1)
	}
	if err := s.groups[req.Group].TransferLeader(ctx, int(req.To)); err != nil {
		return nil, status.Errorf(codeOf(err), "transfer to node %d: %v", req.To, err)
	}
	return &gatewaypb.TransferLeaderResponse{}, nil
}
