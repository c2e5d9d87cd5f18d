package rig

import (
	"context"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
)

// Takes reports whether the product's servers can be given DURABLE, DATA_DIR,
// ELECTION_TIMEOUT or SERVER_FLAGS, or a variable that is no option.
func (p *Product) Takes(ctx context.Context, name string) bool {
	if option.Lookup(name) == nil {
		return slices.Contains(p.uses, name) || p.inConfig(ctx, name)
	}
	if name == option.SERVER_FLAGS.String() {
		return p.takesFlags(ctx)
	}
	if p.builtIn() || slices.Contains(p.uses, "NODE_FLAGS") || slices.Contains(p.uses, name) {
		return true
	}
	c, err := p.call(ctx, Streams{})
	if err != nil {
		return true
	}
	switch config, _ := c.template(); { // a start reports its error
	case config.uses(name) || slices.Contains(c.desc.Server.Command, "--durable"):
		return true
	case name == option.DATA_DIR.String():
		return c.desc.Server.Mentions(c.desc.Server.Data) || c.managedData() != ""
	}
	return name == option.DURABLE.String() && (c.desc.Capabilities.Durabilities != nil || c.desc.HTTP)
}

// inConfig reports whether SERVER_CONFIG has a placeholder of that name.
func (p *Product) inConfig(ctx context.Context, name string) bool {
	c, err := p.call(ctx, Streams{})
	if err != nil {
		return false
	}
	config, _ := c.template() // a start reports its error
	return config.uses(name)
}

// refuseUntaken fails if the caller has set an option that would not reach the servers.
func (c *call) refuseUntaken() error {
	for _, o := range []struct {
		key    option.Key
		remedy string
	}{
		{option.DURABLE, "declare what it offers in its Makefile, as in DURABILITIES := synced"},
		{option.DATA_DIR, "name its data folder as $(data) in SERVER_CMD, or as {data} in SERVER_CONFIG"},
		{option.ELECTION_TIMEOUT, "omit it, or pass $(ELECTION_TIMEOUT) to the server in SERVER_CMD"},
	} {
		if !c.line().Has(o.key) || c.Takes(c.ctx, o.key.String()) {
			continue
		}
		if c.Library() { // its server was written for raftrig
			o.remedy = "add $(NODE_FLAGS) to SERVER_CMD in its Makefile"
		}
		return exit.Usagef("%s does not take %s: %s", c.Name, o.key, o.remedy)
	}
	return nil
}
