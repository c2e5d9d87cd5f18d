package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"raftrig/fault"
	"raftrig/internal/load/observe"
	"raftrig/internal/load/safety"
	"raftrig/internal/text/secret"
	"raftrig/internal/text/terminal"
	"raftrig/loadgen"
	"raftrig/loadgen/faults"
	"raftrig/loadgen/join"
	"raftrig/record"
)

// checkpointEvery is how many seconds a crash can cost.
const checkpointEvery = 10

var errInterrupted = errors.New("interrupted before the run began: nothing was measured")

// load is the run: check everything that can be checked before the first
// request, run, and write down what came of it whatever happens.
func (c *command) load(ctx context.Context, args []string) error {
	if invitation := os.Getenv(join.Env); invitation != "" {
		return c.join(ctx, args, invitation)
	}
	var k knobs
	c.register(&k)
	asJSON, addrs := c.loadFlags()
	if err := c.parse(args); err != nil {
		return err
	}
	c.defaultLanes(&k, *addrs)
	all, err := k.splitClients(*addrs)
	if err != nil {
		return err
	}
	if err := k.resolve(c.flags, c.product); err != nil {
		return err
	}
	defer terminal.Begin("preparing the run")()
	if err := c.adopt(ctx, &k); err != nil {
		return err
	}
	hosts, err := c.hostList()
	if err != nil {
		return err
	}
	if err := c.checkNonVoters(k.leader); err != nil {
		return err
	}
	byFleet := sync.OnceValues(fault.ByFleet)
	script, err := k.openScript(ctx, len(hosts), byFleet)
	if err != nil {
		return err
	}
	defer script.close()
	unlock, err := c.lockHost(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer c.closeAfter(k.Config, sys)
	nodes, err := c.prepare(ctx, sys, &k)
	if err == nil {
		err = script.check(c.product.Name, sys, nodes, c.roster)
	}
	var trips map[int]time.Duration
	if err == nil {
		trips, err = c.chooseReaders(ctx, sys, nodes, &k)
	}
	if err == nil {
		err = c.checkRoom(ctx, &k, script.all(), byFleet)
	}
	if k.Preload = k.preload; err == nil {
		err = reserve(ctx, sys, k.Config, c.note)
	}
	if err == nil && k.preload {
		nodes, err = c.preload(ctx, sys, &k)
		if k.Preloaded = true; err == nil { // less room is left now
			err = reserve(ctx, sys, k.Config, c.note)
		}
	}
	durable := clusterOf(c.product.Name, c.topology, nodes).Durable
	if err == nil && durable != "" && k.durable != "" && k.durable != durable {
		err = loadgen.Usagef("the nodes run with DURABLE=%s, not %s: make stop up DURABLE=%[2]s", durable, k.durable)
	}
	var fleet *fault.Fleet
	if err == nil && c.machines != "" { // it has the hosts, and this run
		fleet, err = byFleet()
	}
	compilers := newCompilers(nodes)
	if err == nil && k.warmJIT.on && compilers.undecided() {
		fits := newWatch(c.product.Name, nodes, hosts, c.topology == "netns", fleet).space(sys, durable, k.Config)
		nodes, err = c.warm(ctx, sys, &k, compilers, fits, *asJSON)
	}
	if ctx.Err() != nil {
		return errInterrupted
	}
	if err != nil {
		return err
	}

	defer all.close()
	if err := all.gather(ctx, byFleet); ctx.Err() != nil {
		return errInterrupted
	} else if err != nil {
		return err
	}

	if c.roster == nil && script.all().ChangesMembers() {
		c.roster = faults.NewRoster(numbers(nodes), nil)
	}
	c.changes = c.roster.Watch(nodes, len(hosts))
	base := record.Run{Schema: record.Schema, Product: c.product.Name, Started: time.Now(), Script: script.String()}
	base.Cluster = clusterOf(c.product.Name, c.topology, nodes)
	if len(hosts) > len(nodes) {
		base.Cluster.Addresses = len(hosts)
	}
	if k.preload {
		base.Cluster.StateBytes = k.StateBytes()
	}
	if err := c.describe(base.Cluster.Nodes, &base.Cluster, len(hosts)); err != nil {
		return err
	}
	c.estimateTraffic(base.Cluster, k.Config)
	watch := newWatch(c.product.Name, nodes, hosts, c.topology == "netns", fleet)
	if err := watch.checkSpace(sys, base.Cluster.Durable, k.Config); err != nil {
		return err
	}
	emulated, err := openEmulation()
	if err != nil {
		return err
	}
	base.Conditions = emulated.conditions
	inMemory := script != nil && k.minSync == 0 && k.Warmup == 0 || script.all().Has(fault.PowerOff) // such disks are not worth measuring
	if base.Cluster.Durable == record.Synced && !emulated.delaysSyncs() && !inMemory {
		if err := watch.measureDisks(base.Cluster.Nodes, k.MeanSize(), k.minSync); err != nil {
			return err
		}
	}
	base.Environment = record.HostEnvironment()
	before := loadgen.Leading(nodes)
	if before != nil {
		base.AppliedBefore = before.Count
	}
	base.Knobs.Product = secret.Settings(c.productKnobs())
	k.First = firstWrite(base.Started)
	if _, tells := sys.(loadgen.Inspector); !tells && k.Reads == 0 {
		k.History = loadgen.NoHistory // nothing to hold it against
	}
	if err := all.assign(&k); err != nil {
		return err
	}
	// Only now, for the kernel's load has settled since the servers started.
	spot := place(k.pace, isUrgent(k.Config, emulated.conditions != nil), k.Lanes/len(all.addrs), c.serversHere(hosts), all.beside)
	k.Pace = spot.pace
	base.Knobs.PaceReason = spot.reason

	idle, release, err := awake(k.idle, base.Environment.Virtual())
	if err != nil {
		return err
	}
	defer release()
	base.Knobs.Idle = idle

	out, err := openOutput(&k, base)
	if err != nil {
		return err
	}
	defer out.close()
	live := newLive(c.stderr, c.product.Name, k.Config)
	live.json = *asJSON
	figures, err := k.serve(c.product.Name, nodes)
	if err != nil {
		return err
	}
	defer lastScrape(ctx, figures, live)
	logs := followLogs(sys, nodes, k.Warmup+k.Measure, script == nil, c.changes)
	defer logs.close()
	observed := observation{cluster: observe.Cluster{Hosts: hosts, Nodes: nodes}}
	if k.observe {
		observed.sources = c.sources(sys, observed.cluster, emulated, logs)
		if fleet != nil && !c.isExisting(nodes) {
			observed.fleet = watch
		}
	}
	var mu sync.Mutex // of base.Cluster: checkpoints read it beside the window's boundaries
	// finish puts together what the rig measured and what it cannot know.
	finish := func(res *loadgen.Result) *record.Run {
		mu.Lock()
		defer mu.Unlock()
		run := res.Run
		run.Product, run.Cluster, run.Environment, run.AppliedBefore = base.Product, base.Cluster, base.Environment, base.AppliedBefore
		run.Knobs.Product, run.Knobs.PaceReason, run.Knobs.Idle = base.Knobs.Product, base.Knobs.PaceReason, base.Knobs.Idle
		run.Knobs.Preload, run.Conditions = k.preload, base.Conditions
		if k.leader > 1 {
			run.Knobs.Leader = k.leader
		}
		for i, r := range run.Readers {
			run.Readers[i].RoundTripUS = float64(trips[r.Node]) / 1e3
		}
		run.Rig.RealTime = spot.realTime.Load()
		run.Events = logs.events(&run)
		all.describe(&run, watch)
		if run.Script = base.Script; script != nil {
			run.Knobs.MeasureS = script.least.Seconds()
		}
		return &run
	}
	begin, second := func(time.Time) {}, func(s record.Second) {
		live.second(s)
		figures.Second(s)
		k.second(s)
	}
	scripted, over := context.WithCancel(ctx)
	defer over()
	k.begin(k.Config)
	var rig *loadgen.Rig
	audited, err := k.prepareSafety(sys)
	if err != nil {
		return err
	}
	defer audited.finish()
	var probe *safety.Probe
	if k.probes(c.product) {
		if probe, err = safety.NewProbe(sys, len(hosts), k.Config); err != nil {
			return err
		}
		defer probe.Close()
	}
	if script != nil {
		live.follow(script)
		script.prepare(c.product, nodes, faults.Options{System: sys, Nodes: len(hosts), Roster: c.roster, Watch: c.changes, Rate: k.Rate, Before: watch.note})
		second = func(s record.Second) {
			live.second(s)
			figures.Second(s)
			script.run.Second(s)
			if s.Second%5 == 0 { // a node that ends by itself takes its counters along
				watch.note()
			}
		}
		begin = func(started time.Time) {
			script.begun = true
			probe.Start(started)
			script.run.Start(scripted, started, k.Warmup, rig.Finish)
		}
	}
	options := loadgen.Options{
		Second: second,
		Begin: func(started time.Time) {
			audited.start(started)
			logs.begin(started)
			begin(started)
			observed.start(started.Add(k.Warmup))
			compilers.observe(scripted, k.Warmup, func() []loadgen.NodeStatus { return c.ask(scripted, sys) })
		},
		Interval: func(from, to time.Time, h loadgen.Histograms) {
			out.interval(from, to, h)
			logs.interval(from, to, h.Latency)
			figures.Interval(h.Latency, h.Lag)
			if k.interval(h.Latency, h.Reads()) {
				rig.Finish()
			}
		},
		Checkpoint: func(res *loadgen.Result) {
			run := finish(res)
			run.Verdict = record.Verdict{Limits: k.limits.Map(), Reasons: []record.Reason{{
				Code: "interrupted", Text: "the client exited unexpectedly: this is a partial record",
			}}}
			out.checkpoint(run)
		},
		CheckpointEvery: checkpointEvery,
		Setup:           spot.setup,
		BeforeMeasure: func() {
			emulated.read() // first, because busy nodes are slow to answer
			nodes = c.ask(context.Background(), sys)
			watch.look(0)
			mu.Lock()
			defer mu.Unlock()
			base.Cluster.LeaderBefore, base.Cluster.TermBefore = leader(nodes)
			missed(&base.Cluster, nodes, nil)
		},
		AfterMeasure: func() {
			emulated.read()
			watch.look(1)
			observed.watch.Close() // after look, so that the nodes' cost excludes the last reading
			live.drain()
			after := c.ask(context.Background(), sys)
			mu.Lock()
			defer mu.Unlock()
			base.Cluster.LeaderAfter, base.Cluster.TermAfter = leader(after)
			compilers.opened, compilers.closed = nodes, after
			missed(&base.Cluster, after, loadgen.Leading(nodes))
		},
	}
	all.share(&options)
	rig, err = loadgen.New(k.Config, leadersTold(figures, c.membersOnly(sys.Dial)), options)
	if err != nil {
		return err
	}
	if ctx.Err() != nil {
		return errInterrupted
	}
	figures.Run(finish(rig.Plan()))
	spot.apply()
	limitMemory()
	stopped := interruptible(rig, live)
	defer context.AfterFunc(ctx, rig.Stop)() // for a signal that came just before
	live.begin()
	res, err := rig.Run()
	emulated.read()
	stopped()
	defer collectEagerly()()
	terminal.Step("safety check")
	over()
	logs.close()
	if err != nil {
		return err
	}
	probe.Finish(res.History)
	if c.product.Keyless && res.History != nil {
		res.History.Keys = 0 // -keys only sized the preload
	}
	run := finish(res)
	script.finish(k.Config, res, run)
	script.addDead(run, byFleet)
	run.Cluster.Nodes = slices.Clone(run.Cluster.Nodes)
	observed.finish(run, k.window)
	logs.addStalls(run)
	run.Upkeep = logs.latency.Result(run)
	c.addMembers(ctx, sys, run, watch, hosts)
	c.countOtherWrites(ctx, sys, before, run)
	out.evidence = k.checkSafety(ctx, sys, c.roster.Members(), res.History, audited, run)
	run.Hosts = watch.shares(&run.Cluster)
	script.checkLiveness(res, run)
	run.Emulation = emulated.account(len(hosts))
	run.JIT = compilers.judge(run, k.Warmup)
	run.SLO = k.judge(run, res.Latency, res.Histograms.Reads())
	run.Verdict = loadgen.Judge(run, k.limits)
	run.Verdict.Notes = append(run.Verdict.Notes, k.window.Notes(run)...)
	addDiagnosis(run)
	figures.Finish(run)

	// The record before the summary: a reader of stdout may be gone.
	terminal.Step("writing the record")
	where, outErr := out.finish(run, res)
	terminal.Step("")
	if *asJSON && where != "" {
		live.progress(record.Progress{Record: where})
	}
	err = c.summary(c.stdout, run)
	if where != "" && err == nil && c.flags.Name() == "" { // not within another command
		_, err = fmt.Fprintln(c.stdout, "single run; use REPEATS=5 to measure run-to-run variation")
	}
	if where != "" && err == nil {
		_, err = fmt.Fprintf(c.stdout, "record:  %s\n", where)
	}
	if out.page != "" && err == nil {
		_, err = fmt.Fprintf(c.stdout, "linearizability violation diagram: %s\n", out.page)
	}
	if out.evidence != "" && where != "" && err == nil {
		_, err = fmt.Fprintf(c.stdout, "evidence: %s\n", evidencePath(where))
	}
	err = cmp.Or(c.writeResult(run), err)
	if outErr != nil {
		if where == "" && c.result == nil {
			// Nowhere to write: what was measured goes where it can be seen.
			outErr = errors.Join(outErr, record.Print(c.stdout, run))
		}
		return outErr
	}
	if err != nil {
		return fmt.Errorf("the summary could not be printed: %w; the record is %s", err, where)
	}
	if run.Rig.Fault != "" {
		return errors.New(run.Rig.Fault)
	}
	if err := run.Unrecovered(); err != nil {
		return err
	}
	switch {
	case run.Missed():
		return errMissed
	case !run.Verdict.Valid:
		return errInvalid
	}
	return nil
}

// firstWrite is below the numbers of a run's writes and above those of all earlier
// ones: milliseconds since 2026 in the upper 40 bits, and more room below than a
// millisecond has requests.
func firstWrite(now time.Time) uint64 {
	return uint64(max(1, now.UnixMilli()-time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())) << 24
}

// prepare sees that the cluster answers and that the asked-for node leads.
func (c *command) prepare(ctx context.Context, sys loadgen.System, k *knobs) ([]loadgen.NodeStatus, error) {
	began := time.Now()
	nodes := c.ask(ctx, sys)
	if down(nodes) != nil && !k.degraded && time.Since(began) >= statusTimeout { // silent, and perhaps only slow
		nodes, _ = c.await(ctx, sys, transferTimeout, func(n []loadgen.NodeStatus) bool { return down(n) == nil })
	}
	if err := down(nodes); err != nil && !k.degraded {
		return nil, c.adviseDown(err)
	}
	if loadgen.Leading(nodes) == nil {
		var ok bool
		if nodes, ok = c.await(ctx, sys, transferTimeout, func(n []loadgen.NodeStatus) bool { return loadgen.Leading(n) != nil }); !ok {
			if err := down(nodes); err != nil && c.endpoints != "" {
				return nil, fmt.Errorf("no member that is reachable from here leads (%w): add a reachable address of each running member to ENDPOINTS", err)
			}
			return nil, fmt.Errorf("no node leads after %v: a majority must be running; see the servers' logs", transferTimeout)
		}
	}
	if n := loadgen.Foreign(nodes); n != nil && !k.Foreign {
		writes := k.writes(c.product)
		if k.probes(c.product) {
			writes += fmt.Sprintf(", and to %d more for the fault run's probe", safety.ProbeKeys)
		}
		return nil, loadgen.Usagef("node %d at %s belongs to an existing cluster: FOREIGN=1 (-foreign) writes there, to %s", n.Node, n.Addr, writes)
	}
	if highest := nodes[len(nodes)-1].Node; k.leader > highest {
		return nil, loadgen.Usagef("-leader %d: the cluster has nodes 1 to %d", k.leader, highest)
	}
	if k.leader == 0 || loadgen.Leading(nodes).Node == k.leader || loadgen.StatusOf(nodes, k.leader).Err != nil {
		return nodes, nil
	}
	if _, err := c.lead(ctx, sys, k.leader); err != nil {
		if errors.Is(err, errors.ErrUnsupported) {
			if !k.leaderFixed { // a preload and a JIT warm-up prepare again
				c.note(fmt.Sprintf("node %d leads instead of node %d, because this cluster cannot transfer its leadership", loadgen.Leading(nodes).Node, k.leader))
			}
			k.leaderFixed = true
			return nodes, nil
		}
		return nil, fmt.Errorf("%w (-leader 0 accepts any leader)", err)
	}
	nodes, ok := c.await(ctx, sys, transferTimeout, func(n []loadgen.NodeStatus) bool { return loadgen.Leading(n) != nil })
	if !ok {
		return nil, fmt.Errorf("no node leads %v after the transfer: see the servers' logs", transferTimeout)
	}
	return nodes, nil
}

// leader and its term; node 0 when none leads.
func leader(nodes []loadgen.NodeStatus) (node int, term uint64) {
	if l := loadgen.Leading(nodes); l != nil {
		return l.Node, l.Term
	}
	return 0, 0
}

// missed notes which nodes do not take part, of those that answered before the run: one
// does not answer, as when it is frozen, or has applied, now that the window is over, less
// than half of what the leader did while it was open. opened is that leader as it opened.
func missed(c *record.Cluster, nodes []loadgen.NodeStatus, opened *loadgen.NodeStatus) {
	const late = 10                 // entries that a follower may not have heard of yet, however few there are
	c.Nodes = slices.Clone(c.Nodes) // checkpoints read the old ones
	var most uint64
	for _, n := range nodes {
		most = max(most, n.Applied)
	}
	for _, n := range nodes {
		switch was := c.Node(n.Node); {
		case was == nil || was.Err != "" || was.Absent != "":
		case n.Err != nil:
			was.Absent = n.Err.Error()
		case opened != nil && !n.Foreign && (n.Applied < opened.Applied || 2*(n.Applied+late) < opened.Applied+most):
			was.Absent = fmt.Sprintf("node %d had applied the log up to %d when the window closed, and the leader up to %d, or %d when it opened",
				n.Node, n.Applied, most, opened.Applied)
		}
	}
}

func clusterOf(product, topology string, nodes []loadgen.NodeStatus) record.Cluster {
	c := record.Cluster{Topology: topology, Emulated: topology == "netns", Foreign: loadgen.Foreign(nodes) != nil}
	if !c.Foreign {
		_ = json.Unmarshal([]byte(os.Getenv("RAFTRIG_SERVER_OPTIONS")), &c.Options) // unknown unless fleet sets it
	}
	var durable []string
	for _, n := range nodes {
		if n.Durable != "" {
			durable = append(durable, n.Durable)
		}
		node := record.Node{ID: n.Node, Addr: n.Addr, Version: n.Version, Settings: secret.Settings(n.Settings), Build: n.Build}
		if n.Err != nil {
			node.Err = secret.Hide(n.Err.Error())
		}
		c.Nodes = append(c.Nodes, node)
	}
	slices.Sort(durable)
	c.Durable = strings.Join(slices.Compact(durable), " and ")
	if l := loadgen.Leading(nodes); l != nil {
		c.LeaderBefore, c.TermBefore = l.Node, l.Term
		c.LeaderAfter, c.TermAfter = l.Node, l.Term
		c.Log = l.Log
		if l.Version != "" {
			c.Versions = map[string]string{product: l.Version}
		}
	}
	return c
}

// describe adds what the fleet knows of the nodes.
func (c *command) describe(nodes []record.Node, cluster *record.Cluster, addresses int) error {
	for i, n := range nodes {
		nodes[i].NonVoter = slices.Contains(c.roster.NonVoters(), n.ID)
	}
	if c.zones != "" {
		zones := strings.Split(c.zones, ",")
		if len(zones) != addresses {
			return loadgen.Usagef("-zones %q: expected one zone per node, separated by commas", c.zones)
		}
		for i, n := range nodes {
			nodes[i].Zone = zones[n.ID-1]
		}
	}
	if c.rtt != "" {
		cluster.RTT = new(record.RTT)
		if err := json.Unmarshal([]byte(c.rtt), cluster.RTT); err != nil {
			return loadgen.Usagef("-rtt %q: not what fleet rtt -json prints: %v", c.rtt, err)
		}
	}
	if c.machines != "" {
		var hosts []*record.Environment
		if err := json.Unmarshal([]byte(c.machines), &hosts); err != nil || len(hosts) != addresses {
			return loadgen.Usagef("-machines: expected an array with the output of fleet host for each node")
		}
		for i, n := range nodes {
			nodes[i].Host = cmp.Or(hosts[n.ID-1], new(record.Environment))
		}
	}
	return nil
}

// loadFlags are those of a run that are no knobs.
func (c *command) loadFlags() (asJSON *bool, clients *string) {
	return c.flags.Bool("json", false, "report each second and the record's path on stderr as JSON"),
		c.flags.String("clients", "", "private `addresses` of all clients that share the run, this one's first; fleet client starts the others")
}

// productKnobs are the flags that the product registered, with their values.
func (c *command) productKnobs() map[string]string {
	values := map[string]string{}
	for _, name := range c.own {
		values[name] = c.flags.Lookup(name).Value.String()
	}
	return values
}

// limitMemory bounds a client that allocates faster than the rig's scheduled collections free.
func limitMemory() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(2 << 30)
	}
}

// collectEagerly keeps the analysis of a run from doubling the client's memory. Its data has
// few pointers, so that collections are cheap.
func collectEagerly() (restore func()) {
	percent := debug.SetGCPercent(25)
	runtime.GC()
	return func() { debug.SetGCPercent(percent) }
}

// interruptible makes the first signal stop the load, and the second cut the
// drain short. The returned function gives the signals back.
func interruptible(rig *loadgen.Rig, live *live) func() {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	done := make(chan struct{})
	go func() {
		for first := true; ; first = false {
			select {
			case <-done:
				return
			case <-signals:
			}
			if first {
				signal.Ignore(syscall.SIGPIPE) // the output's reader may have ended too, and the record is not written yet
				live.note("stopping: waiting for the last replies; press Ctrl-C again to exit now")
				rig.Stop()
			} else {
				rig.Abort()
			}
		}
	}()
	return func() {
		signal.Stop(signals)
		close(done)
	}
}
