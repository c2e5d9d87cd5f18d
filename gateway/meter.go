package gateway

import (
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"raftrig/gateway/kv"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// clockSignal is the server's clock. An observer returns it as StatusRequest.SinceS.
const clockSignal = "clock_s"

// stopwatch sums the duration of an operation that a node does one at a time.
type stopwatch struct {
	mu              sync.Mutex
	running         bool
	since           int64
	count           int
	total, reported time.Duration
	// peaks are the operations that no later one has outlasted, oldest and thus longest first.
	peaks []peak
}

type peak struct {
	ended int64
	took  time.Duration
}

// maxPeaks is reached only by that many operations of which each is shorter than the last.
const maxPeaks = 1024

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
	w.running, w.count, w.total = false, w.count+count, w.total+took
	for len(w.peaks) > 0 && w.peaks[len(w.peaks)-1].took <= took {
		w.peaks = w.peaks[:len(w.peaks)-1]
	}
	if len(w.peaks) == maxPeaks { // keep the longest, and the latest
		w.peaks = slices.Delete(w.peaks, maxPeaks/2, maxPeaks/2+1)
	}
	w.peaks = append(w.peaks, peak{at, took})
	w.mu.Unlock()
}

// sum is the time of the operations that have ended.
func (w *stopwatch) sum() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.total
}

func (w *stopwatch) elapsed(at int64) time.Duration {
	if !w.running {
		return 0
	}
	return time.Duration(max(0, at-w.since))
}

// read includes the operation in progress, so that a stall shows while it lasts.
// longest is among that one and those that ended after since.
func (w *stopwatch) read(since, at int64) (count, total, longest float64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	// An operation may end just before at. The total must not fall then, or it looks like a restart.
	w.reported = max(w.reported, w.total+w.elapsed(at))
	longest = w.elapsed(at).Seconds()
	if i := slices.IndexFunc(w.peaks, func(p peak) bool { return p.ended > since }); i >= 0 {
		longest = max(longest, w.peaks[i].took.Seconds())
	}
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
func (s *Stamps) report(values map[string]float64, since, at int64) {
	if count, total, longest := s.applies.read(since, at); total > 0 {
		values[signals.Applies], values[signals.ApplyTime], values[signals.ApplyLongest] = count, total, longest
		snapshots, taking, _ := s.snapshots.read(since, at)
		_, saving, _ := s.saves.read(since, at)
		values[signals.Snapshots], values[signals.SnapshotTime] = snapshots, taking+saving
	}
	if count, total, longest := s.syncs.read(since, at); count > 0 {
		values[signals.Syncs], values[signals.SyncTime], values[signals.SyncLongest] = count, total, longest
	}
}

// measure returns the node's signals. It waits neither for the state machine nor for the disk.
// Its maxima cover the time from sinceS, by the clock of an earlier reading.
func (s *Server) measure(sinceS float64) map[string]float64 {
	at := now()
	since := previousReading(sinceS, at)
	values := map[string]float64{clockSignal: time.Duration(at).Seconds(), signals.Cores: float64(runtime.GOMAXPROCS(0)), signals.Pending: float64(s.pending())}
	var gc debug.GCStats
	debug.ReadGCStats(&gc)
	values[signals.Paused] = gc.PauseTotal.Seconds()
	values[signals.CollectionLongest] = longestPause(&gc, time.Now().Add(time.Duration(since-now()))).Seconds()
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
		s.opts.Stamps.report(values, since, at)
	}
	return values
}

// previousReading converts StatusRequest.SinceS to this process's clock.
func previousReading(sinceS float64, at int64) int64 {
	switch {
	case sinceS > time.Duration(at).Seconds(): // it was a reading of an earlier process
		return 0
	case sinceS > 0:
		return int64(sinceS * 1e9)
	}
	return at
}

// longestPause is that of the collections that ended after a time.
func longestPause(gc *debug.GCStats, after time.Time) (longest time.Duration) {
	for i, ended := range gc.PauseEnd {
		if ended.After(after) {
			longest = max(longest, gc.Pause[i])
		}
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
