package raftrigcmd

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/system/capability"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig"
)

// conditionResolver decides which network and disks a command line runs on. It adds to the typed
// conditions those that a command has by default, and those of a netns fleet.
type conditionResolver struct {
	workspace rig.Workspace
	products  productOpener
	options   option.Set
	fleet     fleetKind
	messages  *messages
}

func newConditionResolver(w rig.Workspace, products productOpener, options option.Set, m *messages) conditionResolver {
	return conditionResolver{w, products, options, fleetKindOf(options), m}
}

// resolve returns what is to be emulated, or nil. The RTT of .env describes a fleet that exists,
// so it counts only together with other conditions.
func (r conditionResolver) resolve(ctx context.Context, goals []goal) (*record.Conditions, error) {
	voters, err := r.voters()
	if err != nil {
		return nil, nil // fleet reports it
	}
	given := r.options.From(option.CommandLine)
	if slices.ContainsFunc(goals, goal.writesEnv) { // RTT is then that of the fleet to create
		given = given.Without(option.RTT)
	}
	given = r.withDefaults(given, goals)
	if r.fleet.repeatsRTT(given) {
		given = given.Without(option.RTT)
	}
	given = r.withDisk(ctx, given, goals, voters)
	members := voters + max(0, r.options.Int(option.NON_VOTERS))
	c, err := conditions.Parse(given.With(r.fleet.inherited(given, members)...).ByName, members)
	switch {
	case err != nil:
		return nil, rig.UsageError{Err: err}
	case c == nil:
		return nil, r.checkZones(goals, nil)
	}
	if err := r.refuse(c, given, goals); err != nil {
		return nil, err
	}
	return c, cmp.Or(selfContained(goals), r.checkZones(goals, c))
}

// voters returns CLUSTER, or else the size of the cluster that the inventory names on this host.
func (r conditionResolver) voters() (int, error) {
	file := r.workspace.EnvFiles()[0]
	if r.fleet.private {
		file = r.workspace.EnvFiles()[1]
	}
	if !r.options.Has(option.CLUSTER) && !r.fleet.remote && !option.ForeignEnv(file) {
		if inv, err := inventory.Load(file); err == nil { // otherwise fleet reports it
			return inv.Size(), nil
		}
	}
	return strconv.Atoi(r.options.OrDefault(option.CLUSTER))
}

// withDefaults adds the conditions that a comparison or a sizing has on this host, unless others are given.
func (r conditionResolver) withDefaults(given option.Set, goals []goal) option.Set {
	if mayEmulate := r.fleet.loopback() || r.options.On(option.EMULATE) && !r.fleet.private; !mayEmulate {
		return given
	}
	compares := slices.ContainsFunc(goals, func(g goal) bool { return g.command == "compare" })
	sizes := slices.Contains(goals, goal{command: "choose"}) && option.SizesNodes(r.options.For("choose"))
	if (sizes || compares && option.ComparesGroups(r.options.For("compare"))) && capability.PrivateFleet() == "" {
		given = r.forGroups(given)
	}
	if !compares || givesDistance(given) {
		return given
	}
	if why := capability.PrivateFleet(); why != "" {
		r.messages.say("comparing on loopback, which shows only CPU cost, because conditions cannot be emulated: %s", why)
		return given
	}
	return given.With(option.CONDITIONS.Is(given.For("compare").OrDefault(option.CONDITIONS)))
}

// refuse returns an error if the goals or the other options contradict the conditions.
func (r conditionResolver) refuse(c *record.Conditions, given option.Set, goals []goal) error {
	switch {
	case slices.ContainsFunc(goals, goal.writesEnv):
		return exit.Usagef("%s: conditions have a fleet of their own: create or measure this one in a separate command", c)
	case slices.Contains(goals, goal{command: "predict"}):
		return exit.Usagef("%s: predict emulates nothing: run it in a separate command", c)
	case slices.Contains(goals, goal{command: "clean"}) && r.workspace.Root == r.workspace.Home && !r.workspace.Installed(): // it would remove the mounted run/
		return exit.Usagef("%s: conditions have a fleet of their own, which leaves no data: run raftrig clean in a separate command", c)
	case usesExistingCluster(r.options):
		return exit.Usagef("%s: an existing cluster has its own network and disks: remove the conditions", c)
	case c.Disk != nil && given.Text(option.DURABLE) == record.Written:
		return exit.Usagef("DISK=%s limits only what is synced: remove DURABLE=written, or use a real disk with DATA_DIR", given.Text(option.DISK))
	case r.fleet.remote && !r.options.On(option.EMULATE):
		return exit.Usagef("%s: .env describes a real fleet: remove the conditions, or add EMULATE=1 to run on this host instead", c)
	}
	return nil
}

// forGroups adds the conditions under which designs for many groups differ, and nodes are sized. A long round trip would
// hide their costs, and without a queue at the disk a log per group costs no more than a shared one.
func (r conditionResolver) forGroups(given option.Set) option.Set {
	if !givesDistance(given) {
		given = given.With(option.CONDITIONS.Is("cross-zone"))
	}
	ownDisk := slices.ContainsFunc([]option.Key{option.DISK, option.SYNC_LATENCY, option.DATA_DIR}, r.options.Has)
	if durable := r.options.Text(option.DURABLE); !ownDisk && (durable == "" || durable == record.Synced) {
		given = given.With(option.DISK.Is("gp3"))
	}
	return given
}

func givesDistance(options option.Set) bool {
	return slices.ContainsFunc([]option.Key{option.CONDITIONS, option.ZONES, option.RTT}, options.Has)
}

// selfContained refuses goals that need a cluster from before, or leave one for later. The
// emulated hosts last only as long as the command line.
func selfContained(goals []goal) error {
	up := map[string]bool{}
	for i, g := range goals {
		if g.product == nil {
			continue
		}
		name := g.product.Name
		starts := slices.Contains([]string{"up", "start", "restart"}, g.command)
		ownCluster := g.command == "client" || option.DATA_DIR.Row().AppliesTo(g.command)
		needsCluster := option.CONDITIONS.Row().AppliesTo(g.command) && !ownCluster
		up[name] = up[name] || starts
		if needsCluster && !up[name] || starts && i == len(goals)-1 {
			return exit.Usagef("conditions last for one command line: start, load and stop together, as in raftrig %s up client stop RTT=20ms", g.product.Argument())
		}
	}
	return nil
}
