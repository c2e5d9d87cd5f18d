package gateway

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
)

// overFrames reports whether a test's fixture serves the common front end.
func overFrames(t *testing.T) bool { return strings.HasPrefix(t.Name(), "TestCommon") }

// frameClient lets the tests of the gRPC server speak frames.
type frameClient struct {
	gatewaypb.GatewayClient
	addr netip.AddrPort
}

type frameClientStream struct {
	grpc.ClientStream
	conn *frame.Conn
}

func (c frameClient) Propose(ctx context.Context, _ ...grpc.CallOption) (serverStream, error) {
	conn, err := frame.Dial(ctx, c.addr)
	if err != nil {
		return nil, err
	}
	s := frameClientStream{conn: conn}
	return s, s.Send(&gatewaypb.ProposeRequest{})
}

func (c frameClient) Status(ctx context.Context, req *gatewaypb.StatusRequest, _ ...grpc.CallOption) (*gatewaypb.StatusResponse, error) {
	r := new(gatewaypb.StatusResponse)
	return r, commonSystem(nil).call(ctx, c.addr, frame.Status, req, r)
}

func (s frameClientStream) Send(r *gatewaypb.ProposeRequest) error {
	return s.conn.Send(frame.Propose, r)
}

func (s frameClientStream) Recv() (*gatewaypb.ProposeResponse, error) {
	r := new(gatewaypb.ProposeResponse)
	return r, s.conn.Receive(frame.Propose, r)
}

func TestCommonServer(t *testing.T) {
	for name, test := range map[string]func(*testing.T){
		"Leadership":   TestServerTellsLeadershipFirstAndPushesChanges,
		"Rejections":   TestServerTellsTheLeadershipWithRejections,
		"BytesOfAll":   TestServerBoundsTheBytesOfAllStreams,
		"StreamGone":   TestServerDropsEndsOfAStreamThatIsGone,
		"StopInTime":   TestServerStopSendsEndsThatComeInTime,
		"StopIdle":     TestServerStopEndsIdleStreams,
		"StopAtLimit":  TestServerStopGivesUpAtItsLimit,
		"Status":       TestServerStatus,
		"Signals":      TestSignalsDuringASlowApply,
		"SharedReads":  TestReadConfirmationsOverlap,
		"RefusedReads": TestReadsThatAreRefused,
		"LargeReads":   TestReadsOfLargeValues,
	} {
		t.Run(name, test)
	}
}

// A client that reads nothing fills the socket and then loses its room. It delays nobody
// else, and later receives every answer in order.
func TestCommonClientThatDoesNotRead(t *testing.T) {
	const bound, messages = 4, 100
	state, value := kv.New(), bytes.Repeat([]byte{7}, 300<<10)
	state.Apply(1, kv.Append(nil, 1, value))
	f := newServerFixture(t, &serverScript{propose: serverEndAll(Applied, nil)}, ServerOptions{State: state, MaxOutstanding: bound})
	slow := proposeStream(t, f)
	for i := range uint32(messages) {
		request := readRequest(gatewaypb.Read_READ_LOCAL, 1, 1)
		request.Proposals[0].Id, request.Proposals[1].Id = 2*i, 2*i+1
		serverSendAll(t, slow, request)
	}
	other := proposeStream(t, f)
	for range 50 {
		serverSendAll(t, other, serverRequest(0, 1))
		serverRecv(t, other)
		f.server.mu.Lock()
		for st := range f.server.streams {
			st.mu.Lock()
			if st.outstanding > bound {
				t.Errorf("%d outstanding", st.outstanding)
			}
			st.mu.Unlock()
		}
		f.server.mu.Unlock()
	}
	for next := uint32(0); next < 2*messages; {
		r := serverRecv(t, slow)
		for i, id := range r.Read {
			if id != next || !bytes.Equal(r.Values[i], value) {
				t.Fatalf("read %d of %d bytes instead of read %d", id, len(r.Values[i]), next)
			}
			next++
		}
	}
}

