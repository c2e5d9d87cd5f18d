package raftrigcmd

import (
	"slices"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/system/capability"
	"raftrig/record"
)

// withDisk adds the presets' sync latency to the given conditions, if the goals would otherwise
// measure synced logs on the in-memory disks of a private fleet, where a sync takes no time.
func (s *session) withDisk(given option.Set, goals []goal, nodes int) option.Set {
	private := len(givenConditions(given)) > 0 || s.isolatesFaults(goals, nodes)
	ownDisk := s.options.Has(option.DATA_DIR) || slices.ContainsFunc([]option.Key{option.CONDITIONS, option.SYNC_LATENCY, option.DISK}, given.Has)
	untimed := s.options.On(option.UNTIMED) || option.IsSearch(s.options.Text(option.FAULTS)) || option.IsAll(s.options.Text(option.FAULTS))
	if !private || ownDisk || untimed || !slices.ContainsFunc(goals, s.syncs) || capability.PrivateFleet() != "" {
		return given
	}
	return given.With(option.SYNC_LATENCY.Is(conditions.Presets[0].Sync.String()))
}

// isolatesFaults reports whether the goals only run faults, in a private fleet that is yet to be
// made. A single node keeps the host's disk.
func (s *session) isolatesFaults(goals []goal, nodes int) bool {
	other := func(g goal) bool { return g.command != "faults" && g.command != "build" }
	existing := s.options.Has(option.ENDPOINTS) || s.options.On(option.FOREIGN)
	return !slices.ContainsFunc(goals, other) && nodes > 1 && !existing && !s.remote() && !s.inPrivateFleet()
}

// syncs reports whether a goal gives some product DURABLE=synced.
func (s *session) syncs(g goal) bool {
	if !option.EMULATE.Row().AppliesTo(g.command) {
		return false
	}
	var preferred string
	if g.command == "faults" {
		preferred = record.Written
		if s.Script(s.options).Has(fault.PowerOff) {
			preferred = record.Synced
		}
	}
	products, _ := s.productsOf(g) // check has reported an error
	for _, p := range products {
		offered := p.Durabilities(s.ctx)
		if i := slices.Index(offered, preferred); len(offered) > 0 && offered[max(0, i)] == record.Synced {
			return true
		}
	}
	return false
}
