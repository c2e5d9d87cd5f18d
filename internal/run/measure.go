package run

import (
	"context"

	"raftrig/internal/fault/faultrun"
	"raftrig/internal/render/terminal"
	"raftrig/internal/results/proof"
	"raftrig/internal/run/jit"
	"raftrig/internal/run/metrics"
	"raftrig/internal/run/slo"
	"raftrig/loadgen"
	"raftrig/record"
)

// measuredRun is a run whose load has ended.
type measuredRun struct {
	prepared    *preparedRun
	instruments *instruments
	result      *loadgen.Result
	// record has the rig's figures and what the observers add to every record. It is not judged yet.
	record *record.Run
}

// instruments are the parts that follow the load, and that the checks read afterwards.
type instruments struct {
	warmup  *warmupWatch
	window  *window
	usage   *hostUsage
	output  *output
	metrics *metrics.Server // nil without -metrics
	audit   proof.Audit     // nil if the product has none for this run
	polls   *polls
	probes  probes
	faults  *faults // nil without -faults
	signals *observation
	slo     *slo.Tracker
}

// measure applies the load. An error means that it did not start.
func (p *preparedRun) measure(ctx context.Context, cleanups *cleanupStack) (*measuredRun, error) {
	loading, endLoading := context.WithCancel(ctx) // ends with the load, or with an interrupt
	defer endLoading()
	in, err := p.startInstruments(ctx, cleanups)
	if err != nil {
		return nil, err
	}
	control := new(loadControl)
	events := p.observe(ctx, loading, in, control, cleanups)

	options := events.rigOptions()
	options.Setup = p.lanes.setUp
	if stalls := in.signals.stalls; stalls != nil {
		options.Stalled = stalls.Note
	}
	p.clients.share(&options)
	rig, err := loadgen.New(p.load, events.dialer(p.cluster.conn.dial), options)
	if err != nil {
		return nil, err
	}
	control.rig = rig
	if ctx.Err() != nil {
		return nil, ErrInterrupted
	}
	events.planned(events.assemble(rig.Plan()))
	p.lanes.placement.ConfineProcess()
	limitMemory()
	restoreSignals := stopOnInterrupt(rig, p.console.note)
	defer context.AfterFunc(ctx, rig.Stop)() // for a signal that came just before

	result, err := rig.Run()

	events.drained()
	restoreSignals()
	cleanups.add(collectEagerly())
	terminal.Step("safety check")
	endLoading()
	in.polls.stop()
	if err != nil {
		return nil, err
	}
	return &measuredRun{prepared: p, instruments: in, result: result, record: events.assemble(result)}, nil
}

// startInstruments acquires what the instruments need, such as files, ports and connections.
func (p *preparedRun) startInstruments(ctx context.Context, cleanups *cleanupStack) (*instruments, error) {
	k, conn, nodes, hosts, base := p.knobs, p.cluster.conn, p.cluster.nodes, p.cluster.hosts, p.description.base
	scripted := p.script != nil
	servers := serverReader{hosts: hosts, existing: conn.target.IsExisting(nodes)}
	if p.load.SpareWarmup > 0 && jit.Present(nodes) && !p.cluster.compilers.knownCold() {
		servers.status = conn.cluster.Ask
	}
	in := &instruments{
		warmup: newWarmupWatch(p.load, scripted, servers.read, p.logSpace().warmupLimit(p.load.SpareWarmup)),
		window: newWindow(conn.cluster, nodes, base.Cluster, k.Measure, p.script.injects()),
		usage:  newHostUsage(hosts, conn, nodes),
		slo:    slo.NewTracker(k.SLO, k.Config, k.EndMissed && !scripted), // a script always runs to its end
	}

	// The output can refuse the run, so it precedes the instruments that write to the cluster.
	var err error
	if in.output, err = openOutput(k, base, cleanups); err != nil {
		return nil, err
	}
	if in.metrics, err = serveMetrics(ctx, k.MetricsPort, nodes[0].Addr, k.Mode, p.console, cleanups); err != nil {
		return nil, err
	}
	if in.audit, err = startAudit(conn, k.Config, scripted, cleanups); err != nil {
		return nil, err
	}
	in.polls = startPolls(conn.cluster.System, nodes, k.Config, scripted, p.members)
	cleanups.add(in.polls.stop)
	if in.probes, err = openProbes(conn, k, cleanups); err != nil {
		return nil, err
	}
	if scripted {
		options := p.script.runnerOptions(conn, nodes, k)
		options.Watch, options.Probe, options.Before = p.members, in.probes.groups, in.usage.saveServers
		options.Delays = faultrun.DelaysOf(base.Conditions, base.Cluster)
		in.faults = newFaults(options, hosts.product, conn.serversAreLocal(nodes), cleanups)
	}
	in.signals = newObservation(ctx, conn.can.Observation.Survey)
	if k.Observe {
		sources := signalSources{conn: conn, nodes: nodes, hosts: hosts, emulation: p.emulation, polls: in.polls}
		in.signals.follow(sources, p.lanes.placement.RealTime)
	}
	return in, nil
}

// observe lists the observers in the order in which each event reaches them. loading ends with the load.
func (p *preparedRun) observe(ctx, loading context.Context, in *instruments, control *loadControl, cleanups *cleanupStack) *observers {
	k, conn, nodes := p.knobs, p.cluster.conn, p.cluster.nodes
	events := new(observers)
	events.list = []observer{
		// These describe the run, and later observers add to their part of the record.
		{annotate: p.description.annotate},
		{annotate: p.lanes.annotate},
		{annotate: func(run *record.Run) { run.Lacked = lacked(k, conn, nodes, in.probes.nodes) }},

		// It precedes the others that follow events, so that windowDue always precedes windowOpens.
		in.warmup.observer(loading, control, p.clients, events),

		// At both ends of the window the emulator is read first, because busy nodes are slow to
		// answer. The hosts' counters are read between the two status requests, so that they do not
		// include the cost of either, but they do not wait for a slow reply.
		p.emulation.observer(),
		in.window.openingObserver(ctx),
		in.usage.observer(),

		p.clients.observer(in.usage.addClient),
		in.output.observer(),
		metricsObserver(in.metrics),
		auditObserver(in.audit),
		in.polls.observer(),
		in.probes.observer(control.stop), // before the faults, so that the probes see the first one
		in.faults.observer(loading, p.load, control.finish),
		in.signals.observer(), // after the hosts, so that the nodes' cost excludes its last reading
		newProgress(p.console, k.Config, p.script, in.faults, cleanups).observer(),
		p.logSpace().guard(loading, control.stop),

		in.window.closingObserver(ctx),
		p.cluster.compilers.observer(loading, conn.cluster, k.Warmup),
		sloObserver(in.slo, control.finish),
	}
	return events
}

func (p *preparedRun) logSpace() logSpace {
	return newLogSpace(p.cluster.conn, p.cluster.nodes, p.cluster.hosts, p.knobs.Config, p.script.allSteps())
}
