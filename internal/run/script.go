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
	"raftrig/internal/option/knobs"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/record"
)

// defaultElectionTimeout paces the steps on servers that do not report theirs. No verdict rests on it.
const defaultElectionTimeout = 2 * time.Second

// script is the fault script of a run, before it is executed. A run without one has a nil script.
type script struct {
	steps      fault.Script
	injector   *fault.Fleet  // nil if no step needs one
	minWindow  time.Duration // the window ends with the script, but not before this
	stateBytes int64         // the most that the run's keys can hold
}

// allSteps returns no steps for a nil script.
func (s *script) allSteps() fault.Script {
	if s == nil {
		return nil
	}
	return s.steps
}

// injects reports whether any step needs the fleet, rather than only requests to the cluster.
func (s *script) injects() bool { return s != nil && s.injector != nil }

// text is the script as a record has it.
func (s *script) text() string {
	if s == nil {
		return ""
	}
	return s.steps.String()
}

// readScript reads -faults for a cluster with so many hosts in these zones, and lengthens the window to
// the longest that the script may take. It returns nil without -faults.
func readScript(k *knobs.Knobs, hosts int, zones []string) (*script, error) {
	if k.Faults == "" {
		return nil, nil
	}
	if k.Mode != loadgen.Open {
		return nil, about.Option("FAULTS", loadgen.Usagef("FAULTS: requires an open loop: use MODE=open RATE=500"))
	}
	steps, err := fault.Read(k.Faults, hosts)
	if err == nil {
		steps, err = steps.InZones(zones)
	}
	if err != nil {
		return nil, about.Option("FAULTS", loadgen.Usagef("FAULTS: %v", err))
	}
	s := &script{steps: steps, minWindow: k.Measure, stateBytes: k.StateBytes()}
	for _, step := range steps {
		if step.Fault.Kind == fault.Spike {
			s.minWindow = max(s.minWindow, step.At+step.For+faultrun.AfterSpike)
		}
	}
	return s, fitWindow(&k.Config, steps, faultrun.Limit(s.stateBytes))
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

// findInjector connects to the fleet if a step needs it, and refuses faults that its hosts cannot inject.
func (s *script) findInjector(ctx context.Context, dial fleetDialer, cleanups *cleanupStack) (err error) {
	steps := s.allSteps()
	for i, step := range steps {
		kind := step.Fault.Kind
		if !kind.NeedsMaker() || steps[:i].Has(kind) {
			continue
		}
		if s.injector == nil {
			if s.injector, err = dial(); err != nil {
				return about.Option("FAULTS", loadgen.Usagef("FAULTS: %q: %v", step.Text, err))
			}
			cleanups.add(func() { _ = s.injector.Close() })
		}
		if lacks := s.injector.Lacks(ctx, kind); lacks != "" {
			return about.Option("FAULTS", fmt.Errorf("FAULTS: %q: cannot inject %s here: it requires %s", step.Text, kind, lacks))
		}
	}
	return nil
}

// fitTo refuses a script that the cluster cannot carry out. It then fits the load's window again,
// because the script's waits depend on the nodes' settings.
func (s *script) fitTo(conn *connection, nodes []loadgen.NodeStatus, conditions *record.Conditions, load *loadgen.Config) error {
	if s == nil {
		return nil
	}
	t := conn.target
	if err := checkSteps(s.steps, load.Rate, t.Product.Name, conn.cluster.System, nodes, t.Roster); err != nil {
		return err
	}
	delays := faultrun.DelaysOf(conditions, t.Reported(nodes))
	return fitWindow(load, s.steps, delays.Limit(s.stateBytes, load.Rate, s.steps))
}

// checkSteps refuses a script that this cluster cannot carry out. nodes are its members.
func checkSteps(steps fault.Script, rate int64, product string, sys loadgen.System, nodes []loadgen.NodeStatus, roster *faultrun.Roster) error {
	leader := loadgen.Leading(nodes)
	if leader == nil {
		return errors.New("no node leads, so the script cannot be checked: see the servers' logs")
	}
	if steps.ChangesMembers() && loadgen.Foreign(nodes) != nil {
		return about.Option("FAULTS", loadgen.Usagef("FAULTS: raftrig never changes the members of an existing cluster: remove the add, remove and replace steps"))
	}
	if cluster.Grouped(nodes) && (steps.ChangesMembers() || steps.Has(fault.Transfer) && !steps.IsDefault()) {
		return about.Option("FAULTS", loadgen.Usagef("FAULTS: with RAFT_GROUPS, a script cannot change the members or transfer the leadership: remove those steps"))
	}
	has := loadgen.CapabilitiesOf(sys).Membership
	if steps.ChangesMembers() && (has.Reconfigurer == nil || len(leader.Voters) == 0) {
		return about.Option("FAULTS", loadgen.Usagef("FAULTS: %s cannot change its members: remove the add, remove and replace steps", product))
	}
	if has.MaxVoters > 0 && steps.Growth() > 0 && len(nodes)+steps.Growth() > has.MaxVoters {
		return about.Option("FAULTS", loadgen.Usagef("FAULTS: %s supports at most %d voters, and the script requires %d: remove a node before adding one, or lower CLUSTER",
			product, has.MaxVoters, len(nodes)+steps.Growth()))
	}
	for _, step := range steps {
		if !faultrun.Supports(sys, step.Fault.Kind) {
			return about.Option("FAULTS", loadgen.Usagef("FAULTS: %q: %s has no such operation: remove the step", step.Text, product))
		}
	}
	c := fault.Cluster{Spares: roster.Spares(), NonVoters: roster.NonVoters(), Leader: leader.Node}
	for _, n := range nodes {
		if c.Members = append(c.Members, n.Node); n.Err != nil {
			c.Down = append(c.Down, n.Node)
		}
	}
	if err := cmp.Or(steps.Check(c), steps.CheckEffect(c, rate)); err != nil {
		return about.Option("FAULTS", loadgen.Usagef("FAULTS: %v", err))
	}
	return nil
}

// runnerOptions returns the options that follow from the script, the cluster and the knobs. The caller
// adds those that connect the runner to the run's other instruments.
func (s *script) runnerOptions(conn *connection, nodes []loadgen.NodeStatus, k *knobs.Knobs) faultrun.Options {
	sys, leader := conn.cluster.System, loadgen.Leading(nodes)
	o := faultrun.Options{
		System: sys, Nodes: len(conn.hosts), Roster: conn.target.Roster, Initial: nodes,
		Script: s.steps, Maker: s.injector, Least: s.minWindow, StateBytes: s.stateBytes,
		Rate: k.Rate, Seed: k.Seed, Phase: defaultElectionTimeout, Untimed: k.Untimed,
		Durable: leader != nil && (leader.Durable == record.Written || leader.Durable == record.Synced),
	}
	for _, n := range nodes {
		if n.Err != nil {
			o.Down = append(o.Down, n.Node)
		}
	}
	if timeout, err := time.ParseDuration(nodes[0].Settings[record.ElectionTimeout]); err == nil {
		o.Phase = timeout
	}
	// A described server rejoins by itself. Its Form sets up and tests the data, which could hide a loss.
	if form := conn.target.Product.Form; form != nil && !conn.described() {
		o.Form = func(ctx context.Context) error {
			_, err := form(ctx, sys, func(string) {})
			return err
		}
	}
	return o
}
