package rig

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
