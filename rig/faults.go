package rig

import (
	"cmp"
	"fmt"
	"slices"

	"raftrig/internal/fault"
	"raftrig/internal/fault/power"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// faultLogSeconds of load are kept in the log, or twice as much, so that a follower
// that is down for 10 s catches up from the log, and one that is down for 30 s from a
// snapshot.
const faultLogSeconds = 12

// faults runs its plan locally in namespaces of its own, beside whatever runs there.
func (c *call) faults() error {
	rate, err := typed.Rate(c.options.OrDefault(option.RATE))
	if err != nil {
		return exit.Usagef("RATE=%s: %v", c.options.Text(option.RATE), err)
	}
	if c, err = c.withSpares(); err != nil {
		return err
	}
	if script := c.Script(c.options); script.Has(fault.Transfer) && !script.IsDefault() && c.desc.Capabilities.NoTransfer {
		return exit.Usagef("FAULTS: %s cannot transfer its leadership: remove that step, or pause the leader instead", c.Name)
	}
	private, durable, err := c.faultDisks()
	if err != nil {
		return err
	}
	if err := c.checkDurability(); err != nil {
		return err
	}
	options := option.Strings(c.vars)
	if !c.options.Has(option.RATE) && (!c.searches() || c.applyFaultsRate() > 0) {
		own, err := c.FaultsRate(c.ctx)
		if err != nil {
			return err
		}
		if own > 0 {
			rate, options = own, append(options, option.RATE.Is(own))
		}
	}
	// Other Makefiles may read it in an included file.
	snapshots := c.has(option.SNAPSHOT_EVERY) || c.desc.Capabilities.Durabilities == nil || c.Library()
	if !c.options.Has(option.SNAPSHOT_EVERY) && snapshots && !c.searches() { // a search comes here again for each round
		options = append(options, fmt.Sprintf("SNAPSHOT_EVERY=%d", max(1, faultLogSeconds*rate/int64(c.groups()))))
	}
	if durable = c.faultDurability(durable); durable != "" {
		options = append(options, "DURABLE="+durable)
	}
	if c.Product, err = c.WithOwn(options[len(c.vars):]...); err != nil {
		return err
	}
	return c.inNamespaces(private.Args(), "inject", options)
}

// inNamespaces has a verb of fleet create them, and run one of the product's steps there.
func (c *call) inNamespaces(verb []string, step string, options []string) error {
	streams, format := c.formatThroughMake(c.options.Command())
	raftrig := []string{c.Bin("raftrig"), "make", "-root", c.Root, "-folder", c.Folder, "-goals", "none", step}
	return c.hosts().isolated(c.ctx, streams, slices.Concat(verb, raftrig, options, format))
}

// inject is faults inside its namespaces.
func (c *call) inject() error {
	c.options = c.options.For("faults")
	if err := c.checkLogin(); err != nil {
		return err
	}
	return c.plan(option.PerRun()...)
}

// power starts and ends nodes of its own, and disturbs none that run.
func (c *call) power() error {
	if c.desc.Missing != "" || power.Lacks() != "" { // the plan says why it is skipped
		return c.planWith(nil)
	}
	switch offered := c.offered(); {
	case len(offered) > 0 && !slices.Contains(offered, record.Synced):
		return UnsupportedError{c.Name, "power requires DURABLE=synced: without it, no write has to survive"}
	case len(offered) > 0 && !slices.Contains(offered, record.Written):
		return UnsupportedError{c.Name, "power requires DURABLE=written as its control: use faults FAULTS=random ONLY=power-off"}
	}
	knobs, err := c.runKnobs()
	if err != nil {
		return err
	}
	// The namespaces hide .env because of its hosts. The server must still be the one that it selects.
	var options []string
	for _, v := range c.options.Written(option.EnvFile) {
		o := option.Lookup(v.Name)
		ofServer := o != nil && o.Of(c.Name) && slices.Contains([]*option.Group{option.Server, option.Products, option.Build}, o.Group)
		if ofServer || o == nil && slices.Contains(c.uses, v.Name) {
			options = append(options, v.String())
		}
	}
	options = slices.Concat(options, option.Strings(c.vars), knobs)
	for _, k := range []option.Key{option.ROUNDS, option.SETTLE, option.PAUSE} {
		options = append(options, k.Is(c.options.Text(k)))
	}
	return c.inNamespaces([]string{"isolate", c.Root}, "power-off", options)
}

// powerOff is power inside its namespaces.
func (c *call) powerOff() error {
	c.options = c.options.For("power")
	if why := cmp.Or(c.desc.Missing, power.Lacks()); why != "" { // the caller would take a skip for a pass
		return fmt.Errorf("power cannot run in its namespaces: %s", why)
	}
	return c.plan(option.OUT, option.SEED)
}
