package etcdraft

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
)

const (
	// maxUnwrittenBytes bounds the writes that wait for the disk; at the bound the loop waits
	// too. Each write and entry counts writeOverhead beside its data.
	maxUnwrittenBytes = 64 << 20
	writeOverhead     = 128
	// stalledTicks is how long a write may take before the loop waits for it. A leader whose
	// disk hangs would otherwise keep sending heartbeats, and never apply anything.
	stalledTicks = 2
)

// write is what the library wants stored, and the messages that must wait for that.
type write struct {
	hard      term // zero if term and vote are unchanged
	entries   []*pb.Entry
	responses []*pb.Message
}

// add appends a later write, whose entries replace those of the same and higher indexes.
func (w *write) add(next write) {
	w.hard = cmp.Or(next.hard, w.hard)
	if len(w.entries) > 0 && len(next.entries) > 0 {
		first := w.entries[0].GetIndex()
		w.entries = w.entries[:max(next.entries[0].GetIndex(), first)-first]
	}
	w.entries = append(w.entries, next.entries...)
	w.responses = append(w.responses, next.responses...)
}

// empty reports whether there is nothing to store.
func (w *write) empty() bool { return w.hard == (term{}) && len(w.entries) == 0 }

// size is what the write counts towards maxUnwrittenBytes.
func (w *write) size() int {
	bytes := writeOverhead
	for _, e := range w.entries {
		bytes += writeOverhead + len(e.GetData())
	}
	return bytes
}

// writer is the loop's state of asynchronous storage writes. One write is on the disk at a
// time, and all that arrive meanwhile share the next sync.
type writer struct {
	async   bool
	running *write     // nil if the disk is idle
	since   uint64     // the tick at which it began
	written chan error // its result
	next    write
	bytes   int // of next
}

// newWrite returns the write for a Ready or a MsgStorageAppend.
func (n *node) newWrite(hard term, entries []*pb.Entry, responses []*pb.Message) write {
	w := write{entries: entries, responses: responses}
	if hard != (term{}) && hard != n.stored {
		w.hard, n.stored = hard, hard
	}
	return w
}

// store stores a snapshot, if there is one, and a write, and then delivers its responses.
// With asynchronous writes it returns before that, unless there is a snapshot.
func (n *node) store(snap *pb.Snapshot, w write) error {
	if n.mux != nil {
		return n.mux.store(n.mux.groups[n.options.Group], snap, w)
	}
	if !raft.IsEmptySnap(snap) {
		if err := n.awaitWrites(); err != nil {
			return err
		}
		if err := n.persist(write{hard: w.hard}); err != nil {
			return err
		}
		if err := n.install(snap, n.inbound); err != nil {
			return err
		}
		w.hard = term{}
	}
	if len(w.entries) > 0 {
		n.last = w.entries[len(w.entries)-1].GetIndex()
	}
	if !n.async {
		return n.finish(w, n.persist(w))
	}
	n.next.add(w)
	if n.bytes += w.size(); n.bytes > maxUnwrittenBytes {
		return n.awaitWrites()
	}
	return n.startWrite()
}

// startWrite hands what has gathered to the disk, unless that is busy.
func (n *node) startWrite() error {
	if n.running != nil {
		return nil
	}
	w := n.next
	n.next, n.bytes = write{}, 0
	if w.empty() {
		return n.finish(w, nil)
	}
	n.running, n.since = &w, n.ticks
	n.background.Go(func() { n.written <- n.persist(w) })
	return nil
}

// endWrite takes the result of the running write, and starts the next.
func (n *node) endWrite(result error) error {
	w := *n.running
	n.running = nil
	if err := n.finish(w, result); err != nil {
		return err
	}
	return n.startWrite()
}

// awaitWrites blocks the loop until everything is stored.
func (n *node) awaitWrites() error {
	err := n.startWrite()
	for err == nil && n.running != nil {
		err = n.endWrite(<-n.written)
	}
	return err
}

// persist writes to the disk, if there is one. It uses nothing of the loop's.
func (n *node) persist(w write) error {
	if n.disk != nil && w.hard != (term{}) {
		if err := n.disk.setHardState(w.hard.term, w.hard.vote); err != nil {
			return err
		}
	}
	if len(w.entries) == 0 {
		return nil
	}
	last := w.entries[len(w.entries)-1].GetIndex()
	n.options.Stamps.Reached(gateway.Writing, last)
	defer n.options.Stamps.Reached(gateway.Written, last)
	if n.disk == nil {
		return nil
	}
	return n.disk.append(w.entries)
}

// finish shows the library a write that is durable, and delivers its responses.
func (n *node) finish(w write, result error) error {
	if result != nil {
		return result
	}
	if err := n.storage.Append(w.entries); err != nil {
		return err
	}
	n.respond(w.responses)
	return nil
}

// respond delivers messages to the peers, or to this node's library.
func (n *node) respond(messages []*pb.Message) {
	for _, m := range messages {
		if m.GetTo() == uint64(n.options.ID) {
			_ = n.raft.Step(m) // it refuses the acknowledgement of a node that was removed
		} else {
			n.send(m)
		}
	}
}

// handleBlocking handles a Ready as etcd does, with the loop waiting for the disk. A leader
// promises its followers nothing, so they write while it does (Ongaro's thesis, 10.2.1).
// Committed entries that are durable here do not wait for the sync of newer ones.
func (n *node) handleBlocking(rd raft.Ready) error {
	w := n.newWrite(term{rd.GetTerm(), rd.GetVote()}, rd.Entries, rd.Messages)
	leads := n.raft.BasicStatus().RaftState == raft.StateLeader
	if leads {
		n.respond(w.responses)
		w.responses = nil
		clear(n.outbound)
	}
	durable := len(rd.CommittedEntries)
	if len(rd.Entries) > 0 {
		durable, _ = slices.BinarySearchFunc(rd.CommittedEntries, rd.Entries[0].GetIndex(), func(e *pb.Entry, index uint64) int {
			return cmp.Compare(e.GetIndex(), index)
		})
	}
	if err := n.apply(rd.CommittedEntries[:durable]); err != nil {
		return err
	}
	n.endReads(rd.ReadStates)
	if err := n.store(rd.Snapshot, w); err != nil {
		return err
	}
	if !leads {
		clear(n.outbound)
	}
	if err := n.apply(rd.CommittedEntries[durable:]); err != nil {
		return err
	}
	n.raft.Advance(rd)
	return nil
}

// handleAsync handles a Ready with AsyncStorageWrites. The library attaches the messages that
// promise durability to the write, and has only durable entries applied.
func (n *node) handleAsync(rd raft.Ready) error {
	var appending, applying *pb.Message
	for _, m := range rd.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			appending = m
		case raft.LocalApplyThread:
			applying = m
		default:
			n.send(m)
		}
	}
	clear(n.outbound)
	if m := appending; m != nil {
		if err := n.store(m.GetSnapshot(), n.newWrite(term{m.GetTerm(), m.GetVote()}, m.GetEntries(), m.GetResponses())); err != nil {
			return err
		}
	}
	if err := n.apply(applying.GetEntries()); err != nil {
		return err
	}
	n.respond(applying.GetResponses())
	n.endReads(rd.ReadStates)
	return nil
}
