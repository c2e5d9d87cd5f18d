package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/fault"
	"raftrig/internal/check"
	"raftrig/internal/load/liveness"
	"raftrig/internal/load/safety"
	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/loadgen/faults"
	"raftrig/record"
)

// electionTimeout is that of servers which do not tell theirs.
const electionTimeout = 2 * time.Second

// script is what -faults asks for, and who makes it.
type script struct {
	steps fault.Script
	maker *fault.Fleet // nil where none is needed
	least time.Duration
	run   *faults.Run
	ctx   context.Context // ends when the user interrupts
	begun bool
	rate  int64
	seed  uint64
	state int64 // the most that the run's keys can hold, in bytes
}

// openScript reads the script of a run, and sees that this place can make its faults. The
// window is then as long as that may take at most, and ends with the script, but not
// before -measure. It is nil without a script.
func (k *knobs) openScript(ctx context.Context, nodes int, byFleet func() (*fault.Fleet, error)) (*script, error) {
	if k.faults == "" {
		return nil, nil
	}
	if k.Mode != loadgen.Open {
		return nil, loadgen.Usagef("-faults: requires an open loop: use MODE=open RATE=500")
	}
	steps, err := fault.Read(k.faults, nodes)
	if err != nil {
		return nil, loadgen.Usagef("-faults: %v", err)
	}
	s := &script{steps: steps, least: k.Measure, ctx: ctx, rate: k.Rate, seed: k.Seed}
	for _, step := range steps {
		if step.Fault.Kind == fault.Spike {
			s.least = max(s.least, step.At+step.For+faults.AfterSpike)
		}
	}
	s.state = k.StateBytes()
	if err := k.fitWindow(steps, faults.Limit(s.state)); err != nil {
		return nil, err
	}
	for i, step := range steps {
		kind := step.Fault.Kind
		if !kind.NeedsMaker() || slices.ContainsFunc(steps[:i], func(x fault.Step) bool { return x.Fault.Kind == kind }) {
			continue
		}
		if s.maker == nil {
			if s.maker, err = byFleet(); err != nil {
				return nil, loadgen.Usagef("-faults: %q: %v", step.Text, err)
			}
		}
		if lacks := s.maker.Lacks(ctx, kind); lacks != "" {
			s.close()
			return nil, fmt.Errorf("-faults: %q: cannot inject %s here: it requires %s", step.Text, kind, lacks)
		}
	}
	return s, nil
}

// fitWindow makes the window as long as the script can take if every wait reaches its limit.
// Where that many requests cannot be recorded, it settles for shorter waits.
func (k *knobs) fitWindow(steps fault.Script, limit time.Duration) (err error) {
	const shortestWait = 20 * time.Second
	least := k.Measure
	for k.Endings = true; ; limit = max(shortestWait, limit*9/10) {
		k.Measure = max(least, steps.Longest(min(faults.Making, limit/2), limit))
		if err = k.Validate(); err == nil || limit == shortestWait {
			return err
		}
	}
}

// check refuses a script that this cluster cannot carry out. nodes are its members.
func (s *script) check(product string, sys loadgen.System, nodes []loadgen.NodeStatus, roster *faults.Roster) error {
	if s == nil {
		return nil
	}
	leader := loadgen.Leading(nodes)
	if leader == nil {
		return errors.New("no node leads, so the script cannot be checked: see the servers' logs")
	}
	if s.steps.ChangesMembers() && loadgen.Foreign(nodes) != nil {
		return loadgen.Usagef("-faults: raftrig never changes the members of an existing cluster: remove the add, remove and replace steps")
	}
	if _, can := sys.(loadgen.Reconfigurer); s.steps.ChangesMembers() && (!can || len(leader.Voters) == 0) {
		return loadgen.Usagef("-faults: %s cannot change its members: remove the add, remove and replace steps", product)
	}
	if l, ok := sys.(loadgen.VoterLimiter); ok && s.steps.Growth() > 0 && len(nodes)+s.steps.Growth() > l.MaxVoters() {
		return loadgen.Usagef("-faults: %s supports at most %d voters, and the script requires %d: remove a node before adding one, or lower CLUSTER",
			product, l.MaxVoters(), len(nodes)+s.steps.Growth())
	}
	for _, step := range s.steps {
		if !faults.Supports(sys, step.Fault.Kind) {
			return loadgen.Usagef("-faults: %q: %s has no such operation: remove the step", step.Text, product)
		}
	}
	c := fault.Cluster{Spares: roster.Spares(), NonVoters: roster.NonVoters(), Leader: leader.Node}
	for _, n := range nodes {
		if c.Members = append(c.Members, n.Node); n.Err != nil {
			c.Down = append(c.Down, n.Node)
		}
	}
	if err := cmp.Or(s.steps.Check(c), s.steps.CheckEffect(c, s.rate)); err != nil {
		return loadgen.Usagef("-faults: %v", err)
	}
	return nil
}

