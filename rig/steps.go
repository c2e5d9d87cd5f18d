package rig

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"raftrig/internal/fault/power"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
)

// step is a command of a product. Its rule in common.mk has the same prerequisites.
type step struct {
	build string   // the target that builds what it needs
	after []string // commands that run first
	run   stepFunc // nil if those do all the work
}

// stepFunc carries out a command with the parts that it takes from an assembly.
type stepFunc func(context.Context, Streams, assembly) error

// restarting is an internal option. It is set during a restart, in which stop keeps the size of the cluster.
var restarting = option.Named("RAFTRIG_AGAIN")

// steps has the commands by name. It is filled in init, because some of them run others.
var steps map[string]step

func init() {
	steps = map[string]step{
		"known":           {build: "programs", run: refuseUnknownOptions},
		"push":            {build: "build", run: ofCluster(ownCluster.push)},
		"start":           {after: []string{"push"}, run: startNodes},
		"up":              {after: []string{"push"}, run: formCluster},
		"stop":            {build: "rig-tools", run: ofCluster(ownCluster.stop)},
		"restart":         {after: []string{"stop", "start"}},
		"clean":           {build: "rig-tools", run: ofCluster(ownCluster.clean)},
		"clean-memory":    {build: "rig-tools", run: ofCluster(ownCluster.cleanMemory)},
		"beside-start":    {build: "build", run: ofSidecar(sidecar.start)},
		"beside-stop":     {build: "rig-tools", run: ofSidecar(sidecar.stop)},
		"beside-logs":     {build: "rig-tools", run: showSidecarLogs},
		"status":          {build: "asker", run: ofCluster(ownCluster.status)},
		"leader":          {build: "asker", run: ofClient(client.leader)},
		"transfer-leader": {build: "asker", run: ofClient(client.transferLeader)},
		"signal":          {build: "rig-tools", run: ofCluster(ownCluster.signal)},
		"logs":            {build: "rig-tools", run: ofCluster(ownCluster.logs)},
		"client":          {build: "measurer", run: loadCluster},
		"diagnose":        {build: "programs", run: diagnoseCluster},
		"verify":          {build: "asker", run: ofClient(client.verify)},
		"conformance":     {build: "programs", run: testConformance},
		"cleanup":         {build: "asker", run: ofClient(client.cleanup)},
		"pull":            {build: "rig-tools", run: ofClient(client.pull)},
		"lacks":           {build: "asker", run: listLacking},
		"agree":           {build: "measurer", run: planOnRunningCluster},
		"stall":           {build: "build", run: planOnRunningCluster},
		"faults":          {build: "build", run: isolateFaults},
		"inject":          {run: planFaults},
		"power":           {build: "buildable", run: isolatePower},
		"power-off":       {run: planPower},
		"timeline":        {build: "rig-tools", run: planTimeline},
	}
	for _, x := range option.Comparisons {
		switch x.Scope {
		case option.RunningCluster:
			steps[x.Name] = step{build: "measurer", run: planOnRunningCluster}
		case option.FreshClusters:
			steps[x.Name] = step{build: "measurer", run: planOnFreshClusters}
		}
	}
}

// buildTargetOf returns the target that builds all that a command and those before it need.
func buildTargetOf(command string) string {
	if slices.Contains([]string{"start", "up", "restart"}, command) {
		return "build"
	}
	return steps[command].build
}

// ofCluster, ofClient and ofSidecar make a step of one part's method.
func ofCluster(method func(ownCluster, context.Context, Streams) error) stepFunc {
	return func(ctx context.Context, s Streams, a assembly) error { return method(a.cluster(), ctx, s) }
}

func ofClient(method func(client, context.Context, Streams) error) stepFunc {
	return func(ctx context.Context, s Streams, a assembly) error { return method(a.client(), ctx, s) }
}

func ofSidecar(method func(sidecar, context.Context, Streams) error) stepFunc {
	return func(ctx context.Context, s Streams, a assembly) error { return method(a.cluster().sidecar, ctx, s) }
}

func showSidecarLogs(ctx context.Context, s Streams, a assembly) error {
	lines, err := logLines(a.described.options)
	if err != nil {
		return err
	}
	return a.cluster().sidecar.logs(ctx, s, lines)
}

// refuseUnknownOptions fails if the command line has an option that nothing would read.
func refuseUnknownOptions(ctx context.Context, _ Streams, a assembly) error {
	d := a.described
	problems, err := option.Selection{Products: []option.Product{d.forOptions()}}.Check(d.line.written)
	if err != nil {
		return UsageError{Err: err}
	}
	for _, problem := range problems {
		if problem.Unknown && !d.template().uses(problem.Name) {
			return UsageError{Err: problem}
		}
	}
	_, err = a.knobs().values(ctx)
	return err
}

func startNodes(ctx context.Context, s Streams, a assembly) error {
	nodes := a.cluster()
	start, err := prepareStart(ctx, s, a.described, nodes.hosts)
	if err != nil {
		return err
	}
	return nodes.start(ctx, s, start)
}

// formCluster is up. Where the nodes form a cluster by themselves, start has run before it and done all.
func formCluster(ctx context.Context, s Streams, a assembly) error {
	if a.described.desc.Client.Form == nil {
		return nil
	}
	nodes := a.cluster()
	start, err := prepareStart(ctx, s, a.described, nodes.hosts)
	if err != nil {
		return err
	}
	return nodes.startAndForm(ctx, s, start)
}

