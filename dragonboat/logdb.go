package dragonboat

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway"
)

// logFactory makes logs that are written one call at a time. The library writes
// entries and snapshots from goroutines of their own, and tan lets one of them
// close a full file between the write and the sync of the other: that ends the
// process, or syncs the next file instead of what is acknowledged then. With small
// entries a file is rarely full.
type logFactory struct {
	config.LogDBFactory
	stamps    *gateway.Stamps
	committed *atomic.Uint64
}

// Create implements config.LogDBFactory.
func (f logFactory) Create(c config.NodeHostConfig, cb config.LogDBCallback, dirs, lowLatencyDirs []string) (raftio.ILogDB, error) {
	db, err := f.LogDBFactory.Create(c, cb, dirs, lowLatencyDirs)
	if err != nil {
		return nil, err
	}
	return &logDB{ILogDB: db, stamps: f.stamps, committed: f.committed}, nil
}

const (
	// entriesAtOnce are read by one call, and twice the last write on top. tan opens a file for each batch of them,
	// and a leader that has 10 s of entries to send to a follower that is back serves nobody
	// meanwhile: 2 to 5 s with 5000 to 8000 entries. The rest the library asks for with the
	// next write.
	entriesAtOnce = 256
	// bytesAtOnce bounds a call with large entries. The library would read 64 MiB, during
	// which the leader serves neither requests nor its status.
	bytesAtOnce = 4 << 20
	// gain is how many times the last write a call may read beyond those bounds. A follower
	// that is sent less per write than the leader appends never catches up.
	gain = 2
	// Where there is no write it asks with the next heartbeat, and the follower would need
	// minutes. So when nothing was written for idle, it is given what can be read in readFor:
	// less than a heartbeat, which waits for it.
	idle    = 100 * time.Millisecond
	readFor = 50 * time.Millisecond
)

type logDB struct {
	raftio.ILogDB
	stamps    *gateway.Stamps
	committed *atomic.Uint64 // may be nil
	mu        sync.Mutex
	state     raftpb.State // the last that was saved; with mu
	wrote     atomic.Int64 // when an entry was written last, by the clock of day
	// batch and batchBytes are the size of that write.
	batch, batchBytes atomic.Uint64
	ends              readEnds
}

// SaveRaftState implements raftio.ILogDB.
func (l *logDB) SaveRaftState(updates []raftpb.Update, worker uint64) error {
	last := uint64(0)
	for _, u := range updates { // of the only group
		if l.committed != nil && u.Commit > 0 {
			l.committed.Store(u.Commit)
			l.stamps.Reached(gateway.Committed, u.Commit)
		}
		if n := len(u.EntriesToSave); n > 0 {
			last = u.EntriesToSave[n-1].Index
			l.batch.Store(uint64(n))
			l.batchBytes.Store(raftpb.GetEntrySliceSize(u.EntriesToSave))
		}
	}
	if last > 0 {
		l.wrote.Store(time.Now().UnixNano())
		l.stamps.Reached(gateway.Writing, last)
		defer l.stamps.Reached(gateway.Written, last)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ILogDB.SaveRaftState(l.withState(updates), worker)
}

// withState repeats the last state in updates that leave it unchanged. The library omits it
// there, and tan takes the omission and the next state for changes of term, which it syncs.
// That made three syncs per write on an idle node.
func (l *logDB) withState(updates []raftpb.Update) []raftpb.Update {
	updates = slices.Clone(updates) // the library goes on to use them
	for i := range updates {
		if u := &updates[i]; raftpb.IsEmptyState(u.State) {
			u.State = l.state
		} else {
			l.state = u.State
		}
	}
	return updates
}

// SaveSnapshots implements raftio.ILogDB.
func (l *logDB) SaveSnapshots(updates []raftpb.Update) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ILogDB.SaveSnapshots(updates)
}

// RemoveEntriesTo implements raftio.ILogDB.
func (l *logDB) RemoveEntriesTo(shard, replica, index uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ILogDB.RemoveEntriesTo(shard, replica, index)
}

// IterateEntries implements raftio.ILogDB.
func (l *logDB) IterateEntries(entries []raftpb.Entry, size, shard, replica, low, high, maxSize uint64) ([]raftpb.Entry, uint64, error) {
	if maxSize == math.MaxUint64 || high <= low+1 { // all entries, or the lookup of one term
		return l.ILogDB.IterateEntries(entries, size, shard, replica, low, high, maxSize)
	}
	entries, size, err := l.readPart(entries, size, shard, replica, low, high, maxSize)
	if n := len(entries); n > 1 && size > maxSize {
		l.ends.add(entries[n-1].Index) // the library drops the entry that exceeds maxSize
	} else if n > 0 {
		l.ends.add(entries[n-1].Index + 1)
	}
	return entries, size, err
}

// readPart reads as much of a backlog as the leader can afford in one call.
func (l *logDB) readPart(entries []raftpb.Entry, size, shard, replica, low, high, maxSize uint64) ([]raftpb.Entry, uint64, error) {
	began := time.Now()
	until := began
	if began.UnixNano()-l.wrote.Load() > int64(idle) {
		until = began.Add(readFor)
	}
	most, mostBytes := entriesAtOnce+gain*l.batch.Load(), bytesAtOnce+gain*l.batchBytes.Load()
	if !l.ends.take(low) {
		most, until = 1, began
	}
	for {
		some, room, had := min(high, low+most), min(maxSize, size+mostBytes), len(entries)
		var err error
		entries, size, err = l.ILogDB.IterateEntries(entries, size, shard, replica, low, some, room)
		low += uint64(len(entries) - had)
		if err != nil || low == high || low < some && size <= room || size > maxSize {
			return entries, size, err
		}
		if !time.Now().Before(until) {
			return entries, maxSize + 1, nil // which tells the library that there are more
		}
	}
}
