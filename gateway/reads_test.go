package gateway

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
)

func proposeStream(t *testing.T, f *serverFixture) grpc.BidiStreamingClient[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse] {
	t.Helper()
	stream, err := f.client.Propose(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if r, err := stream.Recv(); err != nil || r.Leadership == nil {
		t.Fatalf("first response %v: %v", r, err)
	}
	return stream
}

func readRequest(level gatewaypb.Read, keys ...uint64) *gatewaypb.ProposeRequest {
	r := &gatewaypb.ProposeRequest{}
	for i, key := range keys {
		r.Proposals = append(r.Proposals, &gatewaypb.Proposal{Id: uint32(i), Command: kv.Append(nil, key, nil), Read: level})
	}
	return r
}

// The reads of a message share a confirmation. Those that come later get their own without
// waiting for its end, and are not answered by it; all see what was applied until their end.
func TestReadConfirmationsOverlap(t *testing.T) {
	state := kv.New()
	state.Apply(1, kv.Append(nil, 7, []byte("old")))
	begun := make(chan chan error)
	node := &serverScript{leadership: Leadership{Leader: 1, Term: 1}, confirm: func(loadgen.Consistency) error {
		end := make(chan error)
		begun <- end
		return <-end
	}}
	f := newServerFixture(t, node, ServerOptions{Self: 1, State: state})
	a, b := proposeStream(t, f), proposeStream(t, f)
	send := func(s grpc.BidiStreamingClient[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse], n int) {
		if err := s.Send(readRequest(gatewaypb.Read_READ_LINEARIZABLE, slices.Repeat([]uint64{7}, n)...)); err != nil {
			t.Fatal(err)
		}
	}
	wait := func(n int) {
		r := &f.server.groups[0].reads[loadgen.Linearizable]
		for waiting := -1; waiting != n; time.Sleep(time.Millisecond) {
			r.mu.Lock()
			waiting = len(r.waiting)
			r.mu.Unlock()
		}
	}
	receive := func(s grpc.BidiStreamingClient[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse], n int, want string) {
		for got := 0; got < n; {
			r, err := s.Recv()
			if err != nil {
				t.Fatal(err)
			}
			got += len(r.Read)
			for _, v := range r.Values {
				if string(v) != want {
					t.Fatalf("read %q, want %q", v, want)
				}
			}
		}
	}
	send(a, 1)
	first := <-begun
	send(b, 50)
	second := <-begun
	first <- nil
	receive(a, 1, "old")
	state.Apply(2, kv.Append(nil, 7, []byte("new")))
	second <- nil
	receive(b, 50, "new")

	// At the bound, reads of all streams wait for an end, and share the next confirmation.
	var open []chan error
	for range maxConfirming {
		send(a, 1)
		open = append(open, <-begun)
	}
	send(a, 50)
	send(b, 30)
	wait(80)
	for _, end := range open {
		end <- nil
	}
	receive(a, maxConfirming, "new")
	state.Apply(3, kv.Append(nil, 7, []byte("newest")))
	<-begun <- nil
	receive(a, 50, "newest")
	receive(b, 30, "newest")
}

func TestReadsThatAreRefused(t *testing.T) {
	node := &serverScript{leadership: Leadership{Leader: 1, Term: 1}, confirm: func(loadgen.Consistency) error { return errors.ErrUnsupported }}
	f := newServerFixture(t, node, ServerOptions{Self: 1})
	s := proposeStream(t, f)
	odd := readRequest(9, 1)
	short := readRequest(gatewaypb.Read_READ_LOCAL, 1)
	short.Proposals[0].Command = []byte("no key")
	for _, r := range []*gatewaypb.ProposeRequest{odd, short, readRequest(gatewaypb.Read_READ_LEASE, 1)} {
		if err := s.Send(r); err != nil {
			t.Fatal(err)
		}
		if a, err := s.Recv(); err != nil || len(a.Rejected) != 1 || a.Reason == "" {
			t.Errorf("%v: %v, %v", r, a, err)
		}
	}
}

// Many large values come in messages that a client takes, and none is missing.
func TestReadsOfLargeValues(t *testing.T) {
	state := kv.New()
	keys := make([]uint64, 12)
	for i := range keys {
		keys[i] = uint64(i)
		state.Apply(uint64(i)+1, kv.Append(nil, keys[i], []byte(strings.Repeat("v", 1<<20-i))))
	}
	f := newServerFixture(t, &serverScript{leadership: Leadership{Leader: 1, Term: 1}}, ServerOptions{Self: 1, State: state})
	s := proposeStream(t, f)
	if err := s.Send(readRequest(gatewaypb.Read_READ_LOCAL, append(keys, 99)...)); err != nil {
		t.Fatal(err)
	}
	for got := 0; got < len(keys)+1; {
		r, err := s.Recv()
		if err != nil {
			t.Fatal(err)
		}
		for i, id := range r.Read {
			got++
			if want := 1<<20 - int(id); id < 12 && len(r.Values[i]) != want || id == 12 && len(r.Values[i]) != 0 {
				t.Errorf("key %d: %d bytes", id, len(r.Values[i]))
			}
		}
	}
}
