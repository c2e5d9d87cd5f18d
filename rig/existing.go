package rig

import (
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
)

// diagnose has the client watch the cluster.
func (c *call) diagnose() error {
	if !option.PROMETHEUS.Row().Of(c.Name) && option.SINCE.Row().Of(c.Name) && (c.line().Has(option.SINCE) || c.line().Has(option.UNTIL)) {
		return exit.Usagef("SINCE and UNTIL select a part of saved logs: add LOGS=FILES")
	}
	if c.recalls() {
		return c.recall()
	}
	foreign := c.options.On(option.FOREIGN)
	c, err := c.withToolVariables(foreign)
	if err != nil {
		return err
	}
	args := slices.Concat([]string{"diagnose"}, c.desc.Client.ClusterFlags, []string{"-machines", "{machines}"}, c.options.Args(option.MEASURE), c.IfJSON(resultFlag))
	args = append(args, c.options.Args(option.RATE, option.SIZE)...)
	if !foreign {
		return c.onClient(args)
	}
	return c.onClient(append(args, "-foreign", "-out", c.out()), c.out())
}

// cleanup has the client remove what runs have written.
func (c *call) cleanup() error {
	return c.query("cleanup", c.options.Args(option.FOREIGN)...)
}

// adopt prepares an existing cluster for a plan, which asks for a leader before its first run.
func (c *call) adopt() error {
	if !c.existing() {
		return nil
	}
	switch {
	case !c.options.On(option.FOREIGN):
		return exit.Usagef("ENDPOINTS names an existing cluster: FOREIGN=1 allows the runs to write there")
	case c.desc.Client.Form == nil:
		return nil
	}
	first := *c
	first.Streams = c.aside() // the plan follows
	return first.query(strings.Join(c.desc.Client.Form, " "))
}
