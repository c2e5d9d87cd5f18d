package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftrig/internal/load/observe"
	"raftrig/internal/load/optional"
	"raftrig/internal/load/safety"
	"raftrig/internal/results/signals"
	"raftrig/internal/results/upkeep"
	"raftrig/loadgen"
	"raftrig/loadgen/faults"
	"raftrig/record"
)

// longRun is the length from which snapshots and compactions are recorded. Shorter runs
// rarely see one, and use the cheapest poll that the product has.
const longRun = time.Minute

// logs polls the nodes during a run for snapshots, compactions and stalls.
type logs struct {
	stop  context.CancelFunc
	ended sync.WaitGroup

	sys     loadgen.System
	long    bool
	every   time.Duration
	changes *faults.MemberWatch

	mu      sync.Mutex
	polled  time.Time // when the last poll that counts began
	shared  time.Time // when a source last polled
	nodes   map[int]loadgen.NodeStatus
	times   []time.Time
	seen    []record.Event
	started time.Time // the run's first instant
	latency *upkeep.Splitter

	monitor *safety.Monitor // nil in fault runs, where stalls are intended
}

// followLogs polls the nodes during a run. nodes is their status before it.
// It pauses while a source polls in its place.
func followLogs(sys loadgen.System, nodes []loadgen.NodeStatus, run time.Duration, stalls bool, changes *faults.MemberWatch) *logs {
	l := &logs{sys: sys, long: run >= longRun, every: upkeep.PollEvery(run), changes: changes, nodes: map[int]loadgen.NodeStatus{}}
	l.latency = upkeep.NewSplitter(l.every)
	for _, n := range nodes {
		l.nodes[n.Node] = n
	}
	ctx, stop := context.WithCancel(context.Background())
	l.stop = stop
	if stalls {
		l.monitor = safety.NewMonitor(time.Now(), nodes)
	} else if run < longRun {
		return l
	}
	l.ended.Go(func() {
		tick := time.NewTicker(l.every)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if l.due(false) {
				l.poll(ctx, true)
			}
		}
	})
	return l
}

// due reports whether a poll that begins now counts. Two in quick succession would look like a stall.
func (l *logs) due(bySource bool) bool {
	const sourcePause = 1500 * time.Millisecond
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if bySource {
		l.shared = now
	}
	if !bySource && now.Sub(l.shared) < sourcePause || now.Sub(l.polled) < l.every-time.Second/4 {
		return false
	}
	l.polled = now
	return true
}

func (l *logs) poll(ctx context.Context, counts bool) []loadgen.NodeStatus {
	status := l.sys.Status
	if p, ok := l.sys.(loadgen.Poller); ok && !(l.long && counts) {
		status = p.Poll
	}
	began := time.Now()
	bounded, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	nodes := status(loadgen.Polling(bounded))
	if counts && !errors.Is(ctx.Err(), context.Canceled) {
		l.take(began, nodes)
	}
	return nodes
}

// take the result of a poll that has just returned.
func (l *logs) take(began time.Time, nodes []loadgen.NodeStatus) {
	l.changes.Note(began, nodes)
	if l.long {
		l.note(began, nodes)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.monitor != nil {
		l.monitor.Note(began, time.Now(), nodes)
	}
}

// source is observe.Status, with polls that replace those of l, which may be nil.
func (l *logs) source(sys loadgen.System) signals.Source {
	if l == nil {
		return observe.Status(sys)
	}
	return observe.SharedStatus(sys, func(ctx context.Context) []loadgen.NodeStatus { return l.poll(ctx, l.due(true)) })
}

// listenTo lets the system's own source replace the polls, if they would report nothing more.
func (l *logs) listenTo(own signals.Source) signals.Source {
	if _, brief := own.(loadgen.Poller); l == nil || l.long || !brief || optional.Of(l.sys).StatusObserver == nil {
		return own
	}
	return observe.Func(func(ctx context.Context) ([]signals.Sample, []string) {
		began, counts := time.Now(), l.due(true)
		samples, missing := own.Observe(ctx)
		if counts && !errors.Is(ctx.Err(), context.Canceled) {
			l.take(began, observe.AsPoll(samples))
		}
		return samples, missing
	})
}

// addStalls stores the nodes' stalls in run. It must follow close.
func (l *logs) addStalls(run *record.Run) {
	if l.monitor == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, n := range run.Cluster.Nodes {
		run.Cluster.Nodes[i].Stalls = l.monitor.Stalls(n.ID, run.Started, time.Now())
	}
}

// note what has changed since the last time. A node that was started anew begins again.
func (l *logs) note(now time.Time, nodes []loadgen.NodeStatus) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range nodes {
		if n.Err != nil {
			continue
		}
		was := l.nodes[n.Node]
		l.nodes[n.Node] = n
		for _, x := range []struct {
			kind     record.EventKind
			was, now uint64
			text     string
		}{
			{record.Snapshot, was.Snapshot, n.Snapshot, "up to entry %d"},
			{record.LogCut, was.First, n.First, "which begins with entry %d"},
		} {
			if x.now > x.was && was.Err == nil && (x.was > 0 || x.kind == record.Snapshot) {
				l.times = append(l.times, now)
				l.seen = append(l.seen, record.Event{Kind: x.kind, Node: n.Node, Text: fmt.Sprintf(x.text, x.now)})
			}
		}
	}
}

// begin notes the run's first instant.
func (l *logs) begin(started time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.started = started
}

// interval takes the latencies that the reporter has collected between two times.
func (l *logs) interval(from, to time.Time, latency *loadgen.Histogram) {
	if l.long {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.latency.Add(from.Sub(l.started), to.Sub(l.started), latency, l.seenSince(l.started))
	}
}

// seenSince returns the events, timed from the run's first instant. The caller holds mu.
func (l *logs) seenSince(started time.Time) []record.Event {
	for i, at := range l.times {
		l.seen[i].AtS = at.Sub(started).Seconds()
	}
	return l.seen
}

// events of a run, with what was seen until now.
func (l *logs) events(run *record.Run) []record.Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := slices.Concat(run.Events, l.seenSince(run.Started))
	slices.SortStableFunc(all, func(a, b record.Event) int { return cmp.Compare(a.AtS, b.AtS) })
	return all
}

// close stops asking.
func (l *logs) close() {
	l.stop()
	l.ended.Wait()
}
