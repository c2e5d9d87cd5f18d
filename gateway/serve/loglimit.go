package serve

import (
	"flag"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"raftrig/gateway"
)

// LogLimit is the one rule for how long a log grows. A snapshot is due after the
// entries or bytes that the flags give. Both triggers grow with the state, so that the
// cost of snapshots per write stays bounded. The trailing log serves followers that are
// a little late; one that missed more is sent the snapshot, and the log is held until it
// has caught up (see Sending). The libraries' own rules count entries alone.
type LogLimit struct {
	due               chan struct{}
	entries, trailing uint64
	budget            int64
	holdFor           time.Duration
	state             sized // nil if the state machine does not report its size
	now               func() time.Time
	last              logEnd      // the last mark, and the bytes since; Applied's alone
	holding           atomic.Bool // holds is not empty

	mu    sync.Mutex
	next  logEnd // either is where a snapshot is due
	size  int64  // of the last snapshot
	marks []logEnd
	holds map[int]*hold // by peer
}

// sized is a state machine that knows its size, as *kv.Map does.
type sized interface {
	Size() (keys uint64, bytes int64)
}

// keysPerThreshold is the number of keys above which the entry trigger grows in
// proportion. The default trigger is then one entry per two keys.
const keysPerThreshold = 1 << 18

// logEnd is how much had been applied with the entry at an index.
type logEnd struct {
	index uint64
	bytes int64
}

// LogFlags registers the flags that LogLimit goes by.
func (o *Options) LogFlags(fs *flag.FlagSet) {
	const most = 1 << 40
	Ranged(fs, &o.logMiB, "log-mib", 128, 1, 1<<16, strconv.Atoi, "`MiB` of entries between snapshots (or the size of the state, if larger), and kept after compaction")
	Ranged(fs, &o.snapshotEntries, "snapshot-threshold", 1<<17, 1, most, strconv.Atoi, "`entries` between snapshots, unless -log-mib comes first; grows in proportion above 262144 keys")
	Ranged(fs, &o.trailingEntries, "snapshot-trailing", 1<<17, 1, most, strconv.Atoi, "`entries` kept after compaction for lagging followers, at most -log-mib")
	Ranged(fs, &o.snapshotHold, "snapshot-hold", 10*time.Minute, 0, 24*time.Hour, time.ParseDuration, "longest `time` for which the log is kept for a follower that catches up from a snapshot; 0 allows snapshot loops")
}

// LogLimit is for an empty log.
func (o Options) LogLimit() *LogLimit {
	l := &LogLimit{due: make(chan struct{}, 1), entries: uint64(o.snapshotEntries), trailing: uint64(o.trailingEntries),
		budget: o.logBytes(), marks: make([]logEnd, 1),
		holdFor: o.snapshotHold, holds: make(map[int]*hold), now: time.Now}
	l.state, _ = o.State.(sized)
	// Nodes take turns, because snapshots on a majority's disks at once would delay every commit.
	// So do a node's groups.
	nodes, groups := max(1, len(o.Founders())), max(1, o.Groups)
	n := nodes * groups
	turn := n - (o.ID-1)%nodes*groups - o.Group
	l.next = logEnd{l.entries * uint64(turn) / uint64(n), l.budget * int64(turn) / int64(n)}
	return l
}

// Applied counts commands that were applied, cmds[i] at indexes[i]. One goroutine
// calls it.
func (l *LogLimit) Applied(indexes []uint64, cmds [][]byte) {
	if len(cmds) == 0 {
		return
	}
	for _, cmd := range cmds {
		l.last.bytes += int64(len(cmd))
	}
	index := indexes[len(indexes)-1]
	if l.last.bytes < l.budget/64 && index-l.last.index < min(l.entries, l.trailing)/64 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	end := logEnd{index, l.end().bytes + l.last.bytes}
	l.last = logEnd{index, 0}
	l.marks = append(l.marks, end)
	for l.excess(l.marks[1]) {
		l.marks = l.marks[1:]
	}
	if end.index >= l.next.index || end.bytes >= l.next.bytes {
		gateway.Notify(l.due)
	}
}

func (l *LogLimit) end() logEnd { return l.marks[len(l.marks)-1] }

// excess says whether the limits have no room for the entries up to a mark.
func (l *LogLimit) excess(m logEnd) bool {
	end := l.end()
	return end.bytes-m.bytes >= l.budget || end.index-m.index >= l.trailing
}

// Due holds a token (see gateway.Notify) when a snapshot is due.
func (l *LogLimit) Due() <-chan struct{} { return l.due }

// Saved tells that a snapshot of so many bytes was made.
func (l *LogLimit) Saved(bytes int64) {
	growth := 1.0
	if l.state != nil {
		keys, _ := l.state.Size()
		growth = max(1, float64(keys)/keysPerThreshold)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.size = bytes
	l.next = logEnd{l.end().index + uint64(growth*float64(l.entries)), l.end().bytes + max(bytes, l.budget)}
	select {
	case <-l.due:
	default:
	}
}

// Restored reports that the state was replaced by the snapshot at index, so that the next
// snapshot is not due at once. It must not run concurrently with Applied.
func (l *LogLimit) Restored(index uint64) {
	if index == 0 {
		return // a new node keeps its turn
	}
	l.mu.Lock()
	l.last, l.marks = logEnd{index: index}, []logEnd{{index: index}}
	l.mu.Unlock()
	var bytes int64
	if l.state != nil {
		_, bytes = l.state.Size()
	}
	l.Saved(bytes)
}

// Excess is the last entry that the limits have no room for and that is not held, 0 when there is none.
func (l *LogLimit) Excess() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.excess(l.marks[0]) {
		return 0
	}
	return min(l.marks[0].index, l.heldAfter())
}
