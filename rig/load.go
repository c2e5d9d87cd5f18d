package rig

import (
	"slices"
	"strings"

	"raftrig/internal/fault"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
)

func (c *call) client() error {
	knobs, err := c.knobs()
	if err != nil {
		return err
	}
	asJSON := c.options.On(option.JSON)
	var files []string
	if script, ok := strings.CutPrefix(c.options.Text(option.FAULTS), "@"); ok {
		files = append(files, script)
	}
	pushing := c.aside()
	if asJSON {
		pushing = c.quiet()
	}
	if err := c.pushTo(pushing, control.Clients, slices.Concat(c.desc.Client.Files, files)...); err != nil {
		return err
	}
	_ = c.current() // it only warns: a single run may well be of the old build
	if c.options.Has(option.REPEATS) {
		return c.plan(option.OUT)
	}
	args := slices.Concat(c.desc.Client.ClusterFlags, c.desc.Client.Window.Flags(), []string{"-machines", "{machines}", "-clients", "{clients}"})
	if asJSON {
		args = append(args, "-json")
	}
	if c.options.On(option.UNTIMED) && c.options.Has(option.FAULTS) {
		args = append(args, "-untimed")
	}
	if c.options.On(option.DETAILS) {
		args = append(args, "-full-summary")
	}
	args = slices.Concat(args, c.options.Args(option.DURABLE, option.RAFT_GROUPS, option.APPLY))
	pull := []string{c.out()}
	if prefix := c.options.Text(option.HDR_OUT); prefix != "" {
		pull = append(pull, prefix)
	}
	return c.onClient(slices.Concat(args, c.IfJSON(resultFlag), strings.Fields(c.options.Text(option.FLAGS)), knobs), pull...)
}

// current fails if a node runs a program that has been rebuilt since its start.
func (c *call) current() error {
	if c.existing() || c.options.Has(fresh) { // a plan checks the build in each record
		return nil
	}
	return c.hosts().do(c.ctx, c.Streams, func(nodes control.Controller) error { return nodes.CheckCurrent(c.ctx) })
}

func (c *call) verify() error {
	args := append([]string{"-uptime", "{uptime}", "-out", c.out()}, c.options.Args(option.RECORD)...)
	if v := c.options.Text(option.INSPECT); v != "" {
		args = append(args, "-inspect="+v)
	}
	return c.answer("verify", args...)
}

func (c *call) lacks() error {
	kinds := strings.Fields(c.options.Text(option.KINDS))
	if i := slices.Index(kinds, string(fault.Transfer)); i >= 0 { // no host takes part in it
		if kinds = slices.Delete(kinds, i, i+1); c.desc.Capabilities.NoTransfer {
			c.printf("%s: a product that can transfer its leadership\n", fault.Transfer)
		}
	}
	if i := slices.Index(kinds, string(fault.Return)); i >= 0 && !c.desc.Capabilities.Rejoins() {
		kinds = slices.Delete(kinds, i, i+1)
		c.printf("%s: a product that allows a removed node to start again\n", fault.Return)
	}
	return c.query("lacks", kinds...)
}
