package etcdraft

import (
	"fmt"
	"iter"

	hraft "github.com/hashicorp/raft"

	"raftrig/internal/disklog"
)

const (
	// logSlack is how long the shared log may grow beyond twice what its groups need. It is the
	// size of a segment.
	logSlack = 64 << 20
	// The log is reviewed whenever it has grown by its slack over reviewsPerSlack, and trimmed in
	// steps of its slack over trimsPerSlack, because each trim syncs raft-wal's metadata.
	reviewsPerSlack, trimsPerSlack = 64, 4
	// maxRewriteBytes is the most that a group writes again rather than taking a snapshot.
	maxRewriteBytes = 256 << 10
	// blockOverhead approximates what raft-wal adds to a block.
	blockOverhead = 48
)

// sharedLog is the log on disk of all groups: one raft-wal, whose entries are called blocks here,
// and hold the groups' records. raft-wal keeps the blocks of an append all or none, and disklog
// tells a torn tail from damage.
//
// A group needs its last base and the records after it, so the blocks before the oldest of those
// bases are deleted. Only trim may overlap the other methods.
type sharedLog struct {
	wal     *disklog.Log
	slack   int64
	extents []extent // by group
	end     position // of the next block
	// The offsets of the start of the log, and of its end at the last review.
	trimmed, reviewed int64
	blocks            blocks
}

// position is a block's index, and the bytes before it since the log was opened.
type position struct {
	index  uint64
	offset int64
}

// extent is what a group needs of the log. It is zero if the group has no record.
type extent struct {
	base     position
	snapshot uint64 // that the base follows
	bytes    int64  // of its records from the base on
}

func newSharedLog(wal *disklog.Log, groups int) *sharedLog {
	return &sharedLog{wal: wal, slack: logSlack, extents: make([]extent, groups), end: position{index: 1}}
}

// replay returns each group's log as one base.
func (l *sharedLog) replay() ([]groupRecord, error) {
	first, err := l.wal.FirstIndex()
	if err != nil {
		return nil, err
	}
	last, err := l.wal.LastIndex()
	if err != nil {
		return nil, err
	}
	r := newReplayer(len(l.extents))
	for l.end.index = max(first, 1); l.end.index <= last; {
		var block hraft.Log
		if err = l.wal.GetLog(l.end.index, &block); err == nil {
			err = r.read(block.Data, func(group *groupRecord, base bool, bytes int) { l.count(group, base, l.end, bytes) })
		}
		if err != nil {
			return nil, fmt.Errorf("block %d of the log: %w", l.end.index, err)
		}
		l.advance(block.Data)
	}
	return r.finish()
}

// count adds bytes of a record to its group's extent, which begins anew at a base.
func (l *sharedLog) count(r *groupRecord, base bool, at position, bytes int) {
	e := &l.extents[r.group]
	if base {
		*e = extent{base: at, snapshot: r.snapshot}
	}
	e.bytes += int64(bytes)
}

func (l *sharedLog) advance(block []byte) {
	l.end = position{l.end.index + 1, l.end.offset + int64(len(block)) + blockOverhead}
}

// append stores records with one sync. If a term or vote is new, it syncs even a log that is
// only written, as a node with one group does.
func (l *sharedLog) append(records []groupRecord, voted bool) error {
	l.blocks.reset()
	for i := range records {
		r, before := &records[i], len(l.blocks.data)
		block := l.blocks.add(r)
		l.count(r, r.base, position{l.end.index + uint64(block), l.end.offset + int64(before)}, len(l.blocks.data)-before)
	}
	var logs []*hraft.Log
	for block := range l.blocks.all() {
		logs = append(logs, &hraft.Log{Index: l.end.index, Data: block})
		l.advance(block)
	}
	if err := l.wal.StoreLogs(logs); err != nil || !voted {
		return err
	}
	return l.wal.Sync()
}

// basedOn reports whether a group has a base, and that follows the snapshot at this index.
func (l *sharedLog) basedOn(group int, snapshot uint64) bool {
	e := &l.extents[group]
	return e.base.index > 0 && e.snapshot == snapshot
}

// reviewDue reports whether the log has grown enough since it last said so.
func (l *sharedLog) reviewDue() bool {
	if l.end.offset-l.reviewed < l.slack/reviewsPerSlack {
		return false
	}
	l.reviewed = l.end.offset
	return true
}

// rewriteBudget is how many bytes may be written again per review. Rewriting must be faster
// than the log grows.
func (l *sharedLog) rewriteBudget() int64 { return 2 * l.slack / reviewsPerSlack }

// pinning yields the groups whose base is too old, and the bytes that they need. The log may be
// twice as long as all groups need, so that rewriting at most doubles what is written.
func (l *sharedLog) pinning() iter.Seq2[int, int64] {
	oldest := l.end.offset - l.slack
	for _, e := range l.extents {
		oldest -= 2 * e.bytes
	}
	return func(yield func(int, int64) bool) {
		for group, e := range l.extents {
			if e.base.index > 0 && e.base.offset < oldest && !yield(group, e.bytes) {
				return
			}
		}
	}
}

// takeObsolete returns the last block that no group needs, if that is worth a trim.
func (l *sharedLog) takeObsolete() (index uint64, ok bool) {
	needed := l.end
	for _, e := range l.extents {
		if e.base.index > 0 && e.base.index < needed.index {
			needed = e.base
		}
	}
	if needed.offset-l.trimmed < l.slack/trimsPerSlack {
		return 0, false
	}
	l.trimmed = needed.offset
	return needed.index - 1, true
}

// trim deletes the blocks up to index, after the bases that replace their votes are synced.
func (l *sharedLog) trim(index uint64) error {
	if err := l.wal.Sync(); err != nil {
		return err
	}
	return l.wal.DeleteRange(1, index)
}