// Reading pauses and resumes thousands of times without losing a wakeup or the order.
func TestCommonBackPressureKeepsOrder(t *testing.T) {
	const messages = 5000
	var order []uint32
	node := &serverScript{propose: func(batch []Proposal, sink Sink) {
		order = append(order, batch[0].ID)
		go sink.Done(batch[0].ID, Applied, nil)
	}}
	f := newServerFixture(t, node, ServerOptions{MaxOutstanding: 2, LeadershipPoll: time.Hour})
	stream := f.open(t)
	go func() {
		for i := range uint32(messages) {
			stream.Send(serverRequest(i, 1))
		}
	}()
	for answered := 0; answered < messages; {
		answered += len(serverRecv(t, stream).Applied)
	}
	f.server.Stop(t.Context())
	if len(order) != messages || !slices.IsSorted(order) {
		t.Errorf("%d proposals, in order: %v", len(order), slices.IsSorted(order))
	}
}

// While the library's queue is full, answers, leadership changes and calls still get through.
func TestCommonWhileProposeBlocks(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	node := &serverScript{changed: make(chan struct{}, 1), propose: func(batch []Proposal, sink Sink) {
		sink.Done(batch[0].ID, Applied, nil)
		<-release
	}}
	f := newServerFixture(t, node, ServerOptions{Self: 1})
	stream := proposeStream(t, f)
	serverSendAll(t, stream, serverRequest(0, 1))
	serverRecv(t, stream)
	node.lead(2, 3)
	serverWantLeadership(t, serverRecv(t, stream), 2, 3, 1)
	serverWantLeadership(t, serverRecv(t, f.open(t)), 2, 3, 1)
	if _, err := f.client.Status(t.Context(), &gatewaypb.StatusRequest{}); err != nil {
		t.Error(err)
	}
}

func TestCommonBoundsConnections(t *testing.T) {
	node := newServerHolder()
	f := newServerFixture(t, node, ServerOptions{MaxConns: 2})
	waiting := proposeStream(t, f)
	serverSendAll(t, waiting, serverRequest(10, 1))
	<-node.taken
	idle := proposeStream(t, f)
	for range 5 {
		next := proposeStream(t, f)
		if _, err := idle.Recv(); err != frame.ErrClosed {
			t.Fatalf("the idle connection has not made room: %v", err)
		}
		idle = next
	}
	node.release(1)
	if r := serverRecv(t, waiting); len(r.Applied) != 1 {
		t.Errorf("the waiting connection got %v", r)
	}
}

// The server notices a close that arrives together with the last frame.
func TestCommonClosesAfterTheClient(t *testing.T) {
	f := newServerFixture(t, &serverScript{propose: func([]Proposal, Sink) {}}, ServerOptions{})
	for range 50 {
		stream := proposeStream(t, f)
		serverSendAll(t, stream, serverRequest(0, 1))
		stream.(frameClientStream).conn.Close()
	}
	f.waitForStreams(t, 0)
}

func TestCommonCancelsTheCallOfAClientThatIsGone(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancelled := make(chan struct{})
	f := newServerFixture(t, &serverScript{transfer: func(ctx context.Context, _ int) error {
		cancel()
		<-ctx.Done()
		close(cancelled)
		return ctx.Err()
	}}, ServerOptions{})
	err := commonSystem(nil).call(ctx, netip.MustParseAddrPort(f.addr), frame.TransferLeader, &gatewaypb.TransferLeaderRequest{To: 2}, new(gatewaypb.TransferLeaderResponse))
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	<-cancelled
}

// No part of the largest response exceeds a frame, and the parts add up to it.
func TestResponseParts(t *testing.T) {
	out := newOutbox()
	for id := range uint32(1 << 17) {
		out.Timed = append(out.Timed, &gatewaypb.Timed{Id: id, Queue: 1 << 60, Disk: 1 << 60, Followers: 1 << 60, Apply: 1 << 60})
	}
	out.Applied, out.Read, out.Values = []uint32{1}, []uint32{2, 3, 4}, slices.Repeat([][]byte{make([]byte, 1<<20)}, 3)
	all := new(gatewaypb.ProposeResponse)
	for last := false; !last; {
		var m *gatewaypb.ProposeResponse
		if m, last = out.part(); proto.Size(m) > frame.MaxMessage {
			t.Fatalf("a part of %d bytes", proto.Size(m))
		}
		proto.Merge(all, m)
	}
	if !proto.Equal(all, out.ProposeResponse) {
		t.Error("the parts differ from the response")
	}
}

