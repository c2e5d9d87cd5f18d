package run

import (
	"context"
	"sync"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/faultrun"
	"raftrig/internal/option/knobs"
	"raftrig/internal/render/terminal"
	"raftrig/internal/run/target"
	"raftrig/internal/system/cores"
	"raftrig/loadgen"
)

// preparedRun is a run whose load can begin: the host is locked, the cluster is in the state to be
// measured, and the knobs no longer change.
type preparedRun struct {
	console *console
	knobs   *knobs.Knobs
	// load is the knobs' Config with the time by which the warm-up may be extended.
	load      loadgen.Config
	script    *script // nil without -faults
	emulation *emulation
	cluster   *readyCluster
	clients   *clients
	lanes     *lanes
	// members notes changes of the membership in every status that the run requests.
	members     *faultrun.MemberWatch
	logs        serverLogs
	description *description
}

// runPlan is what follows from the command line and the environment, without the nodes' status.
type runPlan struct {
	hosts     []string // of all nodes, spares included
	emulation *emulation
	script    *script // nil without -faults
}

// vetting is what the checks of the cluster have found, apart from reasons to refuse the run.
type vetting struct {
	// membershipNote is empty if the nodes were shown to be one cluster.
	membershipNote string
	// readerTrips are the round trips to the nodes that serve reads, unless only the leader does.
	readerTrips map[int]time.Duration
}

// readyCluster is a cluster in the state to be measured.
type readyCluster struct {
	conn *connection
	// nodes is the members' status from which the load starts.
	nodes     []loadgen.NodeStatus
	hosts     nodeHosts
	compilers *compilers
}

// prepare checks everything that can be checked before the first measured request, and preloads
// and warms up the cluster. The first step that fails refuses the run.
func prepare(ctx context.Context, o Options, cleanups *cleanupStack) (*preparedRun, error) {
	p := preparer{options: o, console: newConsole(o), fleet: sync.OnceValues(fault.ByFleet), cleanups: cleanups}
	prepared, err := p.prepare(ctx)
	if err := orInterrupted(ctx, err); err != nil {
		p.console.refusal(err)
		return nil, err
	}
	return prepared, nil
}

// orInterrupted returns ErrInterrupted if ctx has ended, and otherwise a step's error. It follows every
// step that may wait, because an interrupted step can fail for a misleading reason or appear to succeed.
func orInterrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ErrInterrupted
	}
	return err
}

// preparer holds the inputs that the stages of the preparation share. Their results are return values.
type preparer struct {
	options  Options
	console  *console
	fleet    fleetDialer
	cleanups *cleanupStack
}

func (p preparer) prepare(ctx context.Context) (*preparedRun, error) {
	k := p.options.Knobs
	plan, err := p.plan(ctx)
	if err != nil {
		return nil, err
	}
	if err := orInterrupted(ctx, p.lockHost(ctx, plan)); err != nil {
		return nil, err
	}
	conn, err := connect(ctx, p.options.Target, plan.hosts)
	if err != nil {
		return nil, err
	}
	p.cleanups.add(func() { conn.closeAfterLoad(k.Config, p.console) })
	if ctx.Err() != nil {
		return nil, ErrInterrupted
	}

	leaders := &leadership{conn: conn, knobs: k, console: p.console}
	vetted, err := p.vetCluster(ctx, plan, conn, leaders)
	if err != nil {
		return nil, err
	}
	ready, err := p.warmCluster(ctx, plan, conn, leaders)
	if err != nil {
		return nil, err
	}
	clients, err := gatherClients(ctx, p.options.Clients, p.fleet, p.cleanups)
	if err := orInterrupted(ctx, err); err != nil {
		return nil, err
	}
	return p.finish(ctx, plan, vetted, ready, clients)
}

