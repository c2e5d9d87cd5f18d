package gateway

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"raftrig/gateway/gatewaypb"
	"raftrig/internal/fleet"
	"raftrig/loadgen"
	"raftrig/loadgen/clienttest"
	"raftrig/loadgen/follow"
	"raftrig/record"
)

// verdict is what a scripted node does with a proposal.
type verdict int

const (
	apply verdict = iota
	reject
	lose    // "unknown"
	swallow // no answer, ever
)

// gatewayDouble is a gateway whose behaviour a test writes: a grpc-go server
// with no cluster behind it.
type gatewayDouble struct {
	gatewaypb.UnimplementedGatewayServer
	tb   testing.TB
	node uint32
	opts []grpc.ServerOption
	addr netip.AddrPort
	srv  *grpc.Server
	lis  *cuttable

	mu         sync.Mutex
	leadership *gatewaypb.Leadership
	script     func(p *gatewaypb.Proposal) verdict
	streams    map[*doubleStream]bool
	requests   [][]*gatewaypb.Proposal // all that came, by message
	keep       bool                    // fill requests
	statusErr  error
	stall      chan struct{} // receiving waits for it to close
	transfers  []uint32
}

type doubleStream struct {
	mu  sync.Mutex
	rpc grpc.BidiStreamingServer[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse]
}

func (s *doubleStream) send(r *gatewaypb.ProposeResponse) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rpc.Send(r)
}

// cuttable is a listener whose connections can be cut.
type cuttable struct {
	net.Listener
	mu    sync.Mutex
	conns []net.Conn
}

func (l *cuttable) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err == nil {
		l.mu.Lock()
		l.conns = append(l.conns, c)
		l.mu.Unlock()
	}
	return c, err
}

func (l *cuttable) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.conns {
		c.(*net.TCPConn).SetLinger(0)
		c.Close()
	}
	l.conns = nil
}

// newGatewayDouble starts node, which says nothing of a leader and applies what
// it gets.
func newGatewayDouble(tb testing.TB, node uint32, opts ...grpc.ServerOption) *gatewayDouble {
	n := &gatewayDouble{tb: tb, node: node, opts: opts,
		leadership: &gatewaypb.Leadership{Self: node},
		script:     func(*gatewaypb.Proposal) verdict { return apply },
		streams:    map[*doubleStream]bool{}, keep: true,
		addr: netip.MustParseAddrPort("127.0.0.1:0")}
	n.start()
	tb.Cleanup(n.stop)
	return n
}

func (n *gatewayDouble) start() {
	l, err := net.Listen("tcp", n.addr.String())
	if err != nil {
		n.tb.Fatal(err)
	}
	n.addr = l.Addr().(*net.TCPAddr).AddrPort()
	n.lis = &cuttable{Listener: l}
	n.srv = grpc.NewServer(n.opts...)
	gatewaypb.RegisterGatewayServer(n.srv, n)
	go n.srv.Serve(n.lis)
}

func (n *gatewayDouble) stop() {
	n.lis.Close() // Stop does not, when Serve has not begun
	n.lis.cut()
	n.srv.Stop()
}

func (n *gatewayDouble) says(leader uint32, term uint64) *gatewaypb.Leadership {
	return &gatewaypb.Leadership{Leader: leader, Term: term, Self: n.node}
}

// follow makes the node say that leader leads, to all streams.
func (n *gatewayDouble) follow(leader uint32, term uint64) {
	n.mu.Lock()
	n.leadership = n.says(leader, term)
	var all []*doubleStream
	for s := range n.streams {
		all = append(all, s)
	}
	r := &gatewaypb.ProposeResponse{Leadership: n.leadership}
	n.mu.Unlock()
	for _, s := range all {
		s.send(r)
	}
}

func (n *gatewayDouble) do(script func(*gatewaypb.Proposal) verdict) {
	n.mu.Lock()
	n.script = script
	n.mu.Unlock()
}

func (n *gatewayDouble) received() [][]*gatewaypb.Proposal {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.requests)
}

