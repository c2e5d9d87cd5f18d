package raftrigcmd

import (
	"net/netip"
	"slices"
	"strconv"

	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/endpoint"
)

// hosts refuses a load for which the fleet lacks hosts, or whose cluster the fleet's client cannot
// reach. A plan would take either for a failure of the product, after waiting for a healthy cluster.
func (c precheck) hosts(goals []goal) error {
	kind := fleetKindOf(c.options)
	onFleet := func(g goal) bool { // power always has a private fleet, and faults has one unless the hosts are remote
		return option.READS.Row().AppliesTo(g.command) && g.command != "power" && (g.command != "faults" || kind.remote)
	}
	if !kind.netnsExists && !kind.remote || kind.private || slices.ContainsFunc(goals, goal.writesEnv) || !slices.ContainsFunc(goals, onFleet) {
		return nil
	}
	inv, err := inventory.LoadWith(c.workspace.EnvFiles()[0], c.options.From(option.CommandLine).ByName)
	if err != nil {
		return nil // fleet reports it
	}
	// A count that is absent or malformed is 0 here, and sizes or fleet reports a malformed one.
	clients, _ := strconv.Atoi(c.options.Text(option.CLIENTS))
	voters, _ := strconv.Atoi(c.options.Text(option.CLUSTER))
	if _, err := inv.WithClients(max(0, clients)); err != nil {
		return exit.UsageError{Err: err}
	}
	if c.options.Has(option.ENDPOINTS) {
		if kind.netnsExists && slices.ContainsFunc(endpoint.Hosts(c.options.Text(option.ENDPOINTS)), isLoopback) {
			return option.About(option.ENDPOINTS, exit.Usagef("ENDPOINTS: .env describes a netns fleet, whose client cannot reach this host's loopback addresses: run raftrig destroy first, or use another folder"))
		}
		return nil
	}
	if voters > 0 {
		inv.Spares, inv.NonVoters = 0, 0 // the command line may override those, which fleet checks
		if _, err := inv.Sized(voters); err != nil {
			return exit.UsageError{Err: err}
		}
	}
	return nil
}

func isLoopback(host string) bool {
	ip, _ := netip.ParseAddr(host) // a name is no loopback address
	return ip.IsLoopback() || host == "localhost"
}
