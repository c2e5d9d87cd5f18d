package rig

import (
	"slices"

	"raftrig/internal/option"
)

// diagnose has the client watch the cluster. FOREIGN, RATE and SIZE in .env or the environment are
// meant for benchmarks, and must neither add a load nor turn the light one into a heavy one. A
// script may expect a load from such a FOREIGN, so it is refused rather than ignored.
func (c *call) diagnose() error {
	if c.line().Has(option.LOGS) && option.LOGS.Row().Of(c.Name) {
		return c.diagnoseLogs()
	}
	if !option.PROMETHEUS.Row().Of(c.Name) && option.SINCE.Row().Of(c.Name) && (c.line().Has(option.SINCE) || c.line().Has(option.UNTIL)) {
		return usagef("SINCE and UNTIL select a part of saved logs: add LOGS=FILES")
	}
	if c.recalls() {
		return c.recall()
	}
	foreign := c.options.On(option.FOREIGN)
	if anywhere := c.options.From(); anywhere.On(option.FOREIGN) && !foreign {
		return usagef("FOREIGN is set in %s, but diagnose adds a load only with FOREIGN=1 on its command line: add that, or FOREIGN=0 to only watch", anywhere.Get(option.FOREIGN).Origin)
	}
	c, err := c.withToolVariables(foreign)
	if err != nil {
		return err
	}
	args := slices.Concat([]string{"diagnose"}, c.fields["cluster-flags"], []string{"-machines", "{machines}"}, c.options.Args(option.MEASURE), c.IfJSON(resultFlag))
	args = append(args, c.options.Args(option.RATE, option.SIZE)...)
	if !foreign {
		return c.onClient(nil, args)
	}
	return c.onClient([]string{"-pull", c.out()}, append(args, "-foreign", "-out", c.out()))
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
		return usagef("ENDPOINTS names an existing cluster: FOREIGN=1 allows the runs to write there")
	case c.word("form") == "":
		return nil
	}
	first := *c
	first.Streams = c.aside() // the plan follows
	return first.query(c.word("form"))
}