func (n *gatewayDouble) Propose(rpc grpc.BidiStreamingServer[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse]) error {
	s := &doubleStream{rpc: rpc}
	n.mu.Lock()
	first := n.leadership
	n.streams[s] = true
	stall := n.stall
	// Before a push can overtake it.
	s.mu.Lock()
	n.mu.Unlock()
	err := rpc.Send(&gatewaypb.ProposeResponse{Leadership: first})
	s.mu.Unlock()
	defer func() {
		n.mu.Lock()
		delete(n.streams, s)
		n.mu.Unlock()
	}()
	if stall != nil {
		select {
		case <-stall:
		case <-rpc.Context().Done():
		}
	}
	for err == nil {
		var req *gatewaypb.ProposeRequest
		if req, err = rpc.Recv(); err != nil {
			break
		}
		r := &gatewaypb.ProposeResponse{}
		n.mu.Lock()
		if n.keep {
			n.requests = append(n.requests, req.Proposals)
		}
		for _, p := range req.Proposals {
			switch n.script(p) {
			case apply:
				if p.Timed {
					r.Timed = append(r.Timed, &gatewaypb.Timed{Id: p.Id, Followers: 5})
					continue
				}
				r.Applied = append(r.Applied, p.Id)
			case reject:
				r.Rejected = append(r.Rejected, p.Id)
				r.Leadership = n.leadership
				r.Reason = "scripted"
			case lose:
				r.Unknown = append(r.Unknown, p.Id)
			}
		}
		n.mu.Unlock()
		if endsIn(r) > 0 {
			err = s.send(r)
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

func (n *gatewayDouble) Status(context.Context, *gatewaypb.StatusRequest) (*gatewaypb.StatusResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.statusErr != nil {
		return nil, n.statusErr
	}
	r := &gatewaypb.StatusResponse{Node: n.node, Leader: n.leadership.Leader,
		Term: n.leadership.Term, Applied: 10, Count: 7, Digest: "d", Version: "scripted v1", Log: "in memory",
		Settings: map[string]string{"batch": "32"}, Build: map[string]string{"program": "5a1e"}}
	return r, nil
}

func (n *gatewayDouble) TransferLeader(_ context.Context, r *gatewaypb.TransferLeaderRequest) (*gatewaypb.TransferLeaderResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leadership.Leader != n.node {
		return nil, status.Error(codes.FailedPrecondition, "not the leader")
	}
	n.transfers = append(n.transfers, r.To)
	return &gatewaypb.TransferLeaderResponse{}, nil
}

func newClientRig(tb testing.TB, slots, size int, nodes ...*gatewayDouble) *clienttest.Rig {
	return newClientRigAt(tb, loadgen.Wiring{Slots: slots, Size: size}, addrsOf(nodes))
}

func addrsOf(nodes []*gatewayDouble) (addrs []netip.AddrPort) {
	for _, n := range nodes {
		addrs = append(addrs, n.addr)
	}
	return addrs
}

func newClientRigAt(tb testing.TB, w loadgen.Wiring, addrs []netip.AddrPort) *clienttest.Rig {
	tb.Helper()
	return clienttest.NewRig(tb, w, func(w loadgen.Wiring) (clienttest.Client, error) {
		c, err := system(addrs).Dial(w)
		if err != nil {
			return nil, err
		}
		return loadgen.Underlying(c).(clienttest.Client), nil
	})
}

// cluster starts three scripted nodes, of which leader leads in term 1.
func cluster(tb testing.TB, leader uint32, opts ...grpc.ServerOption) (nodes []*gatewayDouble) {
	for i := range uint32(3) {
		n := newGatewayDouble(tb, i+1, opts...)
		n.follow(leader, 1)
		nodes = append(nodes, n)
	}
	return nodes
}

func TestClientApplied(t *testing.T) {
	nodes := cluster(t, 2)
	r := newClientRig(t, 100, 64, nodes...)
	r.Ready()
	if node, term := r.Client.Leader(); node != 2 || term != 1 {
		t.Errorf("leader %d term %d", node, term)
	}
	for id := range uint32(100) {
		if !r.Try(id) {
			t.Fatalf("id %d refused", id)
		}
	}
	r.Client.Flush()
	r.Idle()
	r.WantEnds(100, 0, 0)
	got := nodes[1].received()
	if len(got) != 1 || len(got[0]) != 100 {
		t.Fatalf("100 requests of one instant came as %d messages", len(got))
	}
	for i, p := range got[0] {
		seq := binary.LittleEndian.Uint64(p.Command[8:])
		if p.Id != uint32(i) || len(p.Command) != 8+64 || seq != uint64(i)+1 || binary.LittleEndian.Uint64(p.Command) != uint64(i) {
			t.Fatalf("proposal %d: id %d, %d bytes, key and sequence %x", i, p.Id, len(p.Command), p.Command[:16])
		}
	}
	if len(nodes[0].received())+len(nodes[2].received()) != 0 {
		t.Error("followers got requests")
	}
}

func TestClientSizes(t *testing.T) {
	n := newGatewayDouble(t, 1)
	n.follow(1, 1)
	for _, size := range []int{0, 7, 8, 9, 100_000, loadgen.MaxSize} {
		r := newClientRig(t, 3, size, n)
		r.Ready()
		for id := range uint32(3) {
			r.Until("submit", func() bool { return r.Try(id) })
		}
		r.Client.Flush()
		r.Idle()
		r.WantEnds(3, 0, 0)
		got := n.received()
		for _, m := range got {
			for _, p := range m {
				if len(p.Command) != 8+size {
					t.Errorf("SIZE %d: a command of %d bytes", size, len(p.Command))
				}
			}
		}
		n.mu.Lock()
		n.requests = nil
		n.mu.Unlock()
		r.Close()
	}
}

// A deposed leader rejects what it gets and says who leads: the requests go
// there, and keep their commands.
func TestClientRedirect(t *testing.T) {
	nodes := cluster(t, 1)
	r := newClientRig(t, 10, 64, nodes...)
	r.Ready()
	nodes[0].do(func(*gatewaypb.Proposal) verdict {
		nodes[0].leadership = nodes[0].says(2, 2)
		return reject
	})
	r.All()
	r.Until("not ready", func() bool { return !r.Client.Ready() })
	nodes[1].follow(2, 2)
	r.Idle()
	r.WantEnds(10, 0, 0)
	if r.Client.Retries() != 10 {
		t.Errorf("%d retries, want 10", r.Client.Retries())
	}
	a, b := slices.Concat(nodes[0].received()...), slices.Concat(nodes[1].received()...)
	if len(a) != 10 || len(b) != 10 {
		t.Fatalf("node 1 got %d, node 2 %d", len(a), len(b))
	}
	for i := range a {
		if a[i].Id != b[i].Id || !bytes.Equal(a[i].Command, b[i].Command) {
			t.Errorf("request %d was sent again as another", i)
		}
	}
}

// The time for which a request waits in the client for a leader is not the wire's.
func TestClientTellsWhenItSentAgain(t *testing.T) {
	nodes := cluster(t, 1)
	sent := int64(0)
	r := clienttest.NewRig(t, loadgen.Wiring{Slots: 10, Size: 64}, func(w loadgen.Wiring) (clienttest.Client, error) {
		complete := w.Complete
		w.Complete = func(id uint32, c loadgen.Completion) {
			if c.Stages != nil {
				sent = c.Stages.Sent
				if *c.Stages != (loadgen.Stages{Followers: 5, Sent: sent}) || sent > c.At {
					t.Errorf("%+v %+v", c, c.Stages)
				}
			}
			complete(id, c)
		}
		c, err := system(addrsOf(nodes)).Dial(w)
		return timing{loadgen.Underlying(c).(clienttest.Client)}, err
	})
	r.Ready()
	r.All()
	r.Idle()
	if sent != 0 {
		t.Errorf("sent once, and again at %d", sent)
	}
	nodes[0].do(func(*gatewaypb.Proposal) verdict {
		nodes[0].leadership = nodes[0].says(2, 2)
		return reject
	})
	r.All()
	r.Until("not ready", func() bool { return !r.Client.Ready() })
	rejected := r.Clock.Now()
	nodes[1].follow(2, 2)
	r.Idle()
	if sent < rejected {
		t.Errorf("sent again at %d, and rejected before %d", sent, rejected)
	}
}

func TestClientRejectedByTheLeader(t *testing.T) {
	nodes := cluster(t, 1)
	nodes[0].do(func(p *gatewaypb.Proposal) verdict { return []verdict{apply, reject, lose}[p.Id%3] })
	r := newClientRig(t, 9, 64, nodes...)
	r.OnEnd = func(op loadgen.Operation, o loadgen.Outcome) {
		id := op.Number - 1
		if want := []loadgen.Outcome{loadgen.OK, loadgen.Failed, loadgen.Unknown}[id%3]; o != want {
			t.Errorf("id %d: %v, want %v", id, o, want)
		}
	}
	r.Ready()
	for id := range uint32(9) {
		r.Try(id)
	}
	r.Client.Flush()
	r.Idle()
	r.WantEnds(3, 3, 3)
	if r.Client.Retries() != 0 {
		t.Errorf("%d sent again to the leader that had rejected them", r.Client.Retries())
	}
}

// Nodes that are not there are named, and found when they come.
func TestClientNodesComeLater(t *testing.T) {
	nodes := cluster(t, 1)
	for _, n := range nodes {
		n.stop()
	}
	r := newClientRig(t, 1, 64, nodes...)
	for i := range nodes {
		r.WantEvent(fmt.Sprintf("node %d is down", i+1), "connection refused")
	}
	if r.Client.Ready() || r.Try(0) {
		t.Error("ready without a cluster")
	}
	for _, n := range nodes {
		n.start()
	}
	r.Ready()
	r.Try(0)
	r.Client.Flush()
	r.Idle()
	r.WantEnds(1, 0, 0)
	if n := strings.Count(strings.Join(r.Events, "\n"), "is down"); n != 3 {
		t.Errorf("a node that stays down is told once: %q", r.Events)
	}
}

// GracefulStop ends when the client has its answers, and the client comes
// back.
func TestClientServerStops(t *testing.T) {
	n := newGatewayDouble(t, 1)
	n.follow(1, 1)
	held := make(chan struct{})
	n.do(func(*gatewaypb.Proposal) verdict { <-held; return apply })
	r := newClientRig(t, 5, 64, n)
	r.Ready()
	for id := range uint32(5) {
		r.Try(id)
	}
	r.Client.Flush()
	stopped := make(chan struct{})
	go func() { n.srv.GracefulStop(); close(stopped) }()
	r.Until("draining", func() bool { return !r.Client.Ready() })
	close(held)
	r.Idle()
	r.WantEnds(5, 0, 0)
	r.Until("stopped", func() bool {
		select {
		case <-stopped:
			return true
		default:
			return false
		}
	})
	n.start()
	r.Ready()
}

func TestClientMistakenHosts(t *testing.T) {
	n := newGatewayDouble(t, 2)
	r := newClientRig(t, 1, 64, n)
	r.WantEvent("node 1", "it reports that it is node 2", "order")
	n1 := newGatewayDouble(t, 1)
	n1.follow(3, 1)
	r = newClientRig(t, 1, 64, n1)
	r.WantEvent("node 3 leads, of 1 nodes")
}

// Servers of something else, or of nothing.
func TestClientNotAGateway(t *testing.T) {
	answer := func(t *testing.T, b string) netip.AddrPort {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		go func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				io.WriteString(c, b)
				go func() { io.Copy(io.Discard, c); c.Close() }()
			}
		}()
		return l.Addr().(*net.TCPAddr).AddrPort()
	}
	for _, c := range []struct {
		name, answer, want string
		leap               int64
	}{
		{"http", "HTTP/1.1 400 Bad Request\r\n\r\n", "not HTTP/2", 0},
		{"silent", "", "did not report a leader within 2 s", follow.Timeout},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newClientRigAt(t, loadgen.Wiring{Slots: 1, Size: 64}, []netip.AddrPort{answer(t, c.answer)})
			r.Turn(1e8)
			r.Clock.Leap(c.leap)
			r.WantEvent("node 1", c.want)
		})
	}
	t.Run("other gRPC service", func(t *testing.T) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		srv := grpc.NewServer()
		go srv.Serve(l)
		t.Cleanup(srv.Stop)
		r := newClientRigAt(t, loadgen.Wiring{Slots: 1, Size: 64}, []netip.AddrPort{l.Addr().(*net.TCPAddr).AddrPort()})
		r.WantEvent("Unimplemented", "unknown service")
	})
}

