package etcdraft

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/loadgen"
)

// founders is the configuration before the first entry. Spares start from it too, because
// the log holds only the changes.
func founders(o serve.Options) *pb.ConfState {
	conf := &pb.ConfState{AutoLeave: new(false)}
	for _, id := range slices.Sorted(maps.Keys(o.Founders())) {
		conf.Voters = append(conf.Voters, uint64(id))
	}
	return conf
}

// Members implements gateway.Reconfigurable. A change counts once it is applied.
func (n *node) Members() gateway.Members { return *n.members.Load() }

// setConf records the configuration at the applied index.
func (n *node) setConf(conf *pb.ConfState) {
	n.conf = conf
	m := gateway.Members{Voters: numbers(conf.GetVoters()), Learners: numbers(conf.GetLearners())}
	if n.options.IsSpare() && !m.Has(n.options.ID) {
		m = gateway.Members{}
	}
	n.members.Store(&m)
}

func numbers(ids []uint64) (nodes []int) {
	for _, id := range ids {
		nodes = append(nodes, int(id))
	}
	slices.Sort(nodes)
	return nodes
}

// ChangeMembers implements gateway.Reconfigurable. The library silently drops a change
// while another one or a new leader's first entry is pending, so it is proposed again at
// each tick until it has been applied.
func (n *node) ChangeMembers(ctx context.Context, change loadgen.Change, node int) error {
	kind := map[loadgen.Change]pb.ConfChangeType{
		loadgen.Join: pb.ConfChangeAddLearnerNode, loadgen.Promote: pb.ConfChangeAddNode, loadgen.Remove: pb.ConfChangeRemoveNode,
	}[change]
	return n.Change(ctx, change, node, n.Members, func(ctx context.Context, _ bool) error {
		c := &changing{change: &pb.ConfChange{Type: kind.Enum(), NodeId: new(uint64(node))}, ended: make(chan error, 1)}
		if !n.call(func() error { n.changing = c; return nil }) {
			return errStopped
		}
		select {
		case err := <-c.ended:
			return err
		case <-n.stopped:
			return errStopped
		case <-ctx.Done():
			n.call(func() error { n.changing = nil; return nil })
			return context.Cause(ctx)
		}
	})
}

// changing is the membership change that a caller waits for.
type changing struct {
	change   *pb.ConfChange
	proposed time.Time
	ended    chan error
}

// advanceChange proposes the pending change, or ends it.
func (n *node) advanceChange() {
	c := n.changing
	switch {
	case c == nil:
		return
	case !alters(n.conf, c.change):
		c.ended <- nil
	case n.raft.BasicStatus().RaftState != raft.StateLeader:
		c.ended <- errSteppedDown
	default:
		if time.Since(c.proposed) >= n.heartbeat {
			c.proposed = time.Now()
			_ = n.raft.ProposeConfChange(c.change) // dropped during a leadership transfer
		}
		return
	}
	n.changing = nil
}

// alters reports whether conf does not reflect the change yet. Adding a voter as a
// learner changes nothing; the library would demote it.
func alters(conf *pb.ConfState, change *pb.ConfChange) bool {
	voter := slices.Contains(conf.GetVoters(), change.GetNodeId())
	member := voter || slices.Contains(conf.GetLearners(), change.GetNodeId())
	switch change.GetType() {
	case pb.ConfChangeAddLearnerNode:
		return !member
	case pb.ConfChangeAddNode:
		return !voter
	default:
		return member
	}
}

// decodeChange returns the change in an entry, or an error if no node would propose it.
func decodeChange(e *pb.Entry) (*pb.ConfChange, error) {
	change := new(pb.ConfChange)
	if err := proto.Unmarshal(e.GetData(), change); err != nil {
		return nil, fmt.Errorf("entry %d: malformed membership change: %w", e.GetIndex(), err)
	}
	kinds := []pb.ConfChangeType{pb.ConfChangeAddLearnerNode, pb.ConfChangeAddNode, pb.ConfChangeRemoveNode}
	if !slices.Contains(kinds, change.GetType()) || !validID(change.GetNodeId()) {
		return nil, fmt.Errorf("entry %d: membership change %v of node %d", e.GetIndex(), change.GetType(), change.GetNodeId())
	}
	return change, nil
}

func validID(id uint64) bool { return id > 0 && id < standIn }

// applyChange applies a committed membership change. All nodes skip the same ones: those
// that change nothing, and the removal of the last voter, on which the library panics.
func (n *node) applyChange(e *pb.Entry) error {
	change, err := decodeChange(e)
	if err != nil {
		return err
	}
	if n.disk != nil {
		if err := n.disk.setCommit(e.GetIndex()); err != nil {
			return err
		}
	}
	if alters(n.conf, change) && !slices.Equal(n.conf.GetVoters(), []uint64{change.GetNodeId()}) {
		n.setConf(n.raft.ApplyConfChange(change))
	}
	n.applied = e.GetIndex()
	return nil
}
