package run

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"raftrig/internal/cluster"
	"raftrig/internal/host/cpuidle"
	"raftrig/internal/host/hostlock"
	"raftrig/loadgen"
)

// lockHost waits until no other run on this host would disturb this one. A run that has to wait
// first makes the checks of the later steps, as far as they leave the other run alone. Those steps
// make them again, because the cluster may change meanwhile.
func (p preparer) lockHost(ctx context.Context, plan runPlan) error {
	t, k := p.options.Target, p.options.Knobs
	nodes, port := fmt.Sprint(t.Product.Name, " at ", plan.hosts), fmt.Sprint("metrics port ", k.MetricsPort)
	unlock, err := hostlock.Take(ctx, hostlock.Request{
		Dir: p.options.LockDir, Limit: p.options.LockLimit, Note: p.console.noteWait, Uses: []string{nodes, port},
		Untimed: k.Untimed && !t.OnFleet(), // on a fleet, another run would use the same nodes
		BeforeWait: func(holders hostlock.Holders) error {
			if err := p.screenHost(plan); err != nil {
				return err
			}
			status, err := p.screenCluster(cluster.WithoutDigests(ctx), plan, holders.MayUse(nodes))
			if err != nil || len(status) == 0 || holders.MayUse(port) {
				return err
			}
			return checkMetricsPort(ctx, k.MetricsPort, status[0].Addr, k.Mode, p.console)
		},
	})
	if err != nil {
		return err
	}
	p.cleanups.add(unlock)
	return nil
}

// screenHost refuses what needs no cluster to be found wrong.
func (p preparer) screenHost(plan runPlan) error {
	t, k := p.options.Target, p.options.Knobs
	_, err := t.Describe(nil, len(plan.hosts))
	if err == nil && (t.OnFleet() || len(p.options.Clients) > 1) {
		_, err = p.fleet()
	}
	return cmp.Or(err, checkOutput(k), cpuidle.Check(k.WantIdle))
}

// screenCluster refuses a run by the nodes' status alone, and returns those that have answered. If the
// cluster is in use, the other run may be why nodes are down or have no leader, so only their settings count.
func (p preparer) screenCluster(ctx context.Context, plan runPlan, inUse bool) ([]loadgen.NodeStatus, error) {
	conn, err := connect(ctx, p.options.Target, plan.hosts)
	if err != nil {
		return nil, err
	}
	defer conn.cluster.System.Close()
	k := *p.options.Knobs // they adopt what the nodes report only under the lock
	leaders := &leadership{conn: conn, knobs: &k, console: p.console}
	if inUse {
		leaders.nodes = conn.cluster.Ask(ctx)
	} else if leaders.nodes, err = leaders.awaitAny(ctx); err != nil {
		return nil, err
	}
	nodes := leaders.nodes
	answered := slices.DeleteFunc(slices.Clone(nodes), func(n loadgen.NodeStatus) bool { return n.Err != nil })
	if len(answered) == 0 {
		return nil, nil
	}
	if err := cmp.Or(leaders.fitKnobs(), sameApply(answered, k.WantApply), checkDurability(conn.target.Reported(answered), k.WantDurable, func(string) {})); err != nil {
		return nil, err
	}
	if !cluster.HasLeader(nodes) || inUse && len(answered) < len(nodes) {
		return answered, nil
	}
	if err := screenScript(plan, conn, nodes, k.Config); err != nil {
		return nil, err
	}
	if !inUse && conn.can.Membership.ProbeMembers == nil { // a probe writes
		report, err := conn.cluster.CheckMembership(ctx, nodes, cluster.ChangeTimeout)
		if err == nil {
			_, err = report.Verdict(k.Degraded)
		}
		return answered, err
	}
	return answered, nil
}

// screenScript refuses a fault script that the cluster cannot carry out, whichever node leads by then.
func screenScript(plan runPlan, conn *connection, nodes []loadgen.NodeStatus, load loadgen.Config) error {
	refusal := plan.script.fitTo(conn, nodes, plan.emulation.conditions, new(load))
	for leader := 0; refusal != nil && leader < len(nodes) && !cluster.Grouped(nodes); leader++ {
		led := slices.Clone(nodes)
		for i := range led {
			led[i].Leads = i == leader
		}
		if plan.script.fitTo(conn, led, plan.emulation.conditions, new(load)) == nil {
			return nil
		}
	}
	return refusal
}
