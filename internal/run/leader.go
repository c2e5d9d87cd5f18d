package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/run/safety"
	"raftrig/internal/text/hint"
	"raftrig/loadgen"
)

// awaitLeader sets r.nodes once the cluster answers and the requested node leads. It is repeated
// after a preload and after a JIT warm-up.
func (r *Run) awaitLeader(ctx context.Context) (err error) {
	if r.nodes, err = r.awaitAnyLeader(ctx); err != nil {
		return err
	}
	k := r.knobs
	if n := loadgen.Foreign(r.nodes); n != nil && !k.Foreign {
		writes := k.Writes()
		if r.wantsProbe() {
			writes += fmt.Sprintf(", and to %d more for the fault run's probe", safety.ProbeKeys)
		}
		return loadgen.Usagef("node %d at %s belongs to an existing cluster: FOREIGN=1 writes there, to %s", n.Node, n.Addr, writes)
	}
	if err := r.adoptGroups(); err != nil {
		return err
	} else if k.Groups > 1 {
		return r.balanceLeaders(ctx)
	}
	if highest := r.nodes[len(r.nodes)-1].Node; k.Leader > highest {
		return loadgen.Usagef("LEADER=%d: the cluster has nodes 1 to %d", k.Leader, highest)
	}
	leader := loadgen.Leading(r.nodes).Node
	if k.Leader == 0 || leader == k.Leader || loadgen.StatusOf(r.nodes, k.Leader).Err != nil {
		return nil
	}
	switch err := transferWithRetries(ctx, r.cluster, k.Leader); {
	case errors.Is(err, errors.ErrUnsupported):
		r.cannotTransfer.Do(func() {
			r.console.note(fmt.Sprintf("node %d leads instead of node %d, because this cluster cannot transfer its leadership", leader, k.Leader))
		})
		return nil
	case err != nil:
		return fmt.Errorf("%w (LEADER=0 accepts any leader)", err)
	}
	var ok bool
	if r.nodes, ok = r.cluster.Await(ctx, cluster.ChangeTimeout, cluster.HasLeader); !ok {
		return fmt.Errorf("no node leads %v after the transfer: see the servers' logs", cluster.ChangeTimeout)
	}
	return nil
}

// transferAttempts allows for a slow disk, on which a transfer can outlast the servers' own timeout.
const transferAttempts = 3

func transferWithRetries(ctx context.Context, c *cluster.Cluster, node int) error {
	for attempt := 1; ; attempt++ {
		_, err := c.Transfer(ctx, node)
		if err == nil || attempt == transferAttempts || errors.Is(err, errors.ErrUnsupported) || errors.As(err, new(*loadgen.AccessError)) {
			return err
		}
		// The attempt may have started an election, which the node may yet win.
		nodes, ok := c.Await(ctx, cluster.ChangeTimeout, cluster.LeaderAgreed)
		if !ok {
			return err
		}
		if loadgen.Leading(nodes).Node == node {
			return nil
		}
	}
}

// awaitAnyLeader returns the status once some node leads. All must answer, unless the run is degraded.
func (r *Run) awaitAnyLeader(ctx context.Context) ([]loadgen.NodeStatus, error) {
	began := time.Now()
	nodes := r.cluster.Ask(ctx)
	if !r.knobs.Degraded {
		if !cluster.AllAnswer(nodes) && time.Since(began) >= cluster.AskTimeout { // silent, and perhaps only slow
			nodes, _ = r.cluster.Await(ctx, cluster.ChangeTimeout, cluster.AllAnswer)
		}
		if err := cluster.FirstError(nodes); err != nil {
			return nil, r.adviseOnDownNode(err)
		}
	}
	if cluster.HasLeader(nodes) {
		return nodes, nil
	}
	nodes, ok := r.cluster.Await(ctx, cluster.ChangeTimeout, cluster.HasLeader)
	if ok {
		return nodes, nil
	}
	if err := cluster.FirstError(nodes); err != nil && r.target.Endpoints != "" {
		return nil, fmt.Errorf("no member that is reachable from here leads (%w): add a reachable address of each running member to ENDPOINTS", err)
	}
	if groups := cluster.Leaderless(nodes); groups != "" {
		return nil, fmt.Errorf("after %v, %s: see the servers' logs", cluster.ChangeTimeout, groups)
	}
	if r.target.Product.Form != nil && cluster.AllAnswer(nodes) && !r.target.IsExisting(nodes) {
		return nil, fmt.Errorf("no node leads after %v: form the cluster with up, which start does not do, or see the servers' logs", cluster.ChangeTimeout)
	}
	return nil, fmt.Errorf("no node leads after %v: a majority must be running; see the servers' logs", cluster.ChangeTimeout)
}

// adviseOnDownNode adds the remedy to the error of a node that does not answer.
func (r *Run) adviseOnDownNode(err error) error {
	switch {
	case errors.As(err, new(*loadgen.AccessError)):
		return err
	case r.target.Endpoints != "":
		return fmt.Errorf("%w: add a reachable address of that member to ENDPOINTS, or run without it (DEGRADED=1)", err)
	}
	return fmt.Errorf("%w: start it (%s), or run without it (DEGRADED=1)", err, hint.Command("start"))
}
