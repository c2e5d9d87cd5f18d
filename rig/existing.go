package rig

import (
	"slices"
	"strings"
)

// diagnose has the client watch the cluster. FOREIGN, RATE and SIZE in .env or the environment are
// meant for benchmarks, and must neither add a load nor turn the light one into a heavy one. A
// script may expect a load from such a FOREIGN, so it is refused rather than ignored.
func (c *call) diagnose() error {
	if c.recalls() {
		return c.recall()
	}
	foreign, err := c.on("FOREIGN")
	if err != nil {
		return err
	}
	if _, given := c.explicit("FOREIGN"); foreign && !given {
		return usagef("FOREIGN is set in .env or the environment, but diagnose adds a load only with FOREIGN=1 on its command line: add that, or FOREIGN=0 to only watch")
	}
	if c, err = c.withToolVariables(foreign); err != nil {
		return err
	}
	args := slices.Concat([]string{"diagnose"}, c.fields["cluster-flags"], []string{"-machines", "{machines}"}, c.flags("measure", "MEASURE"), c.IfJSON(resultFlag))
	for _, name := range []string{"RATE", "SIZE"} {
		if value, _ := c.explicit(name); value != "" {
			args = append(args, "-"+strings.ToLower(name), value)
		}
	}
	if !foreign {
		return c.onClient(nil, args)
	}
	return c.onClient([]string{"-pull", c.out()}, append(args, "-foreign", "-out", c.out()))
}

// cleanup has the client remove what runs have written.
func (c *call) cleanup() error {
	foreign, err := c.on("FOREIGN")
	if err != nil {
		return err
	}
	if foreign {
		return c.query("cleanup", "-foreign")
	}
	return c.query("cleanup")
}

// adopt prepares an existing cluster for a plan, which asks for a leader before its first run.
func (c *call) adopt() error {
	if !c.existing() {
		return nil
	}
	switch foreign, err := c.on("FOREIGN"); {
	case err != nil:
		return err
	case !foreign:
		return usagef("ENDPOINTS names an existing cluster: FOREIGN=1 allows the runs to write there")
	case c.word("form") == "":
		return nil
	}
	first := *c
	first.Streams = c.aside() // the plan follows
	return first.query(c.word("form"))
}
