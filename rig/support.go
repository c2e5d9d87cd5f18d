package rig

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/workload"
	"raftrig/record"
)

// UnsupportedError means that a product cannot run with its options, such as a profile
// with a durability. Comparisons report such a run as n/a, not as a failure.
type UnsupportedError struct{ Product, Reason string }

func (e UnsupportedError) Error() string { return e.Product + ": n/a: " + e.Reason }

// Supports returns an UnsupportedError if the Makefile sets UNSUPPORTED for these options, or
// if the product lacks the durability, non-voters or follower reads that they ask for. It builds and
// starts nothing.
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
	if why := d.desc.Capabilities.Unsupported; why != "" {
		return UsageError{Err: UnsupportedError{d.name, why}}
	}
	return supportsGeography(d)
}

// supportedWith returns the product with further options, or nil if it refuses them.
func supportedWith(ctx context.Context, d *described, options ...string) *described {
	variant, err := d.with(ctx, options...)
	if err != nil || checkSupport(ctx, variant) != nil {
		return nil
	}
	return variant
}

// SupportsGeography is the part of Supports that is about NON_VOTERS, READ_FROM, RAFT_GROUPS, APPLY and WORKLOAD.
func (p *Product) SupportsGeography(ctx context.Context) error {
	d, err := p.describe(ctx)
	if err != nil {
		return err
	}
	return supportsGeography(d)
}

// LacksApply reports whether the product takes APPLY with none of its front ends.
func (p *Product) LacksApply(ctx context.Context) bool {
	d, err := p.describe(ctx)
	return err == nil && d.desc.Capabilities.ApplyFrontends == nil
}

func supportsGeography(d *described) error {
	if err := cmp.Or(supportsGroups(d), supportsApply(d)); err != nil {
		return err
	}
	if v := d.options.Text(option.WORKLOAD); strings.EqualFold(v, workload.Kubernetes) && !option.WORKLOAD.Row().ForValue(v).Of(d.name) && !slices.Contains(d.uses, option.WORKLOAD.String()) {
		return UsageError{Err: UnsupportedError{d.name, "it has no Kubernetes workload: omit WORKLOAD"}}
	}
	if d.options.Int(option.NON_VOTERS) != 0 && !d.desc.Capabilities.NonVoters() {
		return UsageError{Err: UnsupportedError{d.name, "it has no non-voting members: omit NON_VOTERS"}}
	}
	from, served := strings.ToLower(d.options.Text(option.READ_FROM)), d.desc.Capabilities.FollowerReads
	level := strings.ToLower(cmp.Or(d.options.Text(option.CONSISTENCY), d.desc.Capabilities.DefaultReads, "linearizable"))
	why := ""
	switch {
	case from != "nearest" && from != "all" || slices.Contains(served, level):
		return nil
	case served != nil:
		why = fmt.Sprintf("its followers serve no %s reads: omit READ_FROM, or use CONSISTENCY=%s", level, served[0])
	case d.desc.Capabilities.Library && d.desc.Capabilities.Frontend != record.Common:
		why = "its own protocol reads only from the leader: omit READ_FROM, or use FRONTEND=common"
	default:
		why = "its followers serve no reads: omit READ_FROM"
	}
	return UsageError{Err: UnsupportedError{d.name, why}}
}

// supportsApply refuses APPLY for servers that would not do its work.
func supportsApply(d *described) error {
	frontends, why := d.desc.Capabilities.ApplyFrontends, ""
	switch {
	case d.options.Duration(option.APPLY, 0) == 0 || slices.Contains(frontends, d.desc.Capabilities.Frontend):
		return nil
	case frontends != nil:
		why = "APPLY requires its " + frontends[0] + " front end: omit APPLY, or use FRONTEND=" + frontends[0]
	case d.builtIn():
		why = "it has its own state machine: omit APPLY, or see docs/apply.md for the products that take it"
	default:
		why = "its Makefile does not declare APPLY_FRONTENDS: omit APPLY, or see docs/apply.md"
	}
	return UsageError{Err: UnsupportedError{d.name, why}}
}

// supportsGroups refuses a number of groups that the product or the other options rule out.
func supportsGroups(d *described) error {
	groups, why := mostGroups(d.options), ""
	limit := d.desc.Capabilities.MaxGroups
	switch {
	case groups == 1:
		return nil
	case limit <= 1 && d.builtIn():
		why = "it runs one Raft group per node: omit RAFT_GROUPS, or see docs/groups.md for the products that run more"
	case limit <= 1:
		why = "its Makefile does not declare MAX_GROUPS: omit RAFT_GROUPS, or see docs/groups.md"
	case groups > limit:
		why = fmt.Sprintf("it runs at most %d Raft groups per node: lower RAFT_GROUPS", limit)
	case d.options.Int(option.NON_VOTERS) != 0 || d.options.Int(option.SPARES) != 0 || d.workspace.Script(d.options).ChangesMembers():
		why = "with RAFT_GROUPS, every node is a voter of every group: omit SPARES, NON_VOTERS and membership changes"
	default:
		return nil
	}
	return UsageError{Err: UnsupportedError{d.name, why}}
}
