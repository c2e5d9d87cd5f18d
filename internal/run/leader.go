package run

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/option/knobs"
	"raftrig/internal/render/terminal"
	"raftrig/internal/run/safety"
	"raftrig/internal/text/about"
	"raftrig/internal/text/hint"
	"raftrig/internal/text/listing"
	"raftrig/loadgen"
)

// leadership places the cluster's leaders where the run wants them.
type leadership struct {
	conn    *connection
	knobs   *knobs.Knobs
	console *console

	// nodes is the members' status when establish last returned.
	nodes []loadgen.NodeStatus
	// cannotTransfer limits the note on a cluster without leadership transfer to one.
	cannotTransfer sync.Once
}

// establish waits until the cluster answers and the wanted node leads, or with several Raft groups
// until their leaders are balanced. It is repeated after every step during which an election may
// have taken place. The knobs adopt the cluster's number of groups.
func (l *leadership) establish(ctx context.Context) (err error) {
	if l.nodes, err = l.awaitAny(ctx); err != nil {
		return err
	}
	if err := l.fitKnobs(); err != nil {
		return err
	}
	switch {
	case l.knobs.Leader == 0: // any leader is accepted
		return nil
	case l.knobs.Groups > 1:
		return l.balance(ctx)
	}
	return l.transferTo(ctx, l.knobs.Leader)
}

// fitKnobs refuses knobs that do not suit the nodes, and gives them the number of groups.
func (l *leadership) fitKnobs() error {
	if err := l.checkMayWrite(); err != nil {
		return err
	}
	if err := adoptGroups(l.knobs, loadgen.GroupCount(l.nodes)); err != nil {
		return err
	}
	if want, highest := l.knobs.Leader, l.nodes[len(l.nodes)-1].Node; want > highest {
		return about.Option("LEADER", loadgen.Usagef("LEADER=%d: the cluster has nodes 1 to %d", want, highest))
	}
	return nil
}

// checkMayWrite refuses an existing cluster unless the user has allowed writes to it.
func (l *leadership) checkMayWrite() error {
	n := loadgen.Foreign(l.nodes)
	if n == nil || l.knobs.Foreign {
		return nil
	}
	writes := l.knobs.Writes()
	if wantsProbe(l.knobs, l.conn) {
		writes += fmt.Sprintf(", and to %d more for the fault run's probe", safety.ProbeKeys)
	}
	return loadgen.Usagef("node %d at %s belongs to an existing cluster: FOREIGN=1 writes there, to %s", n.Node, n.Addr, writes)
}

// transferTo makes a node the leader of a single Raft group, unless it is down.
func (l *leadership) transferTo(ctx context.Context, want int) error {
	leader := loadgen.Leading(l.nodes).Node
	if leader == want || loadgen.StatusOf(l.nodes, want).Err != nil {
		return nil
	}
	switch err := transferWithRetries(ctx, l.conn.cluster, want); {
	case errors.Is(err, errors.ErrUnsupported):
		l.cannotTransfer.Do(func() {
			l.console.note(fmt.Sprintf("node %d leads instead of node %d, because this cluster cannot transfer its leadership", leader, want))
		})
		return nil
	case err != nil:
		return fmt.Errorf("%w (LEADER=0 accepts any leader)", err)
	}
	var ok bool
	if l.nodes, ok = l.conn.cluster.Await(ctx, cluster.ChangeTimeout, cluster.HasLeader); !ok {
		return fmt.Errorf("no node leads %v after the transfer: see the servers' logs", cluster.ChangeTimeout)
	}
	return nil
}

// balance spreads the leaders of several Raft groups evenly over the nodes.
func (l *leadership) balance(ctx context.Context) (err error) {
	defer terminal.Begin("balancing the leaders")()
	l.nodes, err = l.conn.cluster.Balance(ctx)
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		l.cannotTransfer.Do(func() {
			l.console.note(fmt.Sprintf("the nodes lead %s groups, because this cluster cannot transfer their leadership", listing.Join(cluster.Led(l.nodes), ", ")))
		})
	case err != nil:
		return fmt.Errorf("the leaders could not be balanced: %w: see the servers' logs (LEADER=0 accepts any leaders)", err)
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

// awaitAny returns the status once some node leads. All must answer, unless the run is degraded.
func (l *leadership) awaitAny(ctx context.Context) ([]loadgen.NodeStatus, error) {
	began := time.Now()
	nodes := l.conn.cluster.Ask(ctx)
	if !l.knobs.Degraded {
		if !cluster.AllAnswer(nodes) && time.Since(began) >= cluster.AskTimeout { // silent, and perhaps only slow
			nodes, _ = l.conn.cluster.Await(ctx, cluster.ChangeTimeout, cluster.AllAnswer)
		}
		if err := cluster.FirstError(nodes); err != nil {
			return nil, l.adviseOnDownNode(err)
		}
	}
	if cluster.HasLeader(nodes) {
		return nodes, nil
	}
	nodes, ok := l.conn.cluster.Await(ctx, cluster.ChangeTimeout, cluster.HasLeader)
	if ok {
		return nodes, nil
	}
	if err := cluster.FirstError(nodes); err != nil && l.conn.target.Endpoints != "" {
		return nil, fmt.Errorf("no member that is reachable from here leads (%w): add a reachable address of each running member to ENDPOINTS", err)
	}
	if groups := cluster.Leaderless(nodes); groups != "" {
		return nil, fmt.Errorf("after %v, %s: see the servers' logs", cluster.ChangeTimeout, groups)
	}
	if l.conn.target.Product.Form != nil && cluster.AllAnswer(nodes) && !l.conn.target.IsExisting(nodes) {
		return nil, fmt.Errorf("no node leads after %v: form the cluster with up, which start does not do, or see the servers' logs", cluster.ChangeTimeout)
	}
	return nil, fmt.Errorf("no node leads after %v: a majority must be running; see the servers' logs", cluster.ChangeTimeout)
}

// adviseOnDownNode adds the remedy to the error of a node that does not answer.
func (l *leadership) adviseOnDownNode(err error) error {
	switch {
	case errors.As(err, new(*loadgen.AccessError)):
		return err
	case l.conn.target.Endpoints != "":
		return fmt.Errorf("%w: add a reachable address of that member to ENDPOINTS, or run without it (DEGRADED=1)", err)
	}
	return fmt.Errorf("%w: start it (%s), or run without it (DEGRADED=1)", err, hint.Command("start"))
}
