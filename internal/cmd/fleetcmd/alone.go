package fleetcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"raftrig/internal/fault/power"
	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/internal/host/supervisor"
	"raftrig/internal/system/capability"
)

// spareHosts is the least number of hosts for spares in a fleet with conditions.
const spareHosts = 1

// alone runs a command in a private fleet. Where there can be none, it runs the
// command on the shared hosts, but only if no cluster is running there.
func alone(ctx context.Context, c *call) error {
	why := errors.New("the hosts are reached over ssh")
	disk := cmp.Or(os.Getenv("NODE_DISK"), c.inv.NodeDisk) // the inventory of an enclosing private fleet ignores the environment
	if c.conditions != nil && c.inv.Transport != inventory.TransportLocal {
		c.inv = inventory.Default() // conditions are emulated on this host
	}
	if c.inv.Transport == inventory.TransportLocal {
		n, err := c.namespaces()
		if err != nil {
			return err
		}
		if err := c.resize(n); err != nil {
			return err
		}
		// The command may replace members, and hosts cannot be added later.
		if more := min(spareHosts+n.NonVoters-n.Spares, inventory.MaxNodes-n.Nodes); c.conditions != nil && more > 0 {
			n.Nodes, n.Spares = n.Nodes+more, n.Spares+more
		}
		if n.Nodes == 1 && (c.single || c.powerDisks || n.Conditions != nil) { // a network has at least two hosts
			n.Nodes, n.Spares = 2, 1
		}
		a := netem.Alone{Root: c.root, Netns: *n, Disk: disk, Argv: c.args, Inside: []string{n.Router[0], "inside"}}
		if c.powerDisks {
			if lacks := power.Lacks(); lacks != "" {
				return fmt.Errorf("cannot inject power-off here: %s", lacks)
			}
			a.Argv = append([]string{n.Router[0], "with-disks", c.root}, c.args...)
		}
		var status int
		switch status, why = a.Run(ctx); {
		case errors.Is(why, context.Canceled):
			return why
		case why == nil && status != 0:
			return exitStatus(status)
		case why == nil:
			return nil
		}
		if missing := capability.PrivateFleet(); missing != "" { // unlike the failed call, it has the remedy
			why = errors.New(missing)
		}
		if n.Conditions != nil {
			return fmt.Errorf("conditions cannot be emulated on this host: %w", why)
		}
	}
	if c.powerDisks {
		return fmt.Errorf("cannot inject power-off here: it requires local nodes in private namespaces: %v", why)
	}
	limited, cancel := context.WithTimeout(ctx, opTimeout)
	defer cancel()
	switch err := fleet.Vacant(limited, c.inv, c.root); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("cannot isolate the command (%v), and %w", why, err)
	}
	if c.inv.Transport == inventory.TransportLocal {
		fmt.Fprintf(c.stderr, "fleet: running without isolation, so network and full-disk faults are unavailable: %v\n", why)
	}
	return supervisor.Exec(c.args, os.Environ())
}
