package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/workload"
)

// SupportsGeography is the part of Supports that is about NON_VOTERS, READ_FROM, RAFT_GROUPS, APPLY and WORKLOAD.
func (p *Product) SupportsGeography(ctx context.Context) error {
	c, err := p.call(ctx, Streams{})
	if err != nil {
		return err
	}
	if err := cmp.Or(c.supportsGroups(), c.supportsApply()); err != nil {
		return err
	}
	if v := c.options.Text(option.WORKLOAD); strings.EqualFold(v, workload.Kubernetes) && !option.WORKLOAD.Row().ForValue(v).Of(p.Name) && !slices.Contains(p.uses, option.WORKLOAD.String()) {
		return UsageError{Err: UnsupportedError{p.Name, "it has no Kubernetes workload: omit WORKLOAD"}}
	}
	if c.wantsNonVoters() && !c.desc.Capabilities.NonVoters() {
		return UsageError{Err: UnsupportedError{p.Name, "it has no non-voting members: omit NON_VOTERS"}}
	}
	from, served := strings.ToLower(c.options.Text(option.READ_FROM)), c.desc.Capabilities.FollowerReads
	level := strings.ToLower(cmp.Or(c.options.Text(option.CONSISTENCY), c.desc.Capabilities.DefaultReads, "linearizable"))
	why := ""
	switch {
	case from != "nearest" && from != "all" || slices.Contains(served, level):
		return nil
	case served != nil:
		why = fmt.Sprintf("its followers serve no %s reads: omit READ_FROM, or use CONSISTENCY=%s", level, served[0])
	case p.Library() && !c.common():
		why = "its own protocol reads only from the leader: omit READ_FROM, or use FRONTEND=common"
	default:
		why = "its followers serve no reads: omit READ_FROM"
	}
	return UsageError{Err: UnsupportedError{p.Name, why}}
}

func (c *call) wantsNonVoters() bool { return c.options.Int(option.NON_VOTERS) != 0 }

// withNonVoters calls form, which leaves the voters as a cluster, and then adds the non-voters
// that it lacks. If that fails, it stops the nodes.
func (c *call) withNonVoters(form func(Streams) error) error {
	dir := c.runFolder()
	if kept, _, _ := inventory.NonVotersOf(dir); kept == 0 && !c.wantsNonVoters() || c.options.OrDefault(option.NODES) != "all" {
		return form(c.Streams)
	}
	rest := *c
	rest.Streams = c.aside()
	if err := form(rest.Streams); err != nil {
		return err
	}
	_, lacking, err := inventory.NonVotersOf(dir)
	if err == nil && lacking {
		err = rest.query("add-non-voters")
	}
	if err != nil {
		rest.ctx = context.WithoutCancel(c.ctx)
		if left := rest.stopAll(); left != nil {
			return errors.Join(err, LeftError{c.Name, left})
		}
	}
	return err
}
