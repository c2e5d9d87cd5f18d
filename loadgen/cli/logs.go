package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftrig/internal/load/safety"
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

	mu    sync.Mutex
	nodes map[int]loadgen.NodeStatus
	times []time.Time
	seen  []record.Event

	monitor *safety.Monitor // nil in fault runs, where stalls are intended
}

// followLogs polls once a second, and at most 600 times, to bound the events and the garbage
// of a long run. nodes is their status before it.
func followLogs(sys loadgen.System, nodes []loadgen.NodeStatus, run time.Duration, stalls bool, changes *faults.MemberWatch) *logs {
	l := &logs{nodes: map[int]loadgen.NodeStatus{}}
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
	status := sys.Status
	if p, ok := sys.(loadgen.Poller); ok && run < longRun {
		status = p.Poll
	}
	l.ended.Go(func() {
		tick := time.NewTicker(max(time.Second, run/600))
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			began := time.Now()
			bounded, cancel := context.WithTimeout(ctx, safety.PollTimeout)
			nodes := status(loadgen.Polling(bounded))
			if cancel(); ctx.Err() != nil {
				return
			}
			changes.Note(began, nodes)
			if run >= longRun {
				l.note(began, nodes)
			}
			if stalls {
				l.monitor.Note(began, time.Now(), nodes)
			}
		}
	})
	return l
}

// addStalls stores the nodes' stalls in run. It must follow close.
func (l *logs) addStalls(run *record.Run) {
	if l.monitor == nil {
		return
	}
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

// events of a run, with what was seen until now.
func (l *logs) events(run *record.Run) []record.Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := slices.Clone(run.Events)
	for i, e := range l.seen {
		e.AtS = l.times[i].Sub(run.Started).Seconds()
		all = append(all, e)
	}
	slices.SortStableFunc(all, func(a, b record.Event) int { return cmp.Compare(a.AtS, b.AtS) })
	return all
}

// close stops asking.
func (l *logs) close() {
	l.stop()
	l.ended.Wait()
}
