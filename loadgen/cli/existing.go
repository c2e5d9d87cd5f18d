package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"raftrig/loadgen"
)

// cleanup is the verb of products that have Product.Cleanup.
const cleanup = "cleanup"

// adminTimeout bounds one step on an existing cluster, such as discovery.
const adminTimeout = 30 * time.Second

// discover returns the members of the cluster that -endpoints names.
func (c *command) discover() ([]string, error) {
	if c.members != nil {
		return c.members, nil
	}
	endpoints := strings.FieldsFunc(c.endpoints, func(r rune) bool { return r == ',' || r == ' ' })
	if len(endpoints) == 0 || strings.Contains(c.endpoints, "@") {
		return nil, loadgen.Usagef("ENDPOINTS: expected host:port of one or more members, separated by commas and without credentials")
	}
	ctx, cancel := context.WithTimeout(c.ctx, adminTimeout)
	defer cancel()
	var err error
	c.members, err = c.product.Discover(ctx, endpoints, c.note)
	// What the fleet knows describes other nodes.
	c.topology, c.zones, c.rtt, c.machines = "existing", "", "", ""
	return c.members, err
}

func (c *command) note(text string) { fmt.Fprintf(c.stderr, "%s-client: %s\n", c.product.Name, text) }

// adopt prepares a cluster that -endpoints names for a run, if the user allows writes.
func (c *command) adopt(ctx context.Context, sys loadgen.System, k *knobs) error {
	switch {
	case c.endpoints == "":
		return nil
	case k.faults != "":
		return loadgen.Usagef("FAULTS: faults cannot be injected into an existing cluster")
	case !k.Foreign:
		return loadgen.Usagef("ENDPOINTS names an existing cluster: FOREIGN=1 (-foreign) writes there, to %s", k.writes(c.product))
	case c.product.Form == nil:
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	_, err := c.product.Form(ctx, sys, c.note)
	return err
}

// adviseDown adds what to do about a node that does not answer.
func (c *command) adviseDown(err error) error {
	switch {
	case errors.As(err, new(*loadgen.AccessError)):
		return err
	case c.endpoints != "":
		return fmt.Errorf("%w: add a reachable address of that member to ENDPOINTS, or run without it (DEGRADED=1)", err)
	}
	return fmt.Errorf("%w: start it (make start), or run without it (DEGRADED=1)", err)
}

// reserve checks the run against the cluster's storage, where the product can.
func reserve(ctx context.Context, sys loadgen.System, config loadgen.Config, note func(string)) error {
	r, ok := sys.(loadgen.Reserver)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	estimate, err := r.Reserve(ctx, config)
	if estimate != "" {
		note(estimate)
	}
	return err
}

// cleanup removes what runs have written, and nothing else.
func (c *command) cleanup(ctx context.Context, args []string) error {
	foreign := c.flags.Bool("foreign", false, "allow changes to an existing cluster that raftrig did not start")
	if err := c.parse(args); err != nil {
		return err
	}
	sys, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer sys.Close()
	if !*foreign && (c.endpoints != "" || loadgen.Foreign(c.ask(ctx, sys)) != nil) {
		return loadgen.Usagef("this is an existing cluster: FOREIGN=1 (-foreign) removes what raftrig has written there")
	}
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	did, err := c.product.Cleanup(ctx, sys)
	if err == nil {
		_, err = fmt.Fprintln(c.stdout, did)
	}
	return err
}
