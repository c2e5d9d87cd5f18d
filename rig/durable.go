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

var durabilities = []string{record.Memory, record.Written, record.Synced}

func (p *Product) builtIn() bool { return catalog.Find(p.Name).Class != "" }

// describe returns what the Makefile says. Without DURABLE, a product that is not built in is
// described with the first durability that it offers.
func (p *Product) describe(ctx context.Context) (*description, error) {
	d, err := p.askMakefile(ctx)
	if err != nil {
		return nil, err
	}
	c := &call{Product: p, description: d, ctx: ctx, options: p.optionsWith(d)}
	c.learnSecretsOnce()
	if p.builtIn() || d.desc.Capabilities.Durabilities == nil && d.desc.Capabilities.Unsupported == "" || c.options.Has(option.DURABLE) {
		return d, nil
	}
	for _, durable := range c.candidates() {
		if with := c.describeWith(durable); with != nil {
			chosen := *with
			chosen.defaultDurable = durable
			return &chosen, nil
		}
	}
	return d, ctx.Err()
}

// candidates are the durabilities that only UNSUPPORTED can still rule out.
func (d *description) candidates() []string {
	if declared := d.desc.Capabilities.Durabilities; declared != nil {
		return declared
	}
	return durabilities
}

// describeWith returns nil if UNSUPPORTED rules out a durability.
func (c *call) describeWith(durable string) *description {
	p, err := c.With("DURABLE=" + durable)
	if err != nil {
		return nil
	}
	d, err := p.askMakefile(c.ctx)
	if err != nil || d.desc.Capabilities.Unsupported != "" {
		return nil
	}
	return d
}

// durable returns the durability that new nodes get, or "" if nothing selects one.
func (c *call) durable() string { return cmp.Or(c.options.Text(option.DURABLE), c.defaultDurable) }

// offered returns the values that DURABLE may have. A built-in product explains its exceptions
// when it starts.
func (c *call) offered() []string {
	if !c.Takes(c.ctx, option.DURABLE.String()) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.candidates()), func(durable string) bool {
		return slices.Contains(c.uses, "UNSUPPORTED") && c.describeWith(durable) == nil
	})
}

// Durabilities returns those that a command may choose from, with the product's default first.
// If DURABLE is set, that is the only one. It returns nil if they are unknown.
func (p *Product) Durabilities(ctx context.Context) []string {
	c, err := p.call(ctx, Streams{})
	if err != nil {
		return nil
	}
	offered := c.offered()
	if offered != nil && c.options.Has(option.DURABLE) {
		return []string{c.durable()}
	}
	return offered
}

// faultDurability returns the DURABLE that faults has to set, or "". It prefers a log on disk: a
// node that loses its log also loses its vote, which Raft does not tolerate.
func (c *call) faultDurability(preferred string) string {
	offered := c.offered()
	varies := c.searches() && slices.Contains(offered, record.Written) && slices.Contains(offered, record.Synced)
	if c.options.Has(option.DURABLE) || varies {
		return ""
	}
	for _, durable := range []string{preferred, record.Synced, record.Written, record.Memory} {
		if slices.Contains(offered, durable) {
			return durable
		}
	}
	return ""
}

// checkDurability refuses a DURABLE that the product does not offer.
func (c *call) checkDurability() error {
	declared := c.desc.Capabilities.Durabilities
	unknown := func(word string) bool { return !slices.Contains(durabilities, word) }
	if c.desc.HTTP && declared == nil || slices.ContainsFunc(declared, unknown) {
		return exit.Usagef("%s/Makefile: DURABILITIES must say what the server does before it acknowledges a write: set it to synced (fsync), written (no fsync) or memory", c.Folder)
	}
	if !c.options.Has(option.DURABLE) || c.desc.Capabilities.Unsupported == "" && slices.Contains(c.candidates(), c.durable()) {
		return nil
	}
	offered := c.offered()
	if len(offered) == 0 || slices.Contains(offered, c.durable()) {
		return nil
	}
	why := cmp.Or(c.desc.Capabilities.Unsupported, "it does not offer DURABLE="+c.durable())
	return UsageError{Err: UnsupportedError{c.Name, fmt.Sprintf("%s: use DURABLE=%s", why, strings.Join(offered, " or "))}}
}