// loadCluster makes one run, or with REPEATS a plan of several.
func loadCluster(ctx context.Context, s Streams, a assembly) error {
	knobs, err := a.knobs().values(ctx)
	if err != nil {
		return err
	}
	nodes := a.cluster()
	if err := nodes.client.pushForLoad(ctx, s); err != nil {
		return err
	}
	_ = nodes.checkCurrent(ctx, s) // it only warns: a single run may well be of the old build
	if a.described.options.Has(option.REPEATS) {
		return a.planner().run(ctx, s, option.OUT)
	}
	return nodes.client.load(ctx, s, knobs)
}

// diagnoseCluster has the client watch the cluster, or search Prometheus for its past.
func diagnoseCluster(ctx context.Context, s Streams, a assembly) error {
	d := a.described
	hasPrometheus, typed := option.PROMETHEUS.Row().Of(d.name), typedOptions(d.options)
	if !hasPrometheus && option.SINCE.Row().Of(d.name) && (typed.Has(option.SINCE) || typed.Has(option.UNTIL)) {
		return exit.Usagef("SINCE and UNTIL select a part of saved logs: add LOGS=FILES")
	}
	if hasPrometheus && slices.ContainsFunc(searchOptions, d.options.Has) {
		return searchPrometheus(ctx, s, d.workspace.Root, d.desc.Client.Program, typed)
	}
	addsLoad := d.options.On(option.FOREIGN)
	d, err := withToolVariables(ctx, s, d, a.hosts(), addsLoad)
	if err != nil {
		return err
	}
	return a.of(d).client().diagnose(ctx, s, addsLoad)
}

func testConformance(ctx context.Context, s Streams, a assembly) error {
	if err := checkConformance(a.described.name, a.described.desc, a.described.options); err != nil {
		return err
	}
	return a.client().conformance(ctx, s)
}

func listLacking(ctx context.Context, s Streams, a assembly) error {
	return a.client().listLacking(ctx, s, a.described.desc.Capabilities)
}

// planOnRunningCluster plans a command for the cluster that is up, which must be of the current build.
func planOnRunningCluster(ctx context.Context, s Streams, a assembly) error {
	if err := checkLogin(a.described.identity, a.described.options); err != nil {
		return err
	}
	if err := a.cluster().checkCurrent(ctx, s); err != nil {
		return err
	}
	if err := a.client().adoptExisting(ctx, s); err != nil {
		return err
	}
	return a.planner().run(ctx, s, option.PerRun()...)
}

func planOnFreshClusters(ctx context.Context, s Streams, a assembly) error {
	return a.planner().runOnFreshClusters(ctx, s)
}

func planTimeline(ctx context.Context, s Streams, a assembly) error {
	return a.planner().runOnRecord(ctx, s, a.described.fromRoot(a.described.outFolder()))
}

// isolateFaults runs the step inject locally in namespaces of its own, beside whatever runs there.
func isolateFaults(ctx context.Context, s Streams, a assembly) error {
	d, private, err := prepareFaults(ctx, a.described)
	if err != nil {
		return err
	}
	return runIsolated(ctx, s, a.of(d), private.Args(), "inject", option.Strings(d.line.canonical))
}

// planFaults is the command faults inside its namespaces.
func planFaults(ctx context.Context, s Streams, a assembly) error {
	d := a.described.forCommand("faults")
	if err := checkLogin(d.identity, d.options); err != nil {
		return err
	}
	return a.of(d).planner().run(ctx, s, option.PerRun()...)
}

// isolatePower runs the step power-off in namespaces of its own, so that it disturbs no running nodes.
func isolatePower(ctx context.Context, s Streams, a assembly) error {
	d := a.described
	if d.desc.Missing != "" || power.Lacks() != "" { // the plan says why it is skipped
		return a.planner().handOver(ctx, s, nil)
	}
	if err := checkPowerDurabilities(d.name, d.offeredDurabilities(ctx)); err != nil {
		return err
	}
	knobs, err := a.knobs().forPlan(ctx)
	if err != nil {
		return err
	}
	return runIsolated(ctx, s, a, []string{"isolate", d.workspace.Root}, "power-off", powerOptions(d, knobs))
}

// planPower is the command power inside its namespaces.
func planPower(ctx context.Context, s Streams, a assembly) error {
	d := a.described.forCommand("power")
	if why := cmp.Or(d.desc.Missing, power.Lacks()); why != "" { // the caller would take a skip for a pass
		return fmt.Errorf("power cannot run in its namespaces: %s", why)
	}
	return a.of(d).planner().run(ctx, s, option.OUT, option.SEED)
}

// runIsolated has a subcommand of bin/fleet create namespaces, and run one of the product's steps there.
func runIsolated(ctx context.Context, s Streams, a assembly, subcommand []string, step string, options []string) error {
	d := a.described
	s, format := formatThroughMake(s, d.options, d.options.Command())
	raftrig := []string{d.workspace.Bin("raftrig"), "make", "-root", d.workspace.Root, "-folder", d.folder, "-goals", "none", step}
	return a.hosts().isolated(ctx, s, slices.Concat(subcommand, raftrig, options, format))
}
