package etcdraft

import (
	"context"
	"encoding/binary"
	"errors"

	"go.etcd.io/raft/v3"

	"raftrig/loadgen"
)

// reading is a read that the library has been asked to confirm.
type reading struct {
	term  uint64
	index uint64 // what has to be applied first, when it is known
	ended chan<- error
}

// Reads implements gateway.Reader.
func (n *node) Reads() []loadgen.Consistency { return []loadgen.Consistency{n.level(), loadgen.Local} }

// level is the one level that the library confirms.
func (n *node) level() loadgen.Consistency {
	if n.lease {
		return loadgen.Lease
	}
	return loadgen.Linearizable
}

// Confirm implements gateway.Replica. The library has one level, by a setting of the
// node.
func (n *node) Confirm(ctx context.Context, level loadgen.Consistency) error {
	if level != n.level() {
		return errors.ErrUnsupported
	}
	ended := make(chan error, 1)
	if !n.in.call(func() error { n.readIndex(ended); return nil }) {
		return errStopped
	}
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-n.stopped:
		return errStopped
	}
}

// readIndex asks the library, which may never answer.
func (n *node) readIndex(ended chan<- error) {
	st := n.raft.BasicStatus()
	if st.RaftState != raft.StateLeader {
		ended <- errSteppedDown
		return
	}
	n.lastRead++ // no two are alike, or an answer to one might be taken for the other's
	n.reading[n.lastRead] = &reading{term: st.GetTerm(), ended: ended}
	n.raft.ReadIndex(binary.LittleEndian.AppendUint64(nil, n.lastRead))
}

// endReads ends the reads whose index has been applied; all, when this node has
// stepped down, for the library may answer in another term.
func (n *node) endReads(states []raft.ReadState) {
	for _, s := range states {
		if r := n.reading[binary.LittleEndian.Uint64(s.RequestCtx)]; r != nil {
			r.index = s.Index
		}
	}
	v := n.view.Load()
	for id, r := range n.reading {
		switch {
		case !v.leads || v.Term != r.term:
			r.ended <- errSteppedDown
		case r.index == 0 || r.index > n.applied:
			continue
		default:
			r.ended <- nil
		}
		delete(n.reading, id)
	}
}
