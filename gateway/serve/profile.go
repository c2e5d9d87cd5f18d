package serve

import (
	"flag"
	"fmt"

	"raftrig/record"
)

// Stock describes a product's stock profile: the library as it is shipped.
type Stock struct {
	// Flags are the defaults that differ from the tuned profile, by flag name.
	Flags map[string]string
	// Unsupported gives, by durability, the reason why the stock library lacks it.
	Unsupported map[string]string
	// DiskLog replaces Program.DiskLog unless it is empty.
	DiskLog string
}

// IsStock reports whether the node runs with the stock profile.
func (o Options) IsStock() bool { return o.Profile == record.Stock }

// applyProfile checks -profile and sets its defaults. Explicit flags take precedence.
func (c *command) applyProfile(p Program) error {
	switch {
	case c.Profile == record.Tuned:
		return nil
	case c.Profile != record.Stock:
		return usage("-profile %q: expected %s or %s", c.Profile, record.Stock, record.Tuned)
	case p.Stock == nil:
		return usage("-profile stock: n/a: %s has no stock profile", p.Name)
	case p.Stock.Unsupported[c.Durable] != "":
		return usage("-profile stock with -durable %s: n/a: %s", c.Durable, p.Stock.Unsupported[c.Durable])
	}
	explicit := map[string]bool{}
	c.flags.Visit(func(f *flag.Flag) { explicit[f.Name] = true })
	for name, value := range p.Stock.Flags {
		if explicit[name] {
			continue
		}
		if err := c.flags.Set(name, value); err != nil {
			panic(fmt.Sprintf("stock profile of %s: -%s %s: %v", p.Name, name, value, err))
		}
	}
	return nil
}
