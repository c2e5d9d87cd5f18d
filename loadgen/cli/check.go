package cli

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"strings"

	"raftrig/internal/option/knobs"
	"raftrig/internal/run/clienterror"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
)

// check is checkFlags with the refusal as its result, which raftrig reports as its own error.
func (c *command) check(ctx context.Context, args []string) error {
	err := c.checkFlags(ctx, args)
	if !isUsageError(err) {
		return err
	}
	c.separateResult() // parsing may have failed before it got there
	return cmp.Or(c.writeResult(clienterror.Refusal{Reason: describeError(err)}), err)
}

// checkFlags returns the usage error that a run with these arguments would have. It needs no cluster.
func (c *command) checkFlags(ctx context.Context, args []string) error {
	to := c.flags.Int("to", 1, "`node` that becomes the leader")
	if _, err := c.parseRun(args); err != nil {
		return err
	}
	if err := c.knobs.Resolve(); err != nil || c.target.Endpoints != "" {
		return err
	}
	hosts, err := c.target.Hosts(ctx)
	if err != nil {
		return err
	}
	if c.knobs.Leader > len(hosts) {
		return about.Option("LEADER", loadgen.Usagef("LEADER=%d: the cluster has nodes 1 to %d", c.knobs.Leader, len(hosts)))
	}
	return cmp.Or(c.knobs.CheckScript(len(hosts)), checkTarget(*to, len(hosts)))
}

func checkTarget(to, nodes int) error {
	if to < 1 || to > nodes {
		return about.Option("TO", loadgen.Usagef("TO=%d: expected a node from 1 to %d", to, nodes))
	}
	return nil
}

// listKnobs prints the knobs as make variables.
func (c *command) listKnobs(_ context.Context, args []string) error {
	if err := c.parse(args); err != nil {
		return err
	}
	k := knobs.Register(flag.NewFlagSet("", flag.ContinueOnError), c.product)
	_, err := fmt.Fprintln(c.stdout, strings.Join(k.Names(), " "))
	return err
}