// FuzzCommonInput feeds bytes to both kinds of connection. The server must not panic,
// and answers exactly the proposals that the generated decoder finds.
func FuzzCommonInput(f *testing.F) {
	good, _ := frame.Append(nil, frame.Propose, serverRequest(7, 3))
	reads, _ := frame.Append(good, frame.Propose, readRequest(gatewaypb.Read_READ_LOCAL, 1, 2))
	values, _ := frame.Append(nil, frame.Values, &gatewaypb.ValuesRequest{Keys: []uint64{1, 2}})
	for _, seed := range [][]byte{good, reads, reads[:len(reads)-1], values, append(values, good...), {6, 0, 0, 0, 2, 8, 9}} {
		f.Add(seed)
	}
	node := &serverScript{
		propose:  serverEndAll(Applied, nil),
		transfer: func(context.Context, int) error { return nil },
		confirm:  func(loadgen.Consistency) error { return nil },
	}
	s := NewServer(node, ServerOptions{State: kv.New(), Check: kv.Check})
	f.Cleanup(func() { s.Stop(context.Background()) })
	f.Fuzz(func(t *testing.T, data []byte) {
		var frames frame.Splitter
		want, proposing := 0, true
		for in := data; len(in) > 0; {
			kind, msg, ok, _ := frames.Next(&in)
			if !ok {
				break
			}
			var request gatewaypb.ProposeRequest
			if proposing = proposing && kind == frame.Propose && proto.Unmarshal(msg, &request) == nil; proposing {
				want += len(request.Proposals)
			}
			if call := s.parseCall(kind, msg); call != nil {
				response, err := call(t.Context())
				if _, _, err := frame.Header(encodeAnswer(kind, response, err)); err != nil {
					t.Fatal(err)
				}
			}
		}
		woken := make(chan struct{}, 1)
		c := &frameConn{stream: s.newStream("", func() { Notify(woken) })}
		c.receive(data, &request{maxProposals: 1 << 17}, true)
		out := newOutbox()
		for got := 0; got != want; {
			<-woken
			c.take(&out)
			if got += endsIn(out.ProposeResponse); got > want {
				t.Fatalf("%x: %d answers to %d proposals", data, got, want)
			}
			c.sent(&out)
		}
		if c.outstanding != 0 || s.bytes.Load() != 0 {
			t.Fatalf("%x: %d proposals and %d bytes remain", data, c.outstanding, s.bytes.Load())
		}
	})
}

// The server stops while its writer is in the middle of a batch. A connection later in that
// batch is still scheduled, so the wakeup of the stop does not schedule it again.
func TestCommonStopDuringABatch(t *testing.T) {
	f := newServerFixture(t, &serverScript{}, ServerOptions{LeadershipPoll: time.Hour})
	for range 3 {
		serverRecv(t, f.open(t))
	}
	streams := func() []*stream {
		f.server.mu.Lock()
		defer f.server.mu.Unlock()
		return slices.Collect(maps.Keys(f.server.streams))
	}
	// The writer blocks at a locked stream. A pause that is too short cannot fail the test.
	pause := func() { time.Sleep(20 * time.Millisecond) }
	pause()
	all := streams()
	all[0].mu.Lock()
	all[0].wake()
	pause()
	all[1].mu.Lock()
	all[1].wake()
	all[2].wake()
	all[0].mu.Unlock()
	pause()
	f.server.stop()
	for _, st := range all {
		st.wake()
	}
	all[1].mu.Unlock()
	for began := time.Now(); len(streams()) > 0; pause() {
		if time.Since(began) > serverPatience {
			t.Fatal("a stream did not end")
		}
	}
}
