package run

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/faultrun"
	"raftrig/internal/results/upkeep"
	"raftrig/internal/run/safety"
	"raftrig/loadgen"
	"raftrig/record"
)

// longRun is the length from which snapshots and compactions are recorded. Shorter runs rarely see
// one, and use the cheapest poll that the product has.
const longRun = time.Minute

// polls finds snapshots, compactions, stalls and membership changes in the nodes' periodic status.
type polls struct {
	poller  *cluster.Poller
	long    bool // see longRun
	changes *faultrun.MemberWatch

	mu      sync.Mutex
	latest  map[int]loadgen.NodeStatus
	events  []record.Event // snapshots and compactions
	times   []time.Time    // of events
	origin  time.Time      // the run's first instant
	latency *upkeep.Splitter
	stalls  *safety.Monitor // nil in fault runs, where stalls are intended
}

// startPolls begins the polls that suit the load. A script causes stalls on purpose.
func startPolls(sys loadgen.System, nodes []loadgen.NodeStatus, load loadgen.Config, scripted bool, changes *faultrun.MemberWatch) *polls {
	length, findStalls := load.Warmup+load.Measure, !scripted
	if load.Groups > 1 { // the status of every group would be a large part of an idle cluster's cost
		length, findStalls = 0, false
	}
	return newPolls(sys, nodes, length, findStalls, changes)
}

// newPolls begins to poll, unless the run is short and its stalls do not matter. nodes is the
// status before the run.
func newPolls(sys loadgen.System, nodes []loadgen.NodeStatus, length time.Duration, findStalls bool, changes *faultrun.MemberWatch) *polls {
	period := upkeep.PollEvery(length)
	p := &polls{long: length >= longRun, changes: changes, latest: map[int]loadgen.NodeStatus{}, latency: upkeep.NewSplitter(period)}
	p.poller = cluster.NewPoller(sys, period, p.long, p.take)
	for _, n := range nodes {
		p.latest[n.Node] = n
	}
	if findStalls {
		p.stalls = safety.NewMonitor(time.Now(), nodes)
	}
	if findStalls || p.long {
		p.poller.Start()
	}
	return p
}

func (p *polls) observer() observer {
	return observer{begin: p.begin, interval: p.interval, annotate: p.addEvents}
}

func (p *polls) stop() { p.poller.Stop() }

// take receives the answer to a poll that has just returned.
func (p *polls) take(began time.Time, nodes []loadgen.NodeStatus) {
	p.changes.Note(began, nodes)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.long {
		p.noteLogEvents(began, nodes)
	}
	if p.stalls != nil {
		p.stalls.Note(began, time.Now(), nodes)
	}
}

// noteLogEvents notes the snapshots and compactions since the previous poll. The indexes of a
// restarted node may fall, which is no event. The caller holds mu.
func (p *polls) noteLogEvents(now time.Time, nodes []loadgen.NodeStatus) {
	for _, n := range nodes {
		if n.Err != nil {
			continue
		}
		was := p.latest[n.Node]
		p.latest[n.Node] = n
		for _, x := range []struct {
			kind     record.EventKind
			was, now uint64
			text     string
		}{
			{record.Snapshot, was.Snapshot, n.Snapshot, "up to entry %d"},
			{record.LogCut, was.First, n.First, "which begins with entry %d"},
		} {
			if x.now > x.was && was.Err == nil && (x.was > 0 || x.kind == record.Snapshot) {
				p.times = append(p.times, now)
				p.events = append(p.events, record.Event{Kind: x.kind, Node: n.Node, Text: fmt.Sprintf(x.text, x.now)})
			}
		}
	}
}

func (p *polls) begin(origin time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.origin = origin
}

// interval separates the latencies near a snapshot or compaction from the others.
func (p *polls) interval(from, to time.Time, h loadgen.Histograms) {
	if p.long {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.latency.Add(from.Sub(p.origin), to.Sub(p.origin), h.Latency, p.eventsSince(p.origin))
	}
}

// eventsSince returns the events, timed from the run's first instant. The caller holds mu.
func (p *polls) eventsSince(origin time.Time) []record.Event {
	for i, at := range p.times {
		p.events[i].AtS = at.Sub(origin).Seconds()
	}
	return p.events
}

// addEvents adds the snapshots and compactions so far to a record.
func (p *polls) addEvents(run *record.Run) {
	p.mu.Lock()
	defer p.mu.Unlock()
	addEvents(run, p.eventsSince(run.Started))
}

// addEvents merges events into those of a record, which it does not change in place.
func addEvents(run *record.Run, events []record.Event) {
	run.Events = slices.Concat(run.Events, events)
	slices.SortStableFunc(run.Events, func(a, b record.Event) int { return cmp.Compare(a.AtS, b.AtS) })
}

// record records the nodes' stalls, and what snapshots and compactions have cost.
func (p *polls) record(run *record.Run) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stalls != nil {
		for i, n := range run.Cluster.Nodes {
			run.Cluster.Nodes[i].Stalls = p.stalls.Stalls(n.ID, run.Started, time.Now())
		}
	}
	run.Upkeep = p.latency.Result(run)
}