// plan interprets the command line, and refuses what this host cannot do.
func (p preparer) plan(ctx context.Context) (runPlan, error) {
	t, k := p.options.Target, p.options.Knobs
	if err := orInterrupted(ctx, resolveKnobs(ctx, k, t, len(p.options.Clients))); err != nil {
		return runPlan{}, err
	}
	p.cleanups.add(terminal.Begin("preparing the run"))
	// Adopting a cluster may change which servers are its nodes, so the hosts are read after it.
	if err := orInterrupted(ctx, adoptExisting(ctx, t, k, p.console.note)); err != nil {
		return runPlan{}, err
	}
	hosts, err := t.Hosts(ctx)
	if err := orInterrupted(ctx, err); err != nil {
		return runPlan{}, err
	}
	if err := t.CheckNonVoters(k.Leader); err != nil {
		return runPlan{}, err
	}
	emulation, err := openEmulation()
	if err != nil {
		return runPlan{}, err
	}
	script, err := readScript(k, len(hosts), emulation.zones(len(hosts), t.Zones()))
	if err != nil {
		return runPlan{}, err
	}
	if err := orInterrupted(ctx, script.findInjector(ctx, p.fleet, p.cleanups)); err != nil {
		return runPlan{}, err
	}
	return runPlan{hosts: hosts, emulation: emulation, script: script}, nil
}

// resolveKnobs interprets the knobs for a run that so many clients share.
func resolveKnobs(ctx context.Context, k *knobs.Knobs, t *target.Target, clients int) error {
	// A later step reports an error in the hosts.
	if hosts, err := t.Hosts(ctx); err == nil && t.OnFleet() && t.ServersHere(hosts) == 0 {
		k.DefaultLanesFor(cores.Available(), clients)
	}
	if err := k.ShareAmong(clients); err != nil {
		return err
	}
	return k.Resolve()
}

// vetCluster waits for a leader, and refuses a cluster on which the run cannot work.
func (p preparer) vetCluster(ctx context.Context, plan runPlan, conn *connection, leaders *leadership) (vetting, error) {
	k := p.options.Knobs
	if err := orInterrupted(ctx, leaders.establish(ctx)); err != nil {
		return vetting{}, err
	}
	if err := sameApply(leaders.nodes, k.WantApply); err != nil {
		return vetting{}, err
	}
	if err := plan.script.fitTo(conn, leaders.nodes, plan.emulation.conditions, &k.Config); err != nil {
		return vetting{}, err
	}
	// The self-test names the mistakes in a server's description, which would also fail the membership check.
	if err := orInterrupted(ctx, conn.selfTest(ctx, k.Config, wantsProbe(k, conn))); err != nil {
		return vetting{}, err
	}
	membershipNote, err := checkMembership(ctx, conn, leaders, k.Degraded)
	if err := orInterrupted(ctx, err); err != nil {
		return vetting{}, err
	}
	readerTrips, err := chooseReaders(ctx, conn.cluster.System, leaders.nodes, &k.Config, p.console.note)
	if err := orInterrupted(ctx, err); err != nil {
		return vetting{}, err
	}
	if k.WantPreload {
		err := checkStateFits(ctx, conn.target, p.fleet, plan.script.allSteps(), k.StateBytes())
		if err := orInterrupted(ctx, err); err != nil {
			return vetting{}, err
		}
	}
	k.Preload = k.WantPreload // the reservation must include it
	if err := orInterrupted(ctx, conn.reserve(ctx, k.Config, p.console.note)); err != nil {
		return vetting{}, err
	}
	return vetting{membershipNote: membershipNote, readerTrips: readerTrips}, nil
}

