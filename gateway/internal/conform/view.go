package conform

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	pb "raftrig/gateway/gatewaypb"
)

// view selects one of several Raft groups, so that a rule can test it like a cluster with only that
// group. The zero value is for a cluster with one.
type view struct{ group, groups int }

func lastGroup(r *pb.StatusResponse) view { return view{max(0, len(r.Groups)-1), len(r.Groups)} }

// of returns a status in which the group's fields have replaced those of the same names.
func (v view) of(r *pb.StatusResponse) (*pb.StatusResponse, error) {
	if len(r.Groups) != v.groups {
		return r, fmt.Errorf("node %d reports %d groups instead of %d", r.Node, len(r.Groups), v.groups)
	}
	if v.groups == 0 {
		return r, nil
	}
	r, g := proto.CloneOf(r), r.Groups[v.group]
	r.Leader, r.Term, r.Applied, r.Count, r.Digest = g.Leader, g.Term, g.Applied, g.Count, g.Digest
	return r, nil
}
