package raftrigcmd

import (
	"context"
	"slices"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/about"
	"raftrig/rig"
)

// precheck refuses goals before anything is built or started in vain.
type precheck struct {
	workspace rig.Workspace
	plans     planner
	options   option.Set
	streams   rig.Streams // for the build of a client that checks its own flags
	byMake    bool
}

// line checks the goals of a command line. With emulated, the line runs again on other hosts,
// and is checked against those there.
func (c precheck) line(ctx context.Context, goals []goal, emulated bool) error {
	if err := c.sizes(goals); err != nil {
		return err
	}
	if !emulated {
		if err := c.hosts(goals); err != nil {
			return err
		}
	}
	// A first goal validates itself, but it would find a wrong load only on its own cluster.
	loads := func(i int, g goal) bool {
		return i > 0 || option.HasOwnLoad(g.command) || slices.Contains(ownCluster, g.command)
	}
	for i, g := range goals {
		var err error
		if i > 0 || emulated {
			err = c.command(ctx, g)
		}
		if err == nil && loads(i, g) && g.product != nil {
			err = g.product.Precheck(ctx, g.command)
		} else if err == nil && loads(i, g) {
			err = rig.PrecheckLoad(c.options.For(g.command))
		}
		if err != nil {
			return err
		}
	}
	for i, g := range goals {
		// After these, the fleet or the size of the cluster may be another.
		if emulated || g.product == nil || g.command == "stop" || g.command == "clean" {
			break
		}
		if loads(i, g) {
			if err := g.product.PrecheckClient(ctx, c.streams, g.command, c.byMake); err != nil {
				return err
			}
		}
	}
	return nil
}

// temporaryClient refuses a wrong load before a cluster is started for it.
func (c precheck) temporaryClient(ctx context.Context, g goal) error {
	if err := c.command(ctx, g); err != nil {
		return err
	}
	if err := g.product.Precheck(ctx, g.command); err != nil {
		return err
	}
	return g.product.PrecheckClient(ctx, c.streams, g.command, true)
}

// sizes refuses the counts that fleet would, for the commands that would take fleet's
// refusal for a failure of the product. Otherwise fleet reports them.
func (c precheck) sizes(goals []goal) error {
	for _, size := range []struct {
		key   option.Key
		parse func(string) (int, error)
	}{{option.CLUSTER, inventory.ParseSize}, {option.NON_VOTERS, inventory.ParseNonVoters}, {option.SPARES, inventory.ParseSpares}, {option.CLIENTS, inventory.ParseClients}} {
		o, given := size.key.Row(), c.options.Given(size.key)
		reads := func(g goal) bool { // another command may never reach fleet, and so ignore the environment
			several := g.product == nil && slices.Contains(ownCluster, g.command)
			return o.AppliesTo(g.command) && (given && several || option.ComparisonNamed(g.command) != nil)
		}
		v := c.options.Get(size.key)
		if v.Err != nil || v.Value == "" || !slices.ContainsFunc(goals, reads) {
			continue
		}
		if _, err := size.parse(v.Value); err != nil {
			return about.Option(v.Name, exit.Usagef("%s: %v", v, err))
		}
	}
	return nil
}

// command checks the options that are not about the load.
func (c precheck) command(ctx context.Context, g goal) (err error) {
	var plan *rig.Plan
	switch comparison := option.ComparisonNamed(g.command); {
	case g.product == nil && comparison != nil && comparison.Several():
		plan = &rig.Plan{Options: c.options.For(g.command)}
	case g.product == nil:
	case g.command == "signal" && c.options.Has(option.SIG):
		if _, err := fleet.ParseSignal(c.options.Text(option.SIG)); err != nil {
			return option.About(option.SIG, exit.Usagef("SIG: %v", err))
		}
	default:
		if !c.byMake { // make knows more ways to a target
			err = g.product.PrecheckCommand(ctx, g.command)
		}
		if err == nil {
			plan, err = g.product.Planned(ctx, g.command)
		}
	}
	if err == nil && plan != nil {
		_, err = c.plans.dryRun(ctx, *plan)
	}
	return err
}
