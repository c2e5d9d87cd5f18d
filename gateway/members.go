package gateway

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"raftrig/gateway/gatewaypb"
	"raftrig/loadgen"
)

// Members are the nodes of a configuration, in ascending order.
type Members struct{ Voters, Learners []int }

// Has reports whether node is a voter or a learner.
func (m Members) Has(node int) bool {
	return slices.Contains(m.Voters, node) || slices.Contains(m.Learners, node)
}

// Reconfigurable is a Replica whose members can change.
type Reconfigurable interface {
	// Members returns the node's newest configuration, which is empty on a spare that has
	// not joined.
	Members() Members
	// ChangeMembers returns when the change is committed. This node must be the leader.
	// Repeating a change succeeds.
	ChangeMembers(ctx context.Context, change loadgen.Change, node int) error
}

// SnapshotCounter is a Replica that counts the snapshots which it has received from a
// leader and installed. A snapshot that it loads from its own disk does not count.
type SnapshotCounter interface{ SnapshotsInstalled() uint64 }

// Reader is a Replica that reports the read levels which it supports, Local included.
type Reader interface{ Reads() []loadgen.Consistency }

// describe adds to a status what the node's optional interfaces report.
func (s *Server) describe(r *gatewaypb.StatusResponse) *gatewaypb.StatusResponse {
	if node, ok := s.node.(Reconfigurable); ok {
		members := node.Members()
		for _, id := range members.Voters {
			r.Voters = append(r.Voters, uint32(id))
		}
		for _, id := range members.Learners {
			r.Learners = append(r.Learners, uint32(id))
		}
	}
	for i := range s.groups {
		if node, ok := s.groups[i].Replica.(SnapshotCounter); ok {
			r.SnapshotsInstalled += node.SnapshotsInstalled()
		}
	}
	if node, ok := s.groups[0].Replica.(Reader); ok {
		for _, level := range node.Reads() {
			r.Reads = append(r.Reads, gatewaypb.Read(level+1))
		}
	}
	return r
}

// membersService is the gRPC service Members.
type membersService struct {
	gatewaypb.UnimplementedMembersServer
	server *Server
}

// ChangeMembers implements gatewaypb.MembersServer.
func (m membersService) ChangeMembers(ctx context.Context, req *gatewaypb.ChangeMembersRequest) (*gatewaypb.ChangeMembersResponse, error) {
	return m.server.ChangeMembers(ctx, req)
}

// ChangeMembers implements the rpc of that name. The error is a gRPC status, with the code
// Unimplemented if the library cannot change its members.
func (s *Server) ChangeMembers(ctx context.Context, req *gatewaypb.ChangeMembersRequest) (*gatewaypb.ChangeMembersResponse, error) {
	if req.Change < gatewaypb.Change_CHANGE_JOIN || req.Change > gatewaypb.Change_CHANGE_REMOVE {
		return nil, status.Errorf(codes.InvalidArgument, "membership change %d: expected join, promote or remove", req.Change)
	}
	verb := [...]string{"add", "promote", "remove"}[req.Change-gatewaypb.Change_CHANGE_JOIN]
	if req.Node == 0 || req.Node > 1<<16 {
		return nil, status.Errorf(codes.InvalidArgument, "%s node %d: nodes count from 1", verb, req.Node)
	}
	// A change that waits for a quorum must not delay the server's shutdown.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.serving, cancel)()
	err := errors.ErrUnsupported
	if node, ok := s.node.(Reconfigurable); ok {
		err = node.ChangeMembers(ctx, loadgen.Change(req.Change), int(req.Node))
	}
	if err != nil {
		return nil, status.Errorf(codeOf(err), "%s node %d: %v", verb, req.Node, err)
	}
	return &gatewaypb.ChangeMembersResponse{}, nil
}

// codeOf maps a Replica's error to a gRPC code.
func codeOf(err error) codes.Code {
	if errors.Is(err, errors.ErrUnsupported) {
		return codes.Unimplemented
	}
	if code := status.FromContextError(err).Code(); code != codes.Unknown {
		return code
	}
	return codes.FailedPrecondition
}