// An answer nobody asked for ends the connection, not the process.
func TestClientBogusAnswers(t *testing.T) {
	for _, bogus := range []*gatewaypb.ProposeResponse{
		{Applied: []uint32{1}}, {Rejected: []uint32{0, 0}}, {Unknown: []uint32{1 << 31}}, {Applied: []uint32{4_000_000_000}},
	} {
		n := newGatewayDouble(t, 1)
		n.follow(1, 1)
		n.do(func(*gatewaypb.Proposal) verdict { return swallow })
		r := newClientRig(t, 2, 64, n)
		r.Ready()
		r.Try(0)
		r.Client.Flush()
		r.Until("arrived", func() bool { return len(n.received()) == 1 })
		n.mu.Lock()
		for s := range n.streams {
			s.send(bogus)
		}
		n.mu.Unlock()
		r.Idle()
		r.WantEvent("which is not outstanding")
		r.Ready()
		r.Close()
	}
}

// A server that does not read: Submit says "not now" before the buffers have
// grown beyond their bounds, the lane never blocks, and all ends well.
func TestClientBackPressure(t *testing.T) {
	for _, size := range []int{64, 5000, 300_000} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			n := newGatewayDouble(t, 1)
			n.follow(1, 1)
			stall := make(chan struct{})
			n.mu.Lock()
			n.stall, n.keep = stall, false
			n.mu.Unlock()
			r := newClientRig(t, 10_000, size, n)
			r.Ready()
			sent, refused := uint32(0), 0
			for refused < 100 && sent < 10_000 {
				if r.Try(sent) {
					sent++
				} else {
					refused++
					r.Client.Poll()
				}
				if sent%10 == 0 {
					r.Client.Flush()
				}
			}
			if refused == 0 {
				t.Fatal("10000 requests taken by a server that reads none")
			}
			if r.InFlight != int(sent) {
				t.Fatal("some were answered")
			}
			close(stall)
			more := min(1000, 3_000_000/size)
			r.Until("the rest", func() bool {
				for more > 0 && sent < 10_000 && r.Try(sent) {
					sent++
					more--
				}
				return (more == 0 || sent == 10_000) && r.InFlight == 0
			})
			r.WantEnds(int(sent), 0, 0)
		})
	}
}

