package rig

import (
	"cmp"
	"context"
	"time"
)

// FaultsRate returns the rate that the Makefile declares for runs with faults, or a lower one that
// APPLY requires, or 0 for the usual one.
func (p *Product) FaultsRate(ctx context.Context) (int64, error) {
	c, err := p.call(ctx, Streams{})
	if err != nil {
		return 0, err
	}
	limit := c.applyFaultsRate()
	rate := c.desc.FaultsRate.Value
	if rate == 0 {
		return limit, c.desc.FaultsRate.Err
	}
	return min(rate, cmp.Or(limit, rate)), nil
}

// DeclaredTimeout returns the election timeout that the Makefile declares, or 0.
func (p *Product) DeclaredTimeout(ctx context.Context) time.Duration {
	d, err := p.describe(ctx)
	if err != nil {
		return 0 // the product's first command reports it
	}
	return d.desc.Server.ElectionTimeout
}
