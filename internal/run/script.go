package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/faultrun"
	"raftrig/internal/host/cputime"
	"raftrig/internal/run/starvation"
	"raftrig/loadgen"
	"raftrig/record"
)

// defaultElectionTimeout paces the steps on servers that do not report theirs. No verdict rests on it.
const defaultElectionTimeout = 2 * time.Second

// script is the fault script of a run.
type script struct {
	steps      fault.Script
	injector   *fault.Fleet  // nil if no step needs one
	minWindow  time.Duration // the window ends with the script, but not before this
	stateBytes int64         // the most that the run's keys can hold
	runner     *faultrun.Run
}

// allSteps returns no steps for a nil script.
func (s *script) allSteps() fault.Script {
	if s == nil {
		return nil
	}
	return s.steps
}

// text is the script as a record has it.
func (s *script) text() string {
	if s == nil {
		return ""
	}
	return s.steps.String()
}

// readScript reads -faults, and lengthens the window to the longest that the script may take.
func (r *Run) readScript(context.Context) error {
	k := r.knobs
	if k.Faults == "" {
		return nil
	}
	if k.Mode != loadgen.Open {
		return loadgen.Usagef("FAULTS: requires an open loop: use MODE=open RATE=500")
	}
	steps, err := fault.Read(k.Faults, len(r.hosts))
	if err == nil {
		steps, err = steps.InZones(r.zones())
	}
	if err != nil {
		return loadgen.Usagef("FAULTS: %v", err)
	}
	s := &script{steps: steps, minWindow: k.Measure, stateBytes: k.StateBytes()}
	for _, step := range steps {
		if step.Fault.Kind == fault.Spike {
			s.minWindow = max(s.minWindow, step.At+step.For+faultrun.AfterSpike)
		}
	}
	r.script = s
	return fitWindow(&k.Config, steps, faultrun.Limit(s.stateBytes))
}

// zones returns the zone of each host: the emulated one, or else the fleet's.
func (r *Run) zones() (zones []string) {
	c := r.emulation.conditions
	if c == nil || c.NodeZones == nil {
		return r.target.Zones()
	}
	for i := range r.hosts {
		zones = append(zones, c.ZoneOf(i+1))
	}
	return zones
}

// fitWindow makes the window as long as the script can take if every wait reaches its limit.
// Where that many requests cannot be recorded, it settles for shorter waits.
func fitWindow(c *loadgen.Config, steps fault.Script, limit time.Duration) (err error) {
	const shortestWait = 20 * time.Second
	requested := c.Measure
	for c.Endings = true; ; limit = max(shortestWait, limit*9/10) {
		c.Measure = max(requested, steps.Longest(min(faultrun.Making, limit/2), limit))
		if err = c.Validate(); err == nil || limit == shortestWait {
			return err
		}
	}
}

// findInjector refuses a script whose faults cannot be injected on these hosts.
func (r *Run) findInjector(ctx context.Context) (err error) {
	s, steps := r.script, r.script.allSteps()
	for i, step := range steps {
		kind := step.Fault.Kind
		if !kind.NeedsMaker() || steps[:i].Has(kind) {
			continue
		}
		if s.injector == nil {
			if s.injector, err = r.fleet(); err != nil {
				return loadgen.Usagef("FAULTS: %q: %v", step.Text, err)
			}
			r.onClose(func() { _ = s.injector.Close() })
		}
		if lacks := s.injector.Lacks(ctx, kind); lacks != "" {
			return fmt.Errorf("FAULTS: %q: cannot inject %s here: it requires %s", step.Text, kind, lacks)
		}
	}
	return nil
}

func (r *Run) checkScript(context.Context) error {
	if r.script == nil {
		return nil
	}
	s, k := r.script, r.knobs
	if err := checkSteps(s.steps, k.Rate, r.product, r.cluster.System, r.nodes, r.target.Roster); err != nil {
		return err
	}
	// Only now are the nodes' settings known.
	delays := faultrun.DelaysOf(r.emulation.conditions, r.target.Reported(r.nodes))
	return fitWindow(&k.Config, s.steps, delays.Limit(s.stateBytes, k.Rate, s.steps))
}

