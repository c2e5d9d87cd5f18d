package gateway

import (
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"raftrig/gateway/kv"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// stopwatch sums the duration of an operation that a node does one at a time.
type stopwatch struct {
	mu             sync.Mutex
	running        bool
	since          int64
	count          int
	total, longest time.Duration
	reported       time.Duration
}

func (w *stopwatch) start(at int64) {
	w.mu.Lock()
	if !w.running {
		w.running, w.since = true, at
	}
	w.mu.Unlock()
}

func (w *stopwatch) stop(at int64, count int) {
	w.mu.Lock()
	took := w.elapsed(at)
	w.running, w.count, w.total, w.longest = false, w.count+count, w.total+took, max(w.longest, took)
	w.mu.Unlock()
}

func (w *stopwatch) elapsed(at int64) time.Duration {
	if !w.running {
		return 0
	}
	return time.Duration(max(0, at-w.since))
}

// read includes the operation in progress, so that a stall shows while it lasts. It resets longest.
func (w *stopwatch) read(at int64) (count, total, longest float64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	// An operation may end just before at. The total must not fall then, or it looks like a restart.
	w.reported = max(w.reported, w.total+w.elapsed(at))
	longest, w.longest = max(w.longest, w.elapsed(at)).Seconds(), 0
	return float64(w.count), w.reported.Seconds(), longest
}

// Apply calls m.ApplyBatch, and times it for the diagnosis.
func (s *Stamps) Apply(m kv.Machine, indexes []uint64, cmds [][]byte) {
	if s == nil {
		m.ApplyBatch(indexes, cmds)
		return
	}
	s.applies.start(now())
	m.ApplyBatch(indexes, cmds)
	s.applies.stop(now(), len(cmds))
}

// Snapshot calls m.Snapshot, and counts and times it for the diagnosis.
func (s *Stamps) Snapshot(m kv.Machine) *kv.Snapshot {
	if s != nil {
		s.snapshots.start(now())
		defer func() { s.snapshots.stop(now(), 1) }()
	}
	return m.Snapshot()
}

// Saving adds the time until done is called to that of the snapshots.
func (s *Stamps) Saving() (done func()) {
	if s == nil {
		return func() {}
	}
	s.saves.start(now())
	return func() { s.saves.stop(now(), 0) }
}

// timeSync times the writes of a log that syncs each.
func (s *Stamps) timeSync(stage Stage) {
	switch stage {
	case Writing:
		s.syncs.start(now())
	case Written:
		s.syncs.stop(now(), 1)
	}
}

// report omits what the adapter has never timed: zero would claim that it takes no time.
func (s *Stamps) report(values map[string]float64) {
	at := now()
	if count, total, longest := s.applies.read(at); total > 0 {
		values[signals.Applies], values[signals.ApplyTime], values[signals.ApplyLongest] = count, total, longest
		snapshots, taking, _ := s.snapshots.read(at)
		_, saving, _ := s.saves.read(at)
		values[signals.Snapshots], values[signals.SnapshotTime] = snapshots, taking+saving
	}
	if count, total, longest := s.syncs.read(at); count > 0 {
		values[signals.Syncs], values[signals.SyncTime], values[signals.SyncLongest] = count, total, longest
	}
}

// measure returns the node's signals. It waits neither for the state machine nor for the disk.
func (s *Server) measure() map[string]float64 {
	values := map[string]float64{signals.Cores: float64(runtime.GOMAXPROCS(0)), signals.Pending: float64(s.pending())}
	var gc debug.GCStats
	debug.ReadGCStats(&gc)
	values[signals.Paused] = gc.PauseTotal.Seconds()
	values[signals.CollectionLongest] = longestPause(&gc, s.collections.Swap(gc.NumGC)).Seconds()
	if timeout, err := time.ParseDuration(s.opts.Settings[record.ElectionTimeout]); err == nil {
		values[signals.ElectionTimeout] = timeout.Seconds()
	}
	if state, ok := s.opts.State.(interface{ Bytes() int64 }); ok {
		values[signals.StateBytes] = float64(state.Bytes())
	}
	if state, ok := s.opts.State.(interface{ AppliedIndex() uint64 }); ok {
		values[signals.Applied] = float64(state.AppliedIndex())
	}
	if node, ok := s.node.(interface{ CommitIndex() uint64 }); ok && node.CommitIndex() > 0 {
		values[signals.Committed] = float64(node.CommitIndex())
	}
	if s.opts.Stamps != nil {
		s.opts.Stamps.report(values)
	}
	return values
}

// longestPause is that of the collections after the first so many.
func longestPause(gc *debug.GCStats, after int64) (longest time.Duration) {
	for _, pause := range gc.Pause[:min(max(0, gc.NumGC-after), int64(len(gc.Pause)))] { // the latest is first
		longest = max(longest, pause)
	}
	return longest
}

func (s *Server) pending() (proposals int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for st := range s.streams {
		st.mu.Lock()
		proposals += st.outstanding
		st.mu.Unlock()
	}
	return proposals
}
