package raftrigcmd

import (
	"slices"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/rig"
)

// precheck refuses a command line before it builds or starts anything in vain. With emulated,
// the line runs again on other hosts, and is checked against those there.
func (s *session) precheck(goals []goal, emulated bool) error {
	if err := s.precheckSizes(goals); err != nil {
		return err
	}
	if !emulated {
		if err := s.precheckHosts(goals); err != nil {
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
			err = s.precheckCommand(g)
		}
		if err == nil && loads(i, g) && g.product != nil {
			err = g.product.Precheck(s.ctx, g.command)
		} else if err == nil && loads(i, g) {
			err = rig.PrecheckLoad(s.options.For(g.command))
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
			if err := g.product.PrecheckClient(s.ctx, s.aside(), g.command, s.byMake); err != nil {
				return err
			}
		}
	}
	return nil
}

// precheckSizes refuses the counts that fleet would, for the commands that would take fleet's
// refusal for a failure of the product. Otherwise fleet reports them.
func (s *session) precheckSizes(goals []goal) error {
	for _, size := range []struct {
		key   option.Key
		parse func(string) (int, error)
	}{{option.CLUSTER, inventory.ParseSize}, {option.NON_VOTERS, inventory.ParseNonVoters}, {option.SPARES, inventory.ParseSpares}, {option.CLIENTS, inventory.ParseClients}} {
		o, given := size.key.Row(), s.options.Given(size.key)
		reads := func(g goal) bool { // another command may never reach fleet, and so ignore the environment
			several := g.product == nil && slices.Contains(ownCluster, g.command)
			return o.AppliesTo(g.command) && (given && several || option.ComparisonNamed(g.command) != nil)
		}
		v := s.options.Get(size.key)
		if v.Err != nil || v.Value == "" || !slices.ContainsFunc(goals, reads) {
			continue
		}
		if _, err := size.parse(v.Value); err != nil {
			return exit.Usagef("%s: %v", v, err)
		}
	}
	return nil
}

// precheckCommand checks the options that are not about the load.
func (s *session) precheckCommand(g goal) (err error) {
	var plan *rig.Plan
	switch c := option.ComparisonNamed(g.command); {
	case g.product == nil && c != nil && c.Several():
		plan = &rig.Plan{Options: s.options.For(g.command)}
	case g.product == nil:
	case g.command == "signal" && s.options.Has(option.SIG):
		if _, err := fleet.ParseSignal(s.options.Text(option.SIG)); err != nil {
			return exit.Usagef("SIG: %v", err)
		}
	default:
		if !s.byMake { // make knows more ways to a target
			err = g.product.PrecheckCommand(s.ctx, g.command)
		}
		if err == nil {
			plan, err = g.product.Planned(s.ctx, g.command)
		}
	}
	if err == nil && plan != nil {
		_, err = s.dryRun(*plan)
	}
	return err
}
