package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/option/knobs"
	"raftrig/internal/text/about"
	"raftrig/internal/text/listing"
	"raftrig/loadgen"
)

func (c *command) leader(ctx context.Context, args []string) error {
	var wait time.Duration
	c.flags.Var(knobs.Duration(&wait, 0), "wait", "`time` to wait for a leader that all others follow")
	among := c.flags.String("nodes", "", "comma-separated `numbers` of the nodes that must be up (default all)")
	first := c.flags.Int("leader", 1, "`node` that holds the first election of a new cluster with one Raft group, with -wait")
	cl, err := c.open(ctx, args)
	if err != nil {
		return err
	}
	defer cl.System.Close()
	missing := func(nodes []loadgen.NodeStatus) error {
		return cluster.FirstError(slices.DeleteFunc(slices.Clone(nodes), func(n loadgen.NodeStatus) bool {
			return *among != "" && !slices.Contains(strings.Split(*among, ","), strconv.Itoa(n.Node))
		}))
	}
	elections := cl.FirstElections(*first)
	nodes, ok := cl.Await(ctx, wait, func(nodes []loadgen.NodeStatus) bool {
		if wait > 0 {
			elections.Start(ctx, nodes)
		}
		return cluster.LeaderAgreed(nodes) && (wait == 0 || missing(nodes) == nil)
	})
	l := loadgen.Leading(nodes)
	if l == nil || !ok {
		if groups := cluster.Leaderless(nodes); groups != "" && missing(nodes) == nil {
			return fmt.Errorf("%s: see the servers' logs", groups)
		}
		if err := missing(nodes); err != nil {
			return fmt.Errorf("no settled leader: %w", err)
		}
		if l != nil {
			return fmt.Errorf("no settled leader: node %d leads, but not every node names it in its status (NodeStatus.Leader); see the servers' logs", l.Node)
		}
		return errors.New("no settled leader: no node says that it leads (NodeStatus.Leads); see the servers' logs")
	}
	if cluster.Grouped(nodes) {
		fmt.Fprintf(c.stdout, "the nodes lead %s of %d groups\n", listing.Join(cluster.Led(nodes), ", "), loadgen.GroupCount(nodes))
	} else {
		fmt.Fprintf(c.stdout, "node %d leads, term %d\n", l.Node, l.Term)
	}
	return c.writeResult(leadership{l.Node, l.Term, l.Version})
}

func (c *command) transfer(ctx context.Context, args []string) error {
	to := c.flags.Int("to", 0, "`node` that becomes the leader")
	if err := c.parse(args); err != nil {
		return err
	}
	hosts, err := c.target.Hosts(ctx)
	if err != nil {
		return err
	}
	if err := checkTarget(*to, len(hosts)); err != nil {
		return err
	}
	if !c.target.Roster.Has(*to) {
		return about.Option("TO", loadgen.Usagef("TO=%d: that node is not a member: choose one of %v", *to, c.target.Roster.Members()))
	}
	if err := c.target.CheckNonVoters(*to); err != nil {
		return err
	}
	cl, err := c.target.Open(ctx)
	if err != nil {
		return err
	}
	defer cl.System.Close()
	if cluster.Grouped(cl.Ask(ctx)) {
		return loadgen.Usagef("transfer-leader: several Raft groups have no single leader, and each run balances theirs")
	}
	l, err := cl.Transfer(ctx, *to)
	if err != nil {
		return err
	}
	fmt.Fprintf(c.stdout, "node %d leads, term %d\n", l.Node, l.Term)
	return c.writeResult(leadership{l.Node, l.Term, l.Version})
}

// form makes a cluster of nodes that have been started.
func (c *command) form(ctx context.Context, args []string) error {
	wait := c.flags.Duration("wait", 30*time.Second, "`time` allowed for every node to become a member")
	if err := c.parse(args); err != nil {
		return err
	}
	if *wait <= 0 {
		return loadgen.Usagef("-wait %v: expected more than 0", *wait)
	}
	if extra := c.product.FormExtra; extra != nil {
		*wait += extra()
	}
	cl, err := c.target.Open(ctx)
	if err != nil {
		return err
	}
	defer cl.System.Close()
	bounded, cancel := context.WithTimeout(ctx, *wait)
	defer cancel()
	text, err := c.product.Form(bounded, cl.System, func(did string) { fmt.Fprintln(c.stdout, did) })
	switch {
	case err == nil:
		// Followers learn of the leader a moment after its election, and the next command may ask them.
		cl.Await(bounded, cluster.ChangeTimeout, cluster.LeaderAgreed)
		deadline, _ := bounded.Deadline()
		if err = c.checkMembership(ctx, cl, max(time.Until(deadline), min(*wait, cluster.ChangeTimeout))); err == nil {
			_, err = fmt.Fprintln(c.stdout, text)
		}
	case ctx.Err() != nil:
		err = errors.New("interrupted; it can be run again")
	case bounded.Err() != nil:
		err = fmt.Errorf("not done after %v: %w", *wait, err)
	}
	return err
}

// checkMembership refuses nodes that are not one cluster. The check may write, so it leaves an
// existing cluster to a run, which has the user's permission.
func (c *command) checkMembership(ctx context.Context, cl *cluster.Cluster, limit time.Duration) error {
	nodes := cl.Ask(ctx)
	if c.target.IsExisting(nodes) {
		return nil
	}
	report, err := cl.CheckMembership(ctx, nodes, limit)
	if err != nil {
		return err
	}
	note, err := report.Verdict(false)
	if note != "" {
		fmt.Fprintln(c.stdout, note)
	}
	return err
}
