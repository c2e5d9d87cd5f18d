package etcdraft

import (
	"context"
	"encoding/binary"
	"errors"

	"go.etcd.io/raft/v3"

	"raftrig/loadgen"
)

// readNumberBytes is the size of the context by which the library knows a read.
const readNumberBytes = 8

var errNoLeader = errors.New("no leader is known, or it has changed")

// reading is a read that the library has been asked to confirm.
type reading struct {
	term, leader uint64
	index        uint64 // what has to be applied first, when it is known
	ended        chan<- error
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
// node. A follower asks the leader for the read index.
func (n *node) Confirm(ctx context.Context, level loadgen.Consistency) error {
	if level != n.level() {
		return errors.ErrUnsupported
	}
	ended := make(chan error, 1)
	var number uint64 // the loop's
	if !n.call(func() error { n.readIndex(ended); number = n.lastRead; return nil }) {
		return errStopped
	}
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		n.call(func() error { delete(n.reading, number); return nil })
		return ctx.Err()
	case <-n.stopped:
		return errStopped
	}
}

// readIndex asks the library, which may never answer.
func (n *node) readIndex(ended chan<- error) {
	st := n.raft.BasicStatus()
	n.lastRead++ // no two are alike, or an answer to one might be taken for the other's
	if st.Lead == raft.None {
		ended <- errNoLeader
		return
	}
	n.reading[n.lastRead] = &reading{term: st.GetTerm(), leader: st.Lead, ended: ended}
	n.raft.ReadIndex(binary.LittleEndian.AppendUint64(nil, n.lastRead))
}

// endReads ends the reads whose index has been applied; all, when the leader has
// changed, because the library then drops them.
func (n *node) endReads(states []raft.ReadState) {
	if len(n.reading) == 0 {
		return
	}
	for _, s := range states {
		if r := n.reading[binary.LittleEndian.Uint64(s.RequestCtx)]; r != nil {
			r.index = s.Index
		}
	}
	st := n.raft.BasicStatus()
	for id, r := range n.reading {
		switch {
		case st.Lead != r.leader || st.GetTerm() != r.term:
			r.ended <- errNoLeader
		case r.index == 0 || r.index > n.applied || !n.appliedEntryOf(r.term):
			continue
		default:
			r.ended <- nil
		}
		delete(n.reading, id)
	}
}

// appliedEntryOf reports whether an entry of term has been applied, and with it every write that
// an earlier leader acknowledged. The library omits this check if there is only one voter, whose
// commit index may have fallen back in a restart.
func (n *node) appliedEntryOf(term uint64) bool {
	applied, err := n.storage.Term(n.applied)
	return err == nil && applied >= term
}
