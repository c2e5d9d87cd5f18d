package dragonboat

import (
	"io"
	"sync/atomic"

	"github.com/lni/dragonboat/v4/statemachine"

	"raftrig/gateway"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

// machine feeds the key-value map from the library. It is concurrent in the
// library's sense: entries come in batches, and a snapshot is written while
// later ones are applied. The library calls Update from one goroutine.
type machine struct {
	kv     kv.Machine
	limit  *serve.LogLimit
	stamps *gateway.Stamps
	states *states // nil if snapshots are kept in the library's files

	restored  atomic.Uint64 // snapshots
	planned   atomic.Pointer[compaction]
	compacted atomic.Uint64 // the highest index up to which the library may have compacted

	indexes []uint64
	cmds    [][]byte
}

var _ statemachine.IConcurrentStateMachine = (*machine)(nil)

// Update implements statemachine.IConcurrentStateMachine. A result is the entry's
// index, for queue. The map keeps the commands; the library does not
// write to them again. An empty command is one of askForEntries.
func (m *machine) Update(entries []statemachine.Entry) ([]statemachine.Entry, error) {
	m.stamps.Reached(gateway.Committed, entries[len(entries)-1].Index)
	m.indexes, m.cmds = m.indexes[:0], m.cmds[:0]
	for i, e := range entries {
		entries[i].Result.Value = e.Index
		if len(e.Cmd) == 0 {
			continue
		}
		m.indexes = append(m.indexes, e.Index)
		m.cmds = append(m.cmds, e.Cmd)
	}
	m.stamps.Apply(m.kv, m.indexes, m.cmds)
	m.limit.Applied(m.indexes, m.cmds)
	clear(m.cmds)
	return entries, nil
}

// Lookup implements statemachine.IConcurrentStateMachine. Status reads the map
// directly.
func (m *machine) Lookup(any) (any, error) { return m.kv.Status(), nil }

// PrepareSnapshot implements statemachine.IConcurrentStateMachine.
func (m *machine) PrepareSnapshot() (any, error) { return m.stamps.Snapshot(m.kv), nil }

// SaveSnapshot implements statemachine.IConcurrentStateMachine.
func (m *machine) SaveSnapshot(prepared any, w io.Writer, _ statemachine.ISnapshotFileCollection, stopped <-chan struct{}) error {
	defer m.stamps.Saving()()
	state := prepared.(*kv.Snapshot)
	if err := m.save(state, stoppable{w, stopped}); err != nil {
		return err
	}
	if !m.confirmCompaction() {
		return statemachine.ErrSnapshotAborted // and requested again
	}
	m.limit.Saved(int64(state.Size()))
	return nil
}

func (m *machine) save(state *kv.Snapshot, file io.Writer) error {
	if m.states != nil {
		return m.states.save(state, file)
	}
	_, err := state.WriteTo(file)
	return err
}

func (m *machine) restore(file io.Reader) error {
	if m.states != nil {
		return m.states.restore(m.kv, file)
	}
	return m.kv.Restore(file)
}

// stoppable is a writer that gives up when the library wants to stop.
type stoppable struct {
	w       io.Writer
	stopped <-chan struct{}
}

func (s stoppable) Write(p []byte) (int, error) {
	select {
	case <-s.stopped:
		return 0, statemachine.ErrSnapshotStopped
	default:
		return s.w.Write(p)
	}
}

// RecoverFromSnapshot implements statemachine.IConcurrentStateMachine.
func (m *machine) RecoverFromSnapshot(r io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	if err := m.restore(r); err != nil {
		return err
	}
	m.limit.Restored(m.kv.Status().Applied)
	m.restored.Add(1)
	return nil
}

// Close implements statemachine.IConcurrentStateMachine.
func (m *machine) Close() error { return nil }
