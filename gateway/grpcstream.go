package gateway

import (
	"io"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"raftrig/gateway/gatewaypb"
)

var errStopping = status.Error(codes.Unavailable, "node is stopping")

// grpcStream carries a stream over gRPC.
type grpcStream struct {
	*stream
	rpc      grpc.BidiStreamingServer[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse]
	woken    chan struct{}
	received atomic.Pointer[error] // why nothing more will be; io.EOF when the client has finished
}

// Propose serves one stream. The handler's goroutine sends; a second one
// receives and hands batches to the node.
func (s *Server) Propose(rpc grpc.BidiStreamingServer[gatewaypb.ProposeRequest, gatewaypb.ProposeResponse]) error {
	st := &grpcStream{rpc: rpc, woken: make(chan struct{}, 1)}
	addr := ""
	if p, ok := peer.FromContext(rpc.Context()); ok {
		addr = p.Addr.String()
	}
	st.stream = s.newStream(addr, func() { Notify(st.woken) })
	st.begin()
	// Leaving the handler ends the receiver: it makes RecvMsg return, and wakes it
	// where it waits for room.
	defer st.end()
	s.running.Go(func() {
		err := st.receive()
		st.received.Store(&err)
		st.wake()
	})
	return st.send()
}

// receive reads messages until the stream ends, and hands their proposals to the
// node.
func (st *grpcStream) receive() error {
	in := request{maxProposals: st.server.opts.MaxOutstanding}
	for {
		if err := st.rpc.RecvMsg(&in); err != nil {
			return err
		}
		if len(in.proposals) == 0 {
			continue
		}
		if !st.reserve(&in, true) {
			return errStopping
		}
		st.submit(&in)
	}
}

// send sends what has gathered until the stream ends.
func (st *grpcStream) send() error {
	out := newOutbox()
	for {
		// Both are read before take, so that no proposal can follow a count of zero.
		var end error
		if received := st.received.Load(); received != nil {
			end = *received
		}
		stopping := st.server.serving.Err() != nil
		if outstanding := st.take(&out); outstanding > 0 && end == io.EOF {
			end = nil
		} else if outstanding == 0 && end == nil && stopping {
			end = errStopping
		}
		if st.finish(&out, st.server.leadership()) {
			if out.Leadership != nil {
				st.server.announce(out.told)
			}
			for last := false; !last; {
				var m *gatewaypb.ProposeResponse
				m, last = out.part()
				if err := st.rpc.Send(m); err != nil {
					return err
				}
			}
			st.sent(&out)
			continue
		}
		if end == io.EOF {
			return nil
		} else if end != nil {
			return end
		}
		select {
		case <-st.woken:
		case <-st.rpc.Context().Done():
			return status.FromContextError(st.rpc.Context().Err()).Err()
		}
	}
}
