package rig

import (
	"cmp"
	"context"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/text/typed"
	"raftrig/rig/internal/describe"
)

// FaultsRate returns the rate that the Makefile declares for runs with faults, or a lower one that
// APPLY requires, or 0 for the usual one.
func (p *Product) FaultsRate(ctx context.Context) (int64, error) {
	d, err := p.describe(ctx)
	if err != nil {
		return 0, err
	}
	return faultsRate(d.desc.FaultsRate, d.options)
}

func faultsRate(declared describe.Parsed[int64], options option.Set) (int64, error) {
	limit := applyFaultsRate(options)
	switch {
	case declared.Err != nil:
		return 0, declared.Err
	case declared.Value == 0 || limit == 0:
		return cmp.Or(declared.Value, limit), nil
	}
	return min(declared.Value, limit), nil
}

// applyFaultsRate is the rate to which APPLY lowers that of a fault run, or 0.
func applyFaultsRate(options option.Set) int64 {
	usual, _ := typed.Rate(option.RATE.Row().DefaultFor("faults"))
	if rate := option.RateForApply(options, usual); rate < usual {
		return rate
	}
	return 0
}

// DeclaredTimeout returns the election timeout that the Makefile declares, or 0.
func (p *Product) DeclaredTimeout(ctx context.Context) time.Duration {
	d, err := p.describe(ctx)
	if err != nil {
		return 0 // the product's first command reports it
	}
	return d.desc.Server.ElectionTimeout
}
