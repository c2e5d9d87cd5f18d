package faultrun

import (
	"context"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/groupprobe"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// Options of a Run.
type Options struct {
	Script fault.Script
	Maker  fault.Maker
	System loadgen.System
	// Nodes is the number of hosts, and Roster which of them are members; nil is all.
	Nodes  int
	Roster *Roster
	// Probe is nil unless the cluster has several Raft groups. Initial is then its status before the run.
	Probe   *groupprobe.Probe
	Initial []loadgen.NodeStatus
	// Watch is given every poll; it may be nil.
	Watch *MemberWatch
	// StateBytes is how large the state may be. The time limits grow with it.
	StateBytes int64
	// Delays are those that are known before the run. The time limits grow with them too.
	Delays Delays
	// Durable means that the nodes keep their logs when all of them restart.
	Durable bool
	// Down are the nodes that were down before the run. They need not recover.
	Down []int
	// Rate is the offered load, in requests per second.
	Rate int64
	// Least is the shortest measured window, for a script that is over sooner.
	Least time.Duration
	// Phase is the nodes' election timeout. A step that waits for steady state then waits for a random
	// part of it, so that faults meet all phases of the nodes' timers.
	Phase time.Duration
	// Seed selects what power failures and corruptions destroy.
	Seed uint64
	// Before is called before each fault except a network fault or a pause; it may be nil.
	Before func()
	// Form makes the nodes one cluster again after a restart; it may be nil.
	Form func(context.Context) error
	// CPU reports how the nodes have been scheduled so far; it may be nil.
	CPU func() liveness.CPU
	// Untimed means that a node may exceed Limit, until the liveness check can judge it.
	Untimed bool
}

// Run is one execution of a script. It connects the parts that the package comment lists.
//
// OpensAt, Second and SoFar may be called from any goroutine. The methods that return results wait
// for the script to end, and must not overlap.
type Run struct {
	loop     *eventLoop
	timeline *timeline
	driver   *driver
	load     *loadMonitor
	exits    *exitLog
	evidence *evidenceSource
	recovery *recoveryCheck
	limits   *limits
	probe    *groupprobe.Probe
}

// New prepares a run, which does nothing until Start.
func New(o Options) *Run {
	roster := o.Roster
	if roster == nil {
		var all []int
		for id := range o.Nodes {
			all = append(all, id+1)
		}
		roster = NewRoster(all, nil)
	}
	can := loadgen.CapabilitiesOf(o.System)
	unmodified := can.Safety.Inspector == nil // servers that were not written for raftrig's load
	injects := slices.ContainsFunc(o.Script, func(s fault.Step) bool { return s.Fault.Kind.NeedsMaker() })
	running, halt := context.WithCancel(context.Background())

	// What workers may use too.
	loop := newEventLoop()
	limits := &limits{declared: o.Delays, stateBytes: o.StateBytes, rate: o.Rate, script: o.Script, electionTimeout: o.Phase}
	status := &statusClient{system: o.System, roster: roster, watch: o.Watch}
	hosts := &hosts{maker: o.Maker, limits: limits, beforeFault: o.Before, formCluster: o.Form}
	requests := &requester{system: o.System, can: can, loop: loop, limits: limits, running: running, grouped: o.Probe != nil}
	cpu := cpuUsage(o.CPU)

	// What is known.
	timeline := &timeline{script: o.Script}
	loss := &dataLoss{exempt: o.Down}
	baseline := &baseline{timeline: timeline, limits: limits}
	load := &loadMonitor{timeline: timeline, limits: limits, baseline: baseline, mayRefuse: unmodified}
	view := &clusterView{loop: loop, limits: limits, nodes: make([]nodeHistory, o.Nodes)}
	view.groups.note(o.Initial)
	steady := &steadyState{timeline: timeline, limits: limits, view: view, load: load}
	exits := &exitLog{maker: o.Maker, enabled: injects, timeline: timeline, view: view}
	snapshots := &snapshotLog{timeline: timeline, limits: limits, nodes: map[int]*installs{}}
	evidence := &evidenceSource{
		timeline: timeline, limits: limits, roster: roster, view: view, exits: exits, cpu: cpu, probe: o.Probe,
		noPreVote: can.PreVote != nil && !*can.PreVote, unmodified: unmodified,
	}

	// What acts.
	supervisor := &supervisor{loop: loop, hosts: hosts, loss: loss, running: running}
	tracker := &tracker{
		timeline: timeline, limits: limits, roster: roster, view: view, steady: steady, loss: loss,
		exits: exits, snapshots: snapshots, supervisor: supervisor, probe: o.Probe,
	}
	poller := &poller{
		loop: loop, status: status, timeline: timeline, limits: limits, roster: roster, view: view, steady: steady,
		baseline: baseline, deliver: tracker.notePoll, grouped: o.Probe != nil, untimed: o.Untimed,
	}
	restarter := &restarter{
		loop: loop, hosts: hosts, timeline: timeline, limits: limits, roster: roster, view: view, loss: loss,
		evidence: evidence, cpu: cpu, disturb: poller.disturb, durable: o.Durable, untimed: o.Untimed,
	}
	injector := &injector{
		loop: loop, hosts: hosts, requests: requests, timeline: timeline, limits: limits, roster: roster, view: view, loss: loss,
		exits: exits, snapshots: snapshots, supervisor: supervisor, probe: o.Probe, disturb: poller.disturb, durable: o.Durable, untimed: o.Untimed,
		targets:     &targetFinder{loop: loop, status: status, limits: limits, roster: roster},
		destructive: &destructiveFaults{maker: o.Maker, status: status, limits: limits, roster: roster, running: running, seed: o.Seed},
	}
	changer := &changer{
		timeline: timeline, view: view, loss: loss, exits: exits, snapshots: snapshots, supervisor: supervisor,
		cpu: cpu, resetSteadyState: poller.disturb, untimed: o.Untimed,
		tools: changeTools{loop: loop, status: status, hosts: hosts, requests: requests, limits: limits, roster: roster, membership: can.Membership, isCutOff: timeline.isCutOff},
	}
	timeout := &steadyTimeout{loop: loop, timeline: timeline, limits: limits, roster: roster, load: load, loss: loss, evidence: evidence, restarter: restarter, untimed: o.Untimed}
	schedule := &schedule{loop: loop, timeline: timeline, limits: limits, view: view, load: load, steady: steady, timeout: timeout, minWindow: o.Least}
	driver := &driver{
		loop: loop, timeline: timeline, schedule: schedule, view: view, poller: poller,
		injector: injector, changer: changer, restarter: restarter, supervisor: supervisor, halt: halt,
	}
	if injects {
		driver.guarded = roster
	}
	recovery := &recoveryCheck{
		loop: loop, status: status, hosts: hosts, timeline: timeline, limits: limits, roster: roster, view: view, loss: loss,
		exits: exits, evidence: evidence, restarter: restarter, untimed: o.Untimed,
	}
	return &Run{loop: loop, timeline: timeline, driver: driver, load: load, exits: exits, evidence: evidence, recovery: recovery, limits: limits, probe: o.Probe}
}

// Start carries out the script in the background, for a load whose first instant is started. It calls
// over when the script has ended, unless ctx ends first. Either way it then undoes the remaining faults.
func (r *Run) Start(ctx context.Context, started time.Time, warmup time.Duration, over func()) {
	r.loop.origin, r.timeline.windowStart = started, warmup
	go func() {
		defer close(r.loop.ended)
		r.driver.run(ctx, over)
		r.exits.collect()
	}()
}

// OpensAt replaces the warm-up that Start was given, before either has ended.
func (r *Run) OpensAt(warmup time.Duration) {
	r.loop.post(func() { r.timeline.windowStart = warmup })
}

// Second reports a second of the load, because steady state requires that requests are served as
// they were before the first fault.
func (r *Run) Second(s record.Second) {
	r.loop.post(func() { r.load.note(s) })
}

// SoFar calls use with what is known of the steps that have begun, without what Cost adds. It does
// not wait, and use must not either. Nothing is called once the script has ended.
func (r *Run) SoFar(use func([]record.Fault)) {
	r.loop.tryPost(func() { use(r.timeline.faultsSoFar()) })
}

// Faults waits until every fault is undone, and returns the record of each.
func (r *Run) Faults() []record.Fault {
	<-r.loop.ended
	return r.timeline.faultRecords()
}

// Events waits like Faults, and returns the membership changes and installed snapshots.
func (r *Run) Events() []record.Event {
	<-r.loop.ended
	return r.timeline.events
}

// Exits waits like Faults, and returns the nodes that exited, with their logs.
func (r *Run) Exits() []record.Exit {
	<-r.loop.ended
	return r.exits.records
}

// CheckRun follows the end of the load. It waits for the script to end and for every node to be back
// in service, but no longer than CheckLiveness requires, and returns what Faults does. A node that is
// not back within Limit of the last fault, or that a step could not add or remove, is listed in
// [record.Fault.Unrecovered]. If ctx ends first, no node is blamed.
func (r *Run) CheckRun(ctx context.Context, run *record.Run, res *loadgen.Result) []record.Fault {
	<-r.loop.ended
	r.recovery.run(ctx, r.recovery.byLiveness(run, res))
	return r.Faults()
}

// CheckLiveness stores the liveness properties in the Proof of the record, which must have its
// Hosts. Call it after CheckRun.
func (r *Run) CheckLiveness(run *record.Run, res *loadgen.Result) {
	<-r.loop.ended
	switch {
	case run.Rig.Interrupted || run.Rig.Fault != "":
		liveness.Skip(&run.Proof, "the run ended early")
	case run.Cluster.Foreign:
		liveness.Skip(&run.Proof, "an existing cluster may have faults of its own")
	case r.timeline.lastFault() != nil || len(r.exits.records) > 0:
		liveness.Check(r.evidence.complete(run, res), &run.Proof)
		if run.Cluster.Setting(record.Profile) == record.Custom && run.Cluster.Setting(liveness.PreVote) != "true" {
			run.Proof.KeepsLeader = record.Property{Result: record.NotChecked, Text: "the servers' own configuration may turn off pre-vote"}
		}
	}
}

// GroupCosts adds each group's outage to the result of Faults, after Cost. The load ended at end.
func (r *Run) GroupCosts(faults []record.Fault, end time.Duration) {
	<-r.loop.ended
	if r.probe != nil {
		addGroupOutages(faults, r.timeline.faults(), r.probe, end, r.limits.margin())
	}
}
