package rig

import (
	"cmp"
	"context"
	"time"

	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
)

// FaultsRate returns the rate that the Makefile declares for runs with faults, or a lower one that
// APPLY requires, or 0 for the usual one.
func (p *Product) FaultsRate(ctx context.Context) (int64, error) {
	c, err := p.call(ctx, Streams{})
	if err != nil {
		return 0, err
	}
	limit := c.applyFaultsRate()
	if c.word("faults-rate") == "" {
		return limit, nil
	}
	rate, err := typed.Rate(c.word("faults-rate"))
	if err != nil {
		return 0, exit.Usagef("FAULTS_RATE=%s: %v", c.word("faults-rate"), err)
	}
	return min(rate, cmp.Or(limit, rate)), nil
}

// DeclaredTimeout returns the election timeout that the Makefile declares, or 0.
func (p *Product) DeclaredTimeout(ctx context.Context) time.Duration {
	d, err := p.describe(ctx)
	if err != nil {
		return 0 // the product's first command reports it
	}
	timeout, _ := time.ParseDuration(d.word("declared-timeout"))
	return timeout
}
