package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/faultrun"
	"raftrig/loadgen"
)

// addNonVoters adds the permanent non-voters that are still spares. It is the first half of a
// fault script's add step: they join as learners, and are never promoted.
func (c *command) addNonVoters(ctx context.Context, args []string) error {
	cl, err := c.open(ctx, args)
	if err != nil {
		return err
	}
	defer cl.System.Close()
	fleet, err := fault.ByFleet()
	if err != nil {
		return err
	}
	defer fleet.Close()
	for _, node := range c.target.Roster.NonVoters() {
		if c.target.Roster.Has(node) {
			continue
		}
		err := c.addNonVoter(ctx, cl, fleet, node)
		switch {
		case ctx.Err() != nil:
			return errors.New("interrupted")
		case errors.Is(err, errors.ErrUnsupported):
			return loadgen.Usagef("%s cannot have non-voters: omit NON_VOTERS", c.product.Name)
		case err != nil:
			return fmt.Errorf("non-voter %d: %w", node, err)
		}
		fmt.Fprintf(c.stdout, "node %d started as a non-voter\n", node)
	}
	return nil
}

func (c *command) addNonVoter(ctx context.Context, cl *cluster.Cluster, fleet *fault.Fleet, node int) error {
	members := loadgen.CapabilitiesOf(cl.System).Membership.Reconfigurer
	if members == nil {
		return errors.ErrUnsupported
	}
	// Data from an earlier start may be large.
	limit := faultrun.Limit(1 << 30)
	for end := time.Now().Add(faultrun.Calm); ; time.Sleep(cluster.RetryEvery) {
		attempt, cancel := context.WithTimeout(ctx, cluster.ChangeTimeout)
		err := members.ChangeMembers(attempt, loadgen.Join, node)
		if cancel(); err == nil {
			break
		}
		if errors.Is(err, errors.ErrUnsupported) || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
	}
	// Join succeeds without effect in a library that has no learners.
	nodes, ok := cl.Await(ctx, cluster.ChangeTimeout, func(nodes []loadgen.NodeStatus) bool {
		l := loadgen.Leading(nodes)
		return l != nil && slices.Contains(l.Learners, node)
	})
	leader := loadgen.Leading(nodes)
	if leader == nil {
		return errors.New("no node leads: see the servers' logs")
	} else if !ok {
		return errors.ErrUnsupported
	}
	c.target.Roster = c.target.Roster.Joined(node)
	received, err := fleet.StartSpare(ctx, node)
	if err != nil {
		return err
	}
	_, _ = received(ctx) // ends the measurement of its traffic
	nodes, ok = cl.Await(ctx, limit, func(nodes []loadgen.NodeStatus) bool {
		n := loadgen.StatusOf(nodes, node)
		if n.Err != nil {
			return len(fleet.Dead(ctx, []int{node})) > 0
		}
		return n.Learner && n.Leader != 0 && n.Applied >= leader.Applied
	})
	if err := loadgen.StatusOf(nodes, node).Err; err != nil {
		return fmt.Errorf("%w: see its log", err)
	} else if !ok {
		return fmt.Errorf("it has not caught up within %v: see its log", limit)
	}
	return nil
}
