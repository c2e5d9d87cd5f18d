package dragonboat

import (
	"encoding/binary"
	"errors"
	"sync"

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway/serve"
)

// memoryLog is the log store of DURABLE=memory, for one replica. The library has none, and
// tan on a tmpfs encodes and copies every entry. Here a large entry shares its command with
// the state machine, as in the other Go products.
type memoryLog struct {
	mu        sync.RWMutex
	replicas  []raftio.NodeInfo // the only one, once it has been bootstrapped
	bootstrap raftpb.Bootstrap
	state     raftpb.State
	snapshot  raftpb.Snapshot // describes the newest; its content is a file of the library's
	entries   serve.PackedLog[raftpb.Entry, packer]
}

var _ raftio.ILogDB = (*memoryLog)(nil)

// memoryFactory is the config.LogDBFactory of memoryLog.
type memoryFactory struct{}

func (memoryFactory) Name() string { return "memory" }

func (memoryFactory) Create(config.NodeHostConfig, config.LogDBCallback, []string, []string) (raftio.ILogDB, error) {
	return new(memoryLog), nil
}

func (*memoryLog) Name() string         { return memoryFactory{}.Name() }
func (*memoryLog) BinaryFormat() uint32 { return raftio.PlainLogDBBinVersion }
func (*memoryLog) Close() error         { return nil }

// ListNodeInfo implements raftio.ILogDB.
func (l *memoryLog) ListNodeInfo() ([]raftio.NodeInfo, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.replicas, nil
}

// SaveBootstrapInfo implements raftio.ILogDB.
func (l *memoryLog) SaveBootstrapInfo(shard, replica uint64, bootstrap raftpb.Bootstrap) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.replicas, l.bootstrap = []raftio.NodeInfo{raftio.GetNodeInfo(shard, replica)}, bootstrap
	return nil
}

// GetBootstrapInfo implements raftio.ILogDB.
func (l *memoryLog) GetBootstrapInfo(_, _ uint64) (raftpb.Bootstrap, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.replicas == nil {
		return raftpb.Bootstrap{}, raftio.ErrNoBootstrapInfo
	}
	return l.bootstrap, nil
}

// SaveRaftState implements raftio.ILogDB.
func (l *memoryLog) SaveRaftState(updates []raftpb.Update, _ uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range updates {
		u := &updates[i]
		if !raftpb.IsEmptyState(u.State) {
			l.state = u.State
		}
		l.keepNewest(&u.Snapshot)
		l.append(u.EntriesToSave)
		l.entries.Pack(u.LastApplied)
	}
	return nil
}

// append replaces the log from the first of the entries on. They follow a gap only after
// a snapshot from the leader, which has replaced all earlier ones.
func (l *memoryLog) append(entries []raftpb.Entry) {
	if len(entries) == 0 {
		return
	}
	from := entries[0].Index
	if first, next := l.entries.Range(); from < first || from > next {
		l.entries.Reset(from)
	} else {
		l.entries.DropFrom(from)
	}
	for _, e := range entries {
		l.entries.Append(e)
	}
}

// keepNewest allows for a local snapshot that is finished after a newer one has arrived.
func (l *memoryLog) keepNewest(s *raftpb.Snapshot) {
	if s.Index > l.snapshot.Index {
		l.snapshot = *s
	}
}

// SaveSnapshots implements raftio.ILogDB.
func (l *memoryLog) SaveSnapshots(updates []raftpb.Update) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range updates {
		l.keepNewest(&updates[i].Snapshot)
	}
	return nil
}

// GetSnapshot implements raftio.ILogDB.
func (l *memoryLog) GetSnapshot(_, _ uint64) (raftpb.Snapshot, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.snapshot, nil
}

// IterateEntries implements raftio.ILogDB. The library expects the entry that exceeds maxSize
// too, and a maxSize of 0 is no limit.
func (l *memoryLog) IterateEntries(entries []raftpb.Entry, size, _, _, low, high, maxSize uint64) ([]raftpb.Entry, uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	first, next := l.entries.Range()
	for index := low; first <= index && index < min(high, next); index++ {
		e := l.entries.At(index)
		entries, size = append(entries, e), size+uint64(e.SizeUpperLimit())
		if maxSize > 0 && size > maxSize {
			break
		}
	}
	return entries, size, nil
}

// ReadRaftState implements raftio.ILogDB.
func (l *memoryLog) ReadRaftState(_, _, snapshotIndex uint64) (raftio.RaftState, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if raftpb.IsEmptyState(l.state) {
		return raftio.RaftState{}, raftio.ErrNoSavedLog
	}
	saved := raftio.RaftState{State: l.state}
	if _, next := l.entries.Range(); next > snapshotIndex+1 {
		saved.FirstIndex, saved.EntryCount = snapshotIndex+1, next-snapshotIndex-1
	}
	return saved, nil
}

// RemoveEntriesTo implements raftio.ILogDB.
func (l *memoryLog) RemoveEntriesTo(_, _, index uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if first, next := l.entries.Range(); index >= first {
		l.entries.DropBefore(min(index+1, next))
	}
	return nil
}

// CompactEntriesTo implements raftio.ILogDB. RemoveEntriesTo has already freed the entries.
func (*memoryLog) CompactEntriesTo(_, _, _ uint64) (<-chan struct{}, error) {
	done := make(chan struct{})
	close(done)
	return done, nil
}

// RemoveNodeData implements raftio.ILogDB. Only NodeHost.RemoveData calls it, which we do not use.
func (*memoryLog) RemoveNodeData(_, _ uint64) error { return errors.ErrUnsupported }

// ImportSnapshot implements raftio.ILogDB. Only the library's offline repair tool calls it.
func (*memoryLog) ImportSnapshot(raftpb.Snapshot, uint64) error { return errors.ErrUnsupported }

// packer encodes an entry as its numbers, and then its command.
type packer struct{}

// Pack implements serve.Packer. Keys and client IDs are random, so a varint would be longer.
func (packer) Pack(b []byte, e *raftpb.Entry) ([]byte, bool) {
	if len(e.Cmd) > serve.MaxPackedData || e.SeriesID != 0 || e.RespondedTo != 0 {
		return b, false
	}
	b = binary.LittleEndian.AppendUint64(b, e.Key)
	b = binary.LittleEndian.AppendUint64(b, e.ClientID)
	b = binary.AppendUvarint(append(b, byte(e.Type)), e.Term)
	return append(b, e.Cmd...), true
}

// Unpack implements serve.Packer.
func (packer) Unpack(index uint64, b []byte) raftpb.Entry {
	key, client, kind, rest := binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:]), b[16], b[17:]
	term, n := binary.Uvarint(rest)
	return raftpb.Entry{Index: index, Term: term, Type: raftpb.EntryType(kind), Key: key, ClientID: client, Cmd: rest[n:]}
}
