package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/nodegrpc"
)

// transport is all that differs between the clients of the two front ends.
type transport struct {
	dial func(loadgen.Wiring, *remote) (loadgen.Client, error)
	// connect opens a connection to a node for the calls that use makes.
	connect func(ctx context.Context, addr netip.AddrPort, use func(caller) error) error
}

// caller makes one call.
type caller func(kind frame.Kind, request, response proto.Message) error

// system is a cluster behind the gRPC front end.
func system(addrs []netip.AddrPort) *remote {
	return &remote{addrs: addrs, transport: transport{dialGRPC, connectGRPC}}
}

// commonSystem is a cluster behind the common front end.
func commonSystem(addrs []netip.AddrPort) *remote {
	return &remote{addrs: addrs, transport: transport{dialFrames, connectFrames}}
}

func dialGRPC(w loadgen.Wiring, c *remote) (loadgen.Client, error) {
	p := newProtocol(w)
	return follow.Dial(w, c.addrs, p, follow.Options{Request: p.most, FollowerReads: true})
}

var grpcMethods = map[frame.Kind]string{
	frame.Status:         gatewaypb.Gateway_Status_FullMethodName,
	frame.TransferLeader: gatewaypb.Gateway_TransferLeader_FullMethodName,
	frame.Campaign:       gatewaypb.Gateway_Campaign_FullMethodName,
	frame.Values:         gatewaypb.Gateway_Values_FullMethodName,
	frame.Writes:         gatewaypb.Gateway_Writes_FullMethodName,
	frame.ChangeMembers:  gatewaypb.Members_ChangeMembers_FullMethodName,
}

func connectGRPC(ctx context.Context, addr netip.AddrPort, use func(caller) error) error {
	return nodegrpc.Call(ctx, addr, nil, func(conn *grpc.ClientConn) error {
		return use(func(kind frame.Kind, request, response proto.Message) error {
			return conn.Invoke(ctx, grpcMethods[kind], request, response, grpc.MaxCallRecvMsgSize((valuesAtOnce+1)*kv.MaxCommand))
		})
	})
}

func connectFrames(ctx context.Context, addr netip.AddrPort, use func(caller) error) error {
	conn, err := frame.Dial(ctx, addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err = use(conn.Call); errors.Is(err, frame.ErrClosed) {
		return fmt.Errorf("%w: check that it runs with FRONTEND=common", err)
	}
	return err
}
