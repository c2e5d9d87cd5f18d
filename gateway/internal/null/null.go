// Package null is the Go server with no Raft behind its front end: node 1 leads term 1
// and acknowledges at once. Several groups are led by the nodes in turn.
package null

import (
	"context"
	"errors"
	"flag"
	"sync"

	"raftrig/gateway"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
	"raftrig/loadgen"
)

// Program returns the server. With -apply, it also applies writes to the state machine.
func Program() serve.Program {
	var apply bool
	return serve.Program{
		Name: "null", Port: 8400, RaftPort: 8401, Library: "no library", MemoryLog: "none",
		Flags: func(fs *flag.FlagSet) { fs.BoolVar(&apply, "apply", false, "apply writes to the state machine") },
		Start: func(o serve.Options) (gateway.Replica, error) {
			if !apply {
				return New(nil), nil
			}
			return New(o.State), nil
		},
		StartGroups: func(_ serve.Options, groups []serve.Options) (all serve.Groups, _ error) {
			for _, o := range groups {
				if !apply {
					o.State = nil
				}
				all.Replicas = append(all.Replicas, &node{state: o.State, leader: o.Group%len(o.Peers) + 1})
			}
			return all, nil
		},
	}
}

// New returns a node that applies writes to state, unless that is nil.
func New(state kv.Machine) gateway.Replica { return &node{state: state, leader: 1} }

type node struct {
	leader int
	state  kv.Machine
	mu     sync.Mutex
	index  uint64
}

func (n *node) Propose(batch []gateway.Proposal, sink gateway.Sink) {
	for _, p := range batch {
		if n.state != nil {
			n.apply(p.Command)
		}
		sink.Done(p.ID, gateway.Applied, nil)
	}
}

func (n *node) apply(command []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.index++
	n.state.ApplyBatch([]uint64{n.index}, [][]byte{command})
}

func (*node) Confirm(_ context.Context, level loadgen.Consistency) error {
	if level != loadgen.Linearizable {
		return errors.ErrUnsupported
	}
	return nil
}

func (*node) Reads() []loadgen.Consistency {
	return []loadgen.Consistency{loadgen.Linearizable, loadgen.Local}
}

func (n *node) Leadership() gateway.Leadership          { return gateway.Leadership{Leader: n.leader, Term: 1} }
func (*node) LeadershipChanged() <-chan struct{}        { return nil }
func (*node) TransferLeader(context.Context, int) error { return errors.ErrUnsupported }
func (*node) Log() (snapshot, first uint64)             { return 0, 0 }
func (*node) Close() error                              { return nil }
