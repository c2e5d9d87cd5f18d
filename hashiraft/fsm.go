package hashiraft

import (
	"io"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"raftrig/gateway"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

// fsm feeds the machine from the library and ends proposals. All methods but
// snapshots' are called from one goroutine.
type fsm struct {
	machine kv.Machine
	queue   submitter
	limit   *serve.LogLimit
	stamps  *gateway.Stamps
	// leading returns the term in which the node leads, or 0. It is called only while there are proposals.
	leading func() uint64
	// committed returns the commit index, under the same condition.
	committed func() uint64

	restored atomic.Uint64 // snapshots
	applied  atomic.Uint64 // the last entry's index

	indexes   []uint64
	cmds      [][]byte
	responses []any
}

var _ raft.BatchingFSM = (*fsm)(nil)

// ApplyBatch implements raft.BatchingFSM. Nobody reads the responses: they are
// nil.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	f.stamps.Reached(gateway.Committed, logs[len(logs)-1].Index)
	f.indexes, f.cmds = f.indexes[:0], f.cmds[:0]
	for _, log := range logs {
		if log.Type == raft.LogCommand {
			f.indexes = append(f.indexes, log.Index)
			f.cmds = append(f.cmds, log.Data)
		}
	}
	f.stamps.Apply(f.machine, f.indexes, f.cmds)
	f.limit.Applied(f.indexes, f.cmds)
	clear(f.cmds)
	f.applied.Store(logs[len(logs)-1].Index)
	if f.stamps != nil && !f.queue.empty() {
		f.stamps.Queued(f.committed())
	}
	f.acknowledge(logs)
	if len(f.responses) < len(logs) {
		f.responses = make([]any, len(logs))
	}
	return f.responses[:len(logs)]
}

// acknowledge ends the proposals of the entries that the node has committed as their leader. It
// leaves all others to their futures, which may have failed: a deposed leader can apply an entry
// that no other node has (hashicorp/raft#695), and the library does not call that a success.
func (f *fsm) acknowledge(logs []*raft.Log) {
	if f.queue.empty() {
		return
	}
	term := f.leading()
	if i := slices.IndexFunc(logs, func(log *raft.Log) bool { return log.Term == term }); i >= 0 {
		f.queue.applied(logs[i:])
	}
}

// Apply implements raft.FSM.
func (f *fsm) Apply(log *raft.Log) any {
	f.ApplyBatch([]*raft.Log{log})
	return nil
}

// Snapshot implements raft.FSM.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	return fsmSnapshot{f.stamps.Snapshot(f.machine), f.limit, f.stamps}, nil
}

// Restore implements raft.FSM.
func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close()
	if counted, ok := r.(raft.ReadCloserWrapper); ok {
		r = counted.WrappedReadCloser() // the state machine recognizes a snapshot in memory
	}
	if err := f.machine.Restore(r); err != nil {
		return err
	}
	f.limit.Restored(f.machine.Status().Applied)
	f.restored.Add(1)
	return nil
}

type fsmSnapshot struct {
	snap   *kv.Snapshot
	limit  *serve.LogLimit
	stamps *gateway.Stamps
}

// Persist implements raft.FSMSnapshot.
func (s fsmSnapshot) Persist(sink raft.SnapshotSink) error {
	defer s.stamps.Saving()()
	if memory, ok := sink.(*memorySink); ok {
		memory.state = s.snap
	} else if _, err := s.snap.WriteTo(sink); err != nil {
		sink.Cancel()
		return err
	}
	s.limit.Saved(int64(s.snap.Size()))
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (fsmSnapshot) Release() {}