// warmCluster applies the loads that precede the measured one: the preload and the JIT warm-up.
func (p preparer) warmCluster(ctx context.Context, plan runPlan, conn *connection, leaders *leadership) (*readyCluster, error) {
	k := p.options.Knobs
	if k.WantPreload {
		if err := preloadKeys(ctx, conn, leaders, k.Config, p.console); err != nil {
			return nil, err
		}
		k.Preloaded = true
		// The preload has used up some of the storage.
		if err := orInterrupted(ctx, conn.reserve(ctx, k.Config, p.console.note)); err != nil {
			return nil, err
		}
	}
	if err := checkDurability(conn.target.Reported(leaders.nodes), k.WantDurable, p.console.note); err != nil {
		return nil, err
	}
	hosts, err := reachNodeHosts(conn.target, p.fleet)
	if err := orInterrupted(ctx, err); err != nil {
		return nil, err
	}
	compilers := newCompilers(leaders.nodes, k.StillWarm)
	if k.Settle && compilers.undecided() {
		warmer := jitWarmer{
			conn: conn, leaders: leaders, console: p.console, load: k.Config, wantLeader: k.Leader, conditions: plan.emulation.conditions,
			space: newLogSpace(conn, leaders.nodes, hosts, k.Config, plan.script.allSteps()),
		}
		compilers.result, err = warmer.run(ctx)
		if err := orInterrupted(ctx, err); err != nil {
			return nil, err
		}
	}
	// Both loads write to every Raft group, so idle groups can quiesce only now.
	if err := orInterrupted(ctx, awaitQuiescence(ctx, leaders, k.Config, p.console.note)); err != nil {
		return nil, err
	}
	return &readyCluster{conn: conn, nodes: leaders.nodes, hosts: hosts, compilers: compilers}, nil
}

// finish describes the state from which the load starts, and makes the last changes to the knobs.
func (p preparer) finish(ctx context.Context, plan runPlan, vetted vetting, ready *readyCluster, clients *clients) (*preparedRun, error) {
	k, conn, nodes := p.options.Knobs, ready.conn, ready.nodes
	members := watchMembers(conn, nodes, plan.script.allSteps())
	description, err := describe(conn.target, len(conn.hosts), nodes, k, p.options.ProductFlags(), plan.script, plan.emulation.conditions)
	if err != nil {
		return nil, err
	}
	description.readerTrips, description.membershipNote = vetted.readerTrips, vetted.membershipNote
	base := &description.base
	noteTrafficCost(base.Cluster, k.Config, p.console.note)
	space := newLogSpace(conn, nodes, ready.hosts, k.Config, plan.script.allSteps())
	if err := orInterrupted(ctx, space.checkOpenLoop()); err != nil {
		return nil, err
	}
	if !plan.emulation.delaysSyncs() && !usesSimulatedDisks(plan.script, k.MinSync, k.Warmup) {
		if err := orInterrupted(ctx, measureDisks(&base.Cluster, ready.hosts, k.MeanSize(), k.MinSync)); err != nil {
			return nil, err
		}
	}
	existing := conn.target.IsExisting(nodes)
	logs := newServerLogs(p.fleet, p.options.LockDir, plan.script.injects())
	if !existing {
		logs.mark(ctx)
	}
	if ctx.Err() != nil {
		return nil, ErrInterrupted
	}

	k.First = firstWrite(base.Started)
	if !conn.canCheckHistory(k.Config) {
		k.History = loadgen.NoHistory
	}
	var spareWarmup time.Duration
	if k.Settle && !existing { // an existing cluster gets no more load than the run has announced
		spareWarmup = longestSpareWarmup(k.Config)
	}
	// The other clients get a copy of the Config, so only this client's pacing may change after this.
	hostShare, err := clients.assign(withSpareWarmup(k.Config, spareWarmup), k.WantPace, k.WantIdle)
	if err := orInterrupted(ctx, err); err != nil {
		return nil, err
	}
	// The lanes are placed last, when the servers' start no longer counts as load on the host.
	lanes, err := placeLanes(k, conn, hostShare, plan.emulation.conditions != nil, base.Environment.Virtual(), p.cleanups)
	if err != nil {
		return nil, err
	}
	base.Knobs.PaceReason, base.Knobs.Idle = lanes.placement.Reason, lanes.idlePolicy
	return &preparedRun{
		console: p.console, knobs: k, load: withSpareWarmup(k.Config, spareWarmup), script: plan.script, emulation: plan.emulation,
		cluster: ready, clients: clients, lanes: lanes, members: members, logs: logs, description: description,
	}, nil
}

// firstWrite returns a number below those of a run's writes and above those of all earlier runs.
// Its upper 40 bits count milliseconds since 2026, and the rest exceeds any millisecond's requests.
func firstWrite(now time.Time) uint64 {
	return uint64(max(1, now.UnixMilli()-time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())) << 24
}
