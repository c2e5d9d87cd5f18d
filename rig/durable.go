package rig

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

var allDurabilities = []string{record.Memory, record.Written, record.Synced}

// candidateDurabilities are those that only the Makefile's UNSUPPORTED can still rule out.
func candidateDurabilities(can catalog.Capabilities) []string {
	if can.Durabilities != nil {
		return can.Durabilities
	}
	return allDurabilities
}

// durability returns the one that new nodes get, or "" if nothing selects one.
func (d *described) durability() string {
	return cmp.Or(d.options.Text(option.DURABLE), d.defaultDurability)
}

// offeredDurabilities returns the values that DURABLE may have, or nil if the servers do not take it.
// A built-in product explains its exceptions when it starts.
func (d *described) offeredDurabilities(ctx context.Context) []string {
	if !newServerOptions(ctx, d).takes(option.DURABLE.String()) {
		return nil
	}
	offered := slices.Clone(candidateDurabilities(d.desc.Capabilities))
	if !d.refersTo("UNSUPPORTED") {
		return offered
	}
	return slices.DeleteFunc(offered, func(durability string) bool {
		_, supported := d.describer.askWithDurability(ctx, d.line, durability)
		return !supported
	})
}

// Durabilities returns those that a command may choose from, with the product's default first.
// If DURABLE is set, that is the only one. It returns nil if they are unknown.
func (p *Product) Durabilities(ctx context.Context) []string {
	d, err := p.describe(ctx)
	if err != nil {
		return nil
	}
	offered := d.offeredDurabilities(ctx)
	if offered != nil && d.options.Has(option.DURABLE) {
		return []string{d.durability()}
	}
	return offered
}

// checkDurability refuses a DURABLE that the product does not offer.
func checkDurability(ctx context.Context, d *described) error {
	can, wanted := d.desc.Capabilities, d.durability()
	unknown := func(word string) bool { return !slices.Contains(allDurabilities, word) }
	if d.desc.HTTP && can.Durabilities == nil || slices.ContainsFunc(can.Durabilities, unknown) {
		return exit.Usagef("%s/Makefile: DURABILITIES must say what the server does before it acknowledges a write: set it to synced (fsync), written (no fsync) or memory", d.folder)
	}
	if !d.options.Has(option.DURABLE) || can.Unsupported == "" && slices.Contains(candidateDurabilities(can), wanted) {
		return nil
	}
	offered := d.offeredDurabilities(ctx)
	if len(offered) == 0 || slices.Contains(offered, wanted) {
		return nil
	}
	why := cmp.Or(can.Unsupported, "it does not offer DURABLE="+wanted)
	return UsageError{Err: UnsupportedError{d.name, fmt.Sprintf("%s: use DURABLE=%s", why, strings.Join(offered, " or "))}}
}
