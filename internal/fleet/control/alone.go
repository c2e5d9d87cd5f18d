package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/fault/power"
	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/internal/host/supervisor"
	"raftrig/internal/system/capability"
	"raftrig/record"
)

// AloneRequest is a command that gets a private fleet: network namespaces and a run directory
// that vanish with it. Only a process of its own can carry it out, because it takes over the
// standard streams and the signals.
type AloneRequest struct {
	Command []string
	// RTT, unless it is nil, is added to the round trips between zones.
	RTT *time.Duration
	// Conditions, unless they are nil, are emulated in place of that.
	Conditions *record.Conditions
	// PowerDisks gives the nodes disks that can lose power.
	PowerDisks bool
	// Single isolates even a cluster of one node.
	Single bool
}

// Args returns the arguments with which bin/fleet carries out the request.
func (r AloneRequest) Args() []string {
	args := []string{"alone"}
	if r.RTT != nil {
		args = append(args, "-rtt", r.RTT.String())
	}
	if r.Conditions != nil {
		document, _ := json.Marshal(r.Conditions) // numbers and words
		args = append(args, "-conditions", string(document))
	}
	if r.PowerDisks {
		args = append(args, "-power-disks")
	}
	if r.Single {
		args = append(args, "-single")
	}
	return slices.Concat(args, []string{"--"}, r.Command)
}

// DefineFlags is the inverse of Args.
func (r *AloneRequest) DefineFlags(flags *flag.FlagSet) {
	flags.Func("rtt", "", func(text string) error {
		rtt, err := time.ParseDuration(text)
		r.RTT = &rtt
		return err
	})
	flags.Func("conditions", "", func(text string) error { return json.Unmarshal([]byte(text), &r.Conditions) })
	flags.BoolVar(&r.PowerDisks, "power-disks", false, "")
	flags.BoolVar(&r.Single, "single", false, "")
}

// Alone runs a command in a private fleet, and returns its exit status. Where there can be no such
// fleet, this process becomes the command, but only if no cluster is running on the shared hosts.
func (t Target) Alone(ctx context.Context, req AloneRequest) (status int, err error) {
	inv, err := t.loadInventory()
	if err != nil {
		return 0, err
	}
	// The inventory of an enclosing private fleet ignores the environment.
	disk := cmp.Or(t.Env.Getenv("NODE_DISK"), inv.NodeDisk)
	if req.Conditions != nil && inv.Transport != inventory.TransportLocal {
		inv = inventory.Default() // conditions are emulated on this host
	}
	if inv.Transport != inventory.TransportLocal {
		return 0, t.runShared(ctx, inv, req, errors.New("the hosts are reached over ssh"))
	}
	private, err := t.privateFleet(inv, req)
	if err != nil {
		return 0, err
	}
	if req.PowerDisks && power.Lacks() != "" {
		return 0, fmt.Errorf("cannot inject power-off here: %s", power.Lacks())
	}
	private.Disk = disk
	status, err = private.Run(ctx)
	if err == nil || errors.Is(err, context.Canceled) {
		return status, err
	}
	if missing := capability.PrivateFleet(); missing != "" { // unlike the failed call, it has the remedy
		err = errors.New(missing)
	}
	if private.Conditions != nil {
		return 0, fmt.Errorf("conditions cannot be emulated on this host: %w", err)
	}
	return 0, t.runShared(ctx, inv, req, err)
}

// spareHosts is the least number of hosts for spares in a fleet with conditions.
const spareHosts = 1

// privateFleet describes the namespaces for a request.
func (t Target) privateFleet(inv inventory.Inventory, req AloneRequest) (*netem.Alone, error) {
	given, err := t.sizes()
	if err != nil {
		return nil, err
	}
	n := t.namespaces(inv, given, NetnsRequest{RTT: req.RTT})
	n.Conditions = cmp.Or(req.Conditions, n.Conditions)
	if err := given.resize(n, inv); err != nil {
		return nil, err
	}
	if req.Conditions != nil { // the command may replace members, and hosts cannot be added later
		more := max(0, min(spareHosts+n.NonVoters-n.Spares, inventory.MaxNodes-n.Nodes))
		n.Nodes, n.Spares = n.Nodes+more, n.Spares+more
	}
	if n.Nodes == 1 && (req.Single || req.PowerDisks || n.Conditions != nil) { // a network has at least two hosts
		n.Nodes, n.Spares = 2, 1
	}
	command := req.Command
	if req.PowerDisks {
		command = append([]string{t.program(), "with-disks", t.Root}, command...)
	}
	return &netem.Alone{Root: t.Root, Netns: *n, Argv: command, Inside: []string{t.program(), "inside"}}, nil
}

// runShared becomes the command on the inventory's hosts. notIsolated says why it has no private fleet.
func (t Target) runShared(ctx context.Context, inv inventory.Inventory, req AloneRequest, notIsolated error) error {
	if req.PowerDisks {
		return fmt.Errorf("cannot inject power-off here: it requires local nodes in private namespaces: %v", notIsolated)
	}
	limited, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	switch err := fleet.Vacant(limited, inv, t.Root); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("cannot isolate the command (%v), and %w", notIsolated, err)
	}
	if inv.Transport == inventory.TransportLocal {
		fmt.Fprintf(t.stderr(), "fleet: running without isolation, so network and full-disk faults are unavailable: %v\n", notIsolated)
	}
	return supervisor.Exec(req.Command, t.Env.Environ())
}