// checkSteps refuses a script that this cluster cannot carry out. nodes are its members.
func checkSteps(steps fault.Script, rate int64, product string, sys loadgen.System, nodes []loadgen.NodeStatus, roster *faultrun.Roster) error {
	leader := loadgen.Leading(nodes)
	if leader == nil {
		return errors.New("no node leads, so the script cannot be checked: see the servers' logs")
	}
	if steps.ChangesMembers() && loadgen.Foreign(nodes) != nil {
		return loadgen.Usagef("FAULTS: raftrig never changes the members of an existing cluster: remove the add, remove and replace steps")
	}
	if cluster.Grouped(nodes) && (steps.ChangesMembers() || steps.Has(fault.Transfer) && !steps.IsDefault()) {
		return loadgen.Usagef("FAULTS: with RAFT_GROUPS, a script cannot change the members or transfer the leadership: remove those steps")
	}
	has := loadgen.CapabilitiesOf(sys).Membership
	if steps.ChangesMembers() && (has.Reconfigurer == nil || len(leader.Voters) == 0) {
		return loadgen.Usagef("FAULTS: %s cannot change its members: remove the add, remove and replace steps", product)
	}
	if has.MaxVoters > 0 && steps.Growth() > 0 && len(nodes)+steps.Growth() > has.MaxVoters {
		return loadgen.Usagef("FAULTS: %s supports at most %d voters, and the script requires %d: remove a node before adding one, or lower CLUSTER",
			product, has.MaxVoters, len(nodes)+steps.Growth())
	}
	for _, step := range steps {
		if !faultrun.Supports(sys, step.Fault.Kind) {
			return loadgen.Usagef("FAULTS: %q: %s has no such operation: remove the step", step.Text, product)
		}
	}
	c := fault.Cluster{Spares: roster.Spares(), NonVoters: roster.NonVoters(), Leader: leader.Node}
	for _, n := range nodes {
		if c.Members = append(c.Members, n.Node); n.Err != nil {
			c.Down = append(c.Down, n.Node)
		}
	}
	if err := cmp.Or(steps.Check(c), steps.CheckEffect(c, rate)); err != nil {
		return loadgen.Usagef("FAULTS: %v", err)
	}
	return nil
}

// startScript injects the faults during the load, and ends the window when the script is over.
func (r *Run) startScript(context.Context) (observer, error) {
	s := r.script
	if s == nil {
		return observer{}, nil
	}
	options := r.faultOptions()
	meter := &starvation.Meter{Processes: func() []cputime.Process { return cputime.Processes(r.product) }}
	if !r.target.IsExisting(r.nodes) && !r.target.OnFleet() {
		options.CPU = meter.CPU
	}
	metering, stop := context.WithCancel(context.Background())
	r.onClose(stop)
	s.runner = faultrun.New(options)
	return observer{
		begin: func(origin time.Time) {
			if options.CPU != nil {
				meter.Start(metering, origin)
			}
			s.runner.Start(r.loading, origin, r.load().Warmup, r.rig.Finish)
		},
		windowDue: func(_ time.Time, warmup time.Duration) {
			if r.settling.spare > 0 {
				s.runner.OpensAt(warmup)
			}
		},
		second: func(second record.Second) {
			s.runner.Second(second)
			if second.Second%5 == 0 { // a node may also end by itself
				r.usage.saveServers()
			}
		},
	}, nil
}

func (r *Run) faultOptions() faultrun.Options {
	s, sys, leader := r.script, r.cluster.System, loadgen.Leading(r.nodes)
	o := faultrun.Options{
		System: sys, Nodes: len(r.hosts), Roster: r.target.Roster, Watch: r.changes, Before: r.usage.saveServers,
		Probe: r.groupProbe, Initial: r.nodes,
		Script: s.steps, Maker: s.injector, Least: s.minWindow, StateBytes: s.stateBytes,
		Delays: faultrun.DelaysOf(r.base.Conditions, r.base.Cluster),
		Rate:   r.knobs.Rate, Seed: r.knobs.Seed, Phase: defaultElectionTimeout, Untimed: r.knobs.Untimed,
		Durable: leader != nil && (leader.Durable == record.Written || leader.Durable == record.Synced),
	}
	for _, n := range r.nodes {
		if n.Err != nil {
			o.Down = append(o.Down, n.Node)
		}
	}
	if timeout, err := time.ParseDuration(r.nodes[0].Settings[record.ElectionTimeout]); err == nil {
		o.Phase = timeout
	}
	// A described server rejoins by itself. Its Form sets up and tests the data, which could hide a loss.
	if form := r.target.Product.Form; form != nil && !r.described() {
		o.Form = func(ctx context.Context) error {
			_, err := form(ctx, sys, func(string) {})
			return err
		}
	}
	return o
}

// recordFaults waits until every fault is undone, and records what each has cost.
func (r *Run) recordFaults(ctx context.Context, run *record.Run) {
	if r.script == nil {
		return
	}
	runner := r.script.runner
	if run.Rig.Interrupted {
		run.Faults = runner.Faults()
	} else {
		run.Faults = runner.CheckRun(ctx, run, r.result)
	}
	run.Exits = runner.Exits()
	end := time.Duration((run.Knobs.WarmupS + run.MeasuredS) * 1e9)
	r.result.Run.Lacked = run.Lacked
	run.Tenths = faultrun.Cost(run.Faults, r.result, r.knobs.Config, end)
	runner.GroupCosts(run.Faults, end)
	faultrun.Spikes(run, r.result.Endings)
	addEvents(run, runner.Events())
}
