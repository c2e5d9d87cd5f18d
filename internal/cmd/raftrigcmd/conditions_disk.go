package raftrigcmd

import (
	"context"
	"slices"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/system/capability"
	"raftrig/record"
)

// withDisk adds the presets' sync latency to the given conditions, if the goals would otherwise
// measure synced logs on the in-memory disks of a private fleet, where a sync takes no time.
func (r conditionResolver) withDisk(ctx context.Context, given option.Set, goals []goal, nodes int) option.Set {
	private := len(givenConditions(given)) > 0 || r.isolatesFaults(goals, nodes)
	ownDisk := r.options.Has(option.DATA_DIR) || slices.ContainsFunc([]option.Key{option.CONDITIONS, option.SYNC_LATENCY, option.DISK}, given.Has)
	untimed := r.options.On(option.UNTIMED) || option.IsSearch(r.options.Text(option.FAULTS)) || option.IsAll(r.options.Text(option.FAULTS))
	syncs := func(g goal) bool { return r.syncs(ctx, g) }
	if !private || ownDisk || untimed || !slices.ContainsFunc(goals, syncs) || capability.PrivateFleet() != "" {
		return given
	}
	return given.With(option.SYNC_LATENCY.Is(conditions.Presets[0].Sync.String()))
}

// isolatesFaults reports whether the goals only run faults, in a private fleet that is yet to be
// made. A single node keeps the host's disk.
func (r conditionResolver) isolatesFaults(goals []goal, nodes int) bool {
	other := func(g goal) bool { return g.command != "faults" && g.command != "build" }
	return !slices.ContainsFunc(goals, other) && nodes > 1 && !usesExistingCluster(r.options) && !r.fleet.remote && !r.fleet.private
}

// syncs reports whether a goal gives some product DURABLE=synced.
func (r conditionResolver) syncs(ctx context.Context, g goal) bool {
	if !g.emulates() {
		return false
	}
	var preferred string
	if g.command == "faults" {
		preferred = record.Written
		if r.workspace.Script(r.options).Has(fault.PowerOff) {
			preferred = record.Synced
		}
	}
	products, _ := r.products.ofGoal(ctx, r.options, g) // check has reported an error
	for _, p := range products {
		offered := p.Durabilities(ctx)
		if i := slices.Index(offered, preferred); len(offered) > 0 && offered[max(0, i)] == record.Synced {
			return true
		}
	}
	return false
}
