package gateway

import (
	"context"
	"net"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
)

// serveCalls answers calls in order until the connection ends. first has been read from
// it. The connection is read during a call, which is cancelled if the client goes away.
func (s *Server) serveCalls(c net.Conn, first []byte) {
	ctx, cancel := context.WithCancel(s.open)
	answered := make(chan struct{})
	close(answered)
	defer func() { cancel(); <-answered }()
	var frames frame.Splitter
	buf := make([]byte, 4<<10)
	for in := first; ; {
		kind, msg, ok, err := frames.Next(&in)
		if err != nil {
			return
		}
		if !ok {
			n, err := c.Read(buf)
			if err != nil {
				return
			}
			in = buf[:n]
			continue
		}
		call := s.parseCall(kind, msg)
		if call == nil {
			return
		}
		<-answered
		done := make(chan struct{})
		answered = done
		go func() {
			defer close(done)
			response, err := call(ctx)
			if _, err := c.Write(encodeAnswer(kind, response, err)); err != nil {
				c.Close()
			}
		}()
	}
}

// boundCall is a call with its request.
type boundCall func(context.Context) (proto.Message, error)

// parseCall returns nil for a malformed frame.
func (s *Server) parseCall(kind frame.Kind, msg []byte) boundCall {
	switch kind {
	case frame.Propose:
		return nil
	case frame.Status:
		return bind(msg, new(gatewaypb.StatusRequest), s.Status)
	case frame.TransferLeader:
		return bind(msg, new(gatewaypb.TransferLeaderRequest), s.TransferLeader)
	case frame.Values:
		return bind(msg, new(gatewaypb.ValuesRequest), s.someValues)
	case frame.Writes:
		return bind(msg, new(gatewaypb.WritesRequest), s.Writes)
	case frame.ChangeMembers:
		return bind(msg, new(gatewaypb.ChangeMembersRequest), s.ChangeMembers)
	case frame.Campaign:
		return bind(msg, new(gatewaypb.CampaignRequest), s.Campaign)
	}
	return func(context.Context) (proto.Message, error) {
		return nil, status.Errorf(codes.Unimplemented, "unknown frame kind %d", kind)
	}
}

func bind[Request, Response proto.Message](msg []byte, request Request, method func(context.Context, Request) (Response, error)) boundCall {
	if proto.Unmarshal(msg, request) != nil {
		return nil
	}
	return func(ctx context.Context) (proto.Message, error) { return method(ctx, request) }
}

func encodeAnswer(kind frame.Kind, response proto.Message, err error) []byte {
	var b []byte
	if err == nil {
		b, err = frame.Append(nil, kind, response)
	}
	if err != nil {
		s := status.Convert(err)
		b, _ = frame.Append(nil, frame.Error, &gatewaypb.Error{Message: strings.ToValidUTF8(s.Message(), ""), Unsupported: s.Code() == codes.Unimplemented})
	}
	return b
}

// maxValues bounds the keys that one response answers.
const maxValues = 1 << 14

// someValues is Values for as many of the keys as fit into a frame.
func (s *Server) someValues(ctx context.Context, req *gatewaypb.ValuesRequest) (*gatewaypb.ValuesResponse, error) {
	r, err := s.Values(ctx, &gatewaypb.ValuesRequest{Keys: req.Keys[:min(len(req.Keys), maxValues)]})
	const overhead = 16 // bounds a field's tag and length, and the field applied
	size := overhead
	for i, v := range r.GetValues() {
		if size += overhead + len(v); size > frame.MaxMessage {
			r.Values = r.Values[:i]
			break
		}
	}
	return r, err
}