// Whatever the nodes do to it, each id ends exactly once (clientRig checks),
// and no command is applied that was told to be Failed.
func TestClientAnyOrder(t *testing.T) {
	for seed := range uint64(5) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			nodes := cluster(t, 1)
			var mu sync.Mutex
			applied := map[uint64]bool{} // by any node
			for _, n := range nodes {
				rng := rand.New(rand.NewPCG(seed, uint64(n.node)))
				n.do(func(p *gatewaypb.Proposal) verdict {
					mu.Lock()
					defer mu.Unlock()
					seq := binary.LittleEndian.Uint64(p.Command[8:])
					if applied[seq] {
						t.Errorf("node %d got request %d after it had been applied", n.node, seq)
					}
					switch v := rng.IntN(100); {
					case v < 80:
						applied[seq] = true
						return apply
					case v < 90:
						return reject
					case v < 99:
						return lose
					}
					return swallow
				})
			}
			const slots = 64
			r := newClientRig(t, slots, 64, nodes...)
			r.OnEnd = func(op loadgen.Operation, outcome loadgen.Outcome) {
				mu.Lock()
				defer mu.Unlock()
				switch seq := op.Number; {
				case outcome == loadgen.OK && !applied[seq]:
					t.Errorf("request %d is OK and was not applied", seq)
				case outcome == loadgen.Failed && applied[seq]:
					t.Errorf("request %d is Failed and was applied", seq)
				}
			}
			rng := rand.New(rand.NewPCG(seed, 99))
			stop := make(chan struct{})
			var wg sync.WaitGroup
			chaos := rand.New(rand.NewPCG(seed, 100))
			wg.Go(func() {
				for term := uint64(2); ; term++ {
					select {
					case <-stop:
						return
					case <-time.After(time.Duration(chaos.IntN(3000)) * time.Microsecond):
					}
					n := nodes[chaos.IntN(3)]
					switch chaos.IntN(6) {
					case 0:
						n.lis.cut()
					case 1:
						n.stop()
						n.start()
					default:
						leader := uint32(1 + chaos.IntN(3))
						for _, n := range nodes {
							if chaos.IntN(5) > 0 {
								n.follow(leader, term)
							}
						}
					}
				}
			})
			submitted := 0
			for deadline := time.Now().Add(700 * time.Millisecond); time.Now().Before(deadline); {
				for range rng.IntN(20) {
					id := rng.Uint32N(slots)
					if r.Try(id) {
						submitted++
					}
				}
				if rng.IntN(3) > 0 {
					r.Client.Flush()
				}
				if rng.IntN(10) == 0 {
					r.Clock.Leap(rng.Int64N(follow.Grace))
				}
				r.Turn(rng.Int64N(2) * rng.Int64N(100_000))
			}
			close(stop)
			wg.Wait()
			r.Close()
			if sum := r.Ends[0] + r.Ends[1] + r.Ends[2]; sum != submitted {
				t.Errorf("%d submitted, %d ended", submitted, sum)
			}
			if r.Ends[loadgen.OK] == 0 {
				t.Error("none ended well: nothing was tested")
			}
			t.Logf("%d submitted, ends %v, %d retries", submitted, r.Ends, r.Client.Retries())
		})
	}
}

