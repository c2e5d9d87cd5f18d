package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/about"
	"raftrig/internal/text/envfile"
)

// NetnsRequest describes a fleet of network namespaces where it differs from the inventory.
type NetnsRequest struct {
	// Name is the prefix of the namespaces' names.
	Name string
	// RTT, unless it is nil, is added to the round trips between zones.
	RTT *time.Duration
}

// namespaces returns those that the inventory and the request describe.
func (t Target) namespaces(inv inventory.Inventory, given sizes, req NetnsRequest) *netem.Netns {
	name := cmp.Or(req.Name, inv.Netns)
	return &netem.Netns{
		Prefix:     name,
		Nodes:      len(inv.Nodes),
		Spares:     inv.Spares,
		NonVoters:  inv.NonVoters,
		Clients:    cmp.Or(given.clients, len(inv.Clients)),
		RTT:        *cmp.Or(req.RTT, &inv.RTT),
		Conditions: inv.Emulation,
		Dir:        filepath.Join(t.Root, "run", "netns", name),
		Router:     []string{t.program(), "delay"},
	}
}

// resize applies the options to namespaces that are yet to be created.
func (s sizes) resize(n *netem.Netns, inv inventory.Inventory) error {
	if s.spares >= 0 {
		n.Spares = s.spares + n.NonVoters
	}
	if s.nonVoters >= 0 {
		n.Spares, n.NonVoters = n.Spares-n.NonVoters+s.nonVoters, s.nonVoters
	}
	voters := cmp.Or(s.voters, inv.Size())
	n.Nodes = voters + n.Spares
	if n.Nodes > inventory.MaxNodes {
		return exit.Usagef("%s: a cluster has at most %d nodes, including its spares", inventory.SizeOptions(voters, n.Spares, n.NonVoters), inventory.MaxNodes)
	}
	return nil
}

func isNetns(inv inventory.Inventory) bool { return inv.Namespaces() != "" }

// netnsNodes counts the nodes of an inventory of namespaces, including spare hosts.
func netnsNodes(inv inventory.Inventory) int {
	if !isNetns(inv) {
		return 0
	}
	return len(slices.DeleteFunc(inv.Every(), inventory.Node.IsClient))
}

// storedInventory ignores the environment, for a request that rewrites the file.
func (t Target) storedInventory() (inventory.Inventory, sizes, error) {
	inv, err := inventory.LoadWith(t.inventoryFile(), nil)
	if err != nil {
		return inv, sizes{}, err
	}
	given, err := t.sizes()
	return inv, given, err
}

// NetnsUp creates a fleet of network namespaces, and writes its inventory. It requires root.
func (t Target) NetnsUp(ctx context.Context, req NetnsRequest) error {
	inv, given, err := t.storedInventory()
	if err != nil {
		return err
	}
	n := t.namespaces(inv, given, req)
	if err := given.resize(n, inv); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout)
	defer cancel()
	file := t.inventoryFile()
	old, err := envfile.Text(file)
	if err != nil {
		return err
	}
	if inventory.NamesHosts(old) && !isNetns(inv) {
		return fmt.Errorf("%s describes another fleet (TRANSPORT=%s TOPOLOGY=%s): raftrig destroy, or move it away", file, inv.Transport, inv.Topology)
	}
	if describes(inv, n) && allJoined(ctx, n) {
		t.printf("%s-* are up already, RTT=%s\n", n.Prefix, netem.DurationText(n.RTT))
		return nil
	}
	up, err := n.Up(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(inventory.Forget(t.Root), inventory.WriteEnv(file, inventory.MergeEnv(n.Env(up.Delay), old))); err != nil {
		_, left := n.Down(context.WithoutCancel(ctx))
		return errors.Join(err, left)
	}
	clients, delay := "client", ""
	if n.Clients > 1 {
		clients += fmt.Sprintf(" to -client%d", n.Clients)
	}
	if n.RTT > 0 {
		delay = fmt.Sprintf(" (RTT=%s by %s)", netem.DurationText(n.RTT), up.Delay)
	}
	t.printf("%s-1 to -%d and %s-%s are up; node 1 to node 2 takes %.0f us there and back%s\n", n.Prefix, n.Nodes, n.Prefix, clients, up.RTTUS, delay)
	return nil
}

// describes reports whether the inventory is that of these namespaces.
func describes(inv inventory.Inventory, n *netem.Netns) bool {
	sameHosts := netnsNodes(inv) == n.Nodes && inv.Size() == n.Nodes-n.Spares && len(inv.Clients) == n.Clients
	return isNetns(inv) && inv.Netns == n.Prefix && inv.RTT == n.RTT && sameHosts
}

// allJoined reports whether all namespaces exist, and none is partitioned.
func allJoined(ctx context.Context, n *netem.Netns) bool {
	hosts, err := n.Status(ctx)
	return err == nil && !slices.ContainsFunc(hosts, func(h netem.NetnsHost) bool { return h.State != "joined" })
}

// NetnsDown removes the namespaces with their processes, and takes them out of the inventory.
func (t Target) NetnsDown(ctx context.Context, req NetnsRequest) error {
	inv, given, err := t.storedInventory()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout)
	defer cancel()
	n := t.namespaces(inv, given, req)
	n.Nodes = max(n.Nodes, netnsNodes(inv))
	removed, err := n.Down(ctx)
	for _, what := range removed {
		t.printf("removed %s\n", what)
	}
	if err != nil || !isNetns(inv) || inv.Netns != n.Prefix {
		return err
	}
	return errors.Join(inventory.Forget(t.Root), inventory.ClearEnv(t.inventoryFile()))
}

// Partition disconnects the selected hosts from the network of the namespaces.
func (t Target) Partition(ctx context.Context) error {
	if t.Nodes == "" {
		return about.Option("NODE", Usagef("NODE is missing: partition requires it, as in NODE=2"))
	}
	return t.link(ctx, false)
}

// Heal reconnects them, by default all.
func (t Target) Heal(ctx context.Context) error { return t.link(ctx, true) }

func (t Target) link(ctx context.Context, joined bool) error {
	inv, err := t.loadInventory()
	if err != nil {
		return err
	}
	given, err := t.sizes()
	if err != nil {
		return err
	}
	ids, err := t.Nodes.ids(len(inv.Nodes), true)
	if err != nil {
		return err
	}
	if !isNetns(inv) {
		return fmt.Errorf("only network namespaces can be partitioned, and the fleet has TRANSPORT=%s TOPOLOGY=%s: raftrig env TOPOLOGY=netns", inv.Transport, inv.Topology)
	}
	if ids == nil {
		for _, host := range slices.Concat(inv.Nodes, inv.Clients) {
			ids = append(ids, host.ID)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return t.namespaces(inv, given, NetnsRequest{}).Link(ctx, joined, ids...)
}