// all returns the steps; none without a script.
func (s *script) all() fault.Script {
	if s == nil {
		return nil
	}
	return s.steps
}

func (s *script) close() {
	if s != nil && s.maker != nil {
		_ = s.maker.Close()
	}
}

// String is the script as a record has it.
func (s *script) String() string {
	if s == nil {
		return ""
	}
	return s.steps.String()
}

// prepare completes o and makes the run of the script, on these members.
func (s *script) prepare(p loadgen.Product, nodes []loadgen.NodeStatus, o faults.Options) {
	sys, leader := o.System, loadgen.Leading(nodes)
	o.Script, o.Maker, o.Least, o.Phase, o.StateBytes = s.steps, s.maker, s.least, electionTimeout, s.state
	o.Seed = s.seed
	o.Durable = leader != nil && (leader.Durable == record.Written || leader.Durable == record.Synced)
	for _, n := range nodes {
		if n.Err != nil {
			o.Down = append(o.Down, n.Node)
		}
	}
	if t, err := time.ParseDuration(nodes[0].Settings["election-timeout"]); err == nil {
		o.Phase = t
	}
	if p.Form != nil {
		o.Form = func(ctx context.Context) error {
			_, err := p.Form(ctx, sys, func(string) {})
			return err
		}
	}
	s.run = faults.New(o)
}

// finish the script of a run that is over: all is undone when it returns.
func (s *script) finish(c loadgen.Config, res *loadgen.Result, run *record.Run) {
	if s == nil || !s.begun {
		return
	}
	if run.Rig.Interrupted {
		run.Faults = s.run.Faults()
	} else {
		run.Faults = s.run.Check(s.ctx)
	}
	run.Exits = s.run.Exits()
	end := time.Duration((run.Knobs.WarmupS + run.MeasuredS) * 1e9)
	run.Tenths = faults.Cost(run.Faults, res, c, end)
	faults.Spikes(run, res.Endings)
	run.Events = append(run.Events, s.run.Events()...)
	slices.SortStableFunc(run.Events, func(a, b record.Event) int { return cmp.Compare(a.AtS, b.AtS) })
}

// checkLiveness completes the Proof of a run, after its safety check.
func (s *script) checkLiveness(res *loadgen.Result, run *record.Run) {
	if s == nil || !s.begun {
		return
	}
	if s.ctx.Err() != nil {
		liveness.Skip(&run.Proof, "interrupted")
		return
	}
	s.run.CheckLiveness(run, res)
	if proof.Safety(run).Result() == check.NotChecked {
		ctx, cancel := context.WithTimeout(s.ctx, 5*time.Second)
		defer cancel()
		reportVanished(run, loadgen.Among(s.run.System.Status(ctx), s.run.Roster.Members()))
	}
}

// reportVanished fails the safety check if the cluster did not recover, and every member reports
// that its data is gone. The check itself requires a leader, which such a cluster lacks.
func reportVanished(run *record.Run, nodes []loadgen.NodeStatus) {
	keeps := func(n loadgen.NodeStatus) bool { return !errors.Is(n.Err, liveness.ErrVanished) }
	if _, excused := safety.Forgotten(run); excused || run.AckedTotal == 0 || run.Unrecovered() == nil || len(nodes) == 0 || slices.ContainsFunc(nodes, keeps) {
		return
	}
	p := &run.Proof
	p.Lost = uint64(run.AckedTotal)
	p.Writes = record.Property{Result: record.Failed, Text: fmt.Sprintf("every node has lost all %d acknowledged writes: %v", run.AckedTotal, nodes[0].Err)}
	proof.Conclude(p)
}

// addDead keeps the logs of nodes that exited in a run in which nothing restarts them.
func (s *script) addDead(run *record.Run, byFleet func() (*fault.Fleet, error)) {
	var absent []int
	for _, n := range run.Cluster.Nodes {
		if n.Absent != "" {
			absent = append(absent, n.ID)
		}
	}
	if absent == nil || run.Cluster.Foreign || s != nil && s.maker != nil {
		return
	}
	fleet, err := byFleet()
	if err != nil {
		return // only fleet knows where the logs are
	}
	for _, exit := range fleet.Dead(context.Background(), absent) {
		run.Exits = append(run.Exits, record.Exit{Node: exit.Node, Log: exit.Log})
	}
}