func TestSystem(t *testing.T) {
	// One port on three addresses, as on a host that runs the cluster.
	var nodes []*gatewayDouble
	hosts := []string{"127.0.0.11", "127.0.0.12", "127.0.0.13"}
	ports, err := fleet.FreePorts(1, hosts...)
	if err != nil {
		t.Fatal(err)
	}
	port := ports[0]
	for i, h := range hosts {
		n := &gatewayDouble{tb: t, node: uint32(i + 1), leadership: &gatewaypb.Leadership{Self: uint32(i + 1), Leader: 2, Term: 4},
			script: func(*gatewaypb.Proposal) verdict { return apply }, streams: map[*doubleStream]bool{},
			addr: netip.AddrPortFrom(netip.MustParseAddr(h), uint16(port))}
		n.start()
		t.Cleanup(n.stop)
		nodes = append(nodes, n)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	p := Product("scripted", 1)
	f := flag.NewFlagSet("", flag.ContinueOnError)
	p.Flags(f)
	if err := f.Parse([]string{"-port", fmt.Sprint(port)}); err != nil {
		t.Fatal(err)
	}
	sys, err := p.Open(ctx, hosts)
	if err != nil {
		t.Fatal(err)
	}
	defer sys.Close()

	for i, n := range sys.Status(ctx) {
		want := loadgen.NodeStatus{Node: i + 1, Addr: fmt.Sprintf("%s:%d", hosts[i], port), Leads: i == 1, Leader: 2, Term: 4,
			Applied: 10, Count: 7, Digest: "d", Version: "scripted v1", Log: "in memory",
			Settings: map[string]string{"batch": "32"}, Build: map[string]string{"program": "5a1e"}}
		if !reflect.DeepEqual(n, want) {
			t.Errorf("got  %+v\nwant %+v", n, want)
		}
	}
	if err := sys.TransferLeader(ctx, 2); err != nil {
		t.Error(err)
	}
	if err := sys.TransferLeader(ctx, 3); err != nil {
		t.Error(err)
	}
	if !slices.Equal(nodes[1].transfers, []uint32{3}) {
		t.Errorf("node 2 was asked to transfer to %v", nodes[1].transfers)
	}
	if err := sys.TransferLeader(ctx, 4); err == nil || !strings.Contains(err.Error(), "nodes 1 to 3") {
		t.Errorf("%v", err)
	}

	ended := 0
	clock := clienttest.NewClock()
	c, err := sys.Dial(loadgen.Wiring{Slots: 1, Size: 64, Clock: clock, Complete: func(uint32, loadgen.Completion) { ended++ }, Event: func(record.Event) {}})
	if err != nil {
		t.Fatal(err)
	}
	for !c.Ready() && ctx.Err() == nil {
		c.Wait(clock.Now() + 1e6)
	}
	c.Submit(0, loadgen.Operation{})
	c.Flush()
	for ended == 0 && ctx.Err() == nil {
		c.Wait(clock.Now() + 1e6)
	}
	c.Close()
	if ended != 1 {
		t.Error("the request did not end")
	}

	// Nodes that are down, or cannot, have their own entries.
	nodes[0].stop()
	nodes[1].mu.Lock()
	nodes[1].statusErr = status.Error(codes.Unimplemented, "no status here")
	nodes[1].mu.Unlock()
	st := sys.Status(ctx)
	if st[0].Err == nil || !strings.Contains(st[0].Err.Error(), "node 1 at 127.0.0.11") || st[0].Node != 1 {
		t.Errorf("%+v", st[0])
	}
	if !errors.Is(st[1].Err, errors.ErrUnsupported) {
		t.Errorf("%v", st[1].Err)
	}
	if st[2].Err != nil {
		t.Errorf("%v", st[2].Err)
	}
	if err := sys.TransferLeader(ctx, 3); err == nil || !strings.Contains(err.Error(), "no leader") {
		t.Errorf("%v", err)
	}
}

// What does not fit into the leader's memory is refused before anything is sent.
func TestProductKnowsWhatFits(t *testing.T) {
	const want = "THREADS=200: the leader accepts 128 MiB of outstanding requests, which is 128 of 1048576 bytes (THREADS=128)"
	check := Product("any", 1).Check
	if err := check(loadgen.Config{Threads: 200, Size: 1 << 20}); err == nil || err.Error() != want {
		t.Errorf("%v, want %s", err, want)
	}
	for _, c := range []loadgen.Config{{Threads: 128, Size: 1 << 20}, {Threads: 200, Size: 64}, {Mode: loadgen.Open, Threads: 200, Size: 1 << 20}} {
		if err := check(c); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
