package rig

import (
	"context"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/workload"
)

// UnsupportedError means that a product cannot run with its options, such as a profile
// with a durability. Comparisons report such a run as n/a, not as a failure.
type UnsupportedError struct{ Product, Reason string }

func (e UnsupportedError) Error() string { return e.Product + ": n/a: " + e.Reason }

// Supports returns an UnsupportedError if the Makefile sets UNSUPPORTED for these options, or
// if the product lacks the durability or a capability that they ask for. It builds and starts nothing.
func (p *Product) Supports(ctx context.Context) error {
	d, err := p.describe(ctx)
	if err != nil {
		return err
	}
	return checkSupport(ctx, d)
}

// checkSupport gives the same answer for every command.
func checkSupport(ctx context.Context, d *described) error {
	d = d.forCommand("")
	if err := checkDurability(ctx, d); err != nil {
		return err
	}
	if err := unsupported(d, d.desc.Capabilities.Unsupported); err != nil {
		return err
	}
	return checkRequirements(d)
}

// supportedWith returns the product with further options, or nil if it refuses them.
func supportedWith(ctx context.Context, d *described, options ...string) *described {
	variant, err := d.with(ctx, options...)
	if err != nil || checkSupport(ctx, variant) != nil {
		return nil
	}
	return variant
}

// SupportsGeography is the part of Supports that checks what options require of the product, such as
// NON_VOTERS, READ_FROM and RAFT_GROUPS.
func (p *Product) SupportsGeography(ctx context.Context) error {
	d, err := p.describe(ctx)
	if err != nil {
		return err
	}
	return checkRequirements(d)
}

// checkRequirements refuses options that require what the product lacks.
func checkRequirements(d *described) error {
	if err := checkServerRequirements(d); err != nil {
		return err
	}
	if v := d.options.Text(option.WORKLOAD); strings.EqualFold(v, workload.Kubernetes) && !option.WORKLOAD.Row().ForValue(v).Of(d.name) && !slices.Contains(d.uses, option.WORKLOAD.String()) {
		return unsupported(d, "it has no Kubernetes workload: omit WORKLOAD")
	}
	return unsupported(d, d.options.Unsupported(d.desc.Capabilities))
}

// checkServerRequirements is checkRequirements for the options of the servers alone. Unlike the
// others, they are also wrong for a command that uses the cluster that is up.
func checkServerRequirements(d *described) error {
	why := d.options.Unsupported(d.desc.Capabilities, option.Server)
	if why == "" && mostGroups(d.options) > 1 && needsOtherMembers(d) {
		why = "with RAFT_GROUPS, every node is a voter of every group: omit SPARES, NON_VOTERS and membership changes"
	}
	return unsupported(d, why)
}

// needsOtherMembers reports whether the cluster is to have nodes that are not voters from start to end.
func needsOtherMembers(d *described) bool {
	return d.options.Int(option.NON_VOTERS) != 0 || d.options.Int(option.SPARES) != 0 || d.workspace.Script(d.options).ChangesMembers()
}

// unsupported returns the error for a reason, or nil for an empty one.
func unsupported(d *described, why string) error {
	if why == "" {
		return nil
	}
	return UsageError{Err: UnsupportedError{d.name, why}}
}
