package rig

import (
	"context"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/text/typed"
)

// LacksApply reports whether the product takes APPLY with none of its front ends.
func (p *Product) LacksApply(ctx context.Context) bool {
	d, err := p.describe(ctx)
	return err == nil && d.desc.Capabilities.ApplyFrontends == nil
}

// supportsApply refuses APPLY for servers that would not do its work.
func (c *call) supportsApply() error {
	frontends, why := c.desc.Capabilities.ApplyFrontends, ""
	switch {
	case c.options.Duration(option.APPLY, 0) == 0 || slices.Contains(frontends, c.desc.Capabilities.Frontend):
		return nil
	case frontends != nil:
		why = "APPLY requires its " + frontends[0] + " front end: omit APPLY, or use FRONTEND=" + frontends[0]
	case c.builtIn():
		why = "it has its own state machine: omit APPLY, or see docs/apply.md for the products that take it"
	default:
		why = "its Makefile does not declare APPLY_FRONTENDS: omit APPLY, or see docs/apply.md"
	}
	return UsageError{Err: UnsupportedError{c.Name, why}}
}

// applyFaultsRate is the rate to which APPLY lowers that of a fault run, or 0.
func (c *call) applyFaultsRate() int64 {
	usual, _ := typed.Rate(option.RATE.Row().DefaultFor("faults"))
	if rate := option.RateForApply(c.options, usual); rate < usual {
		return rate
	}
	return 0
}
