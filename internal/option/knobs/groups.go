package knobs

import (
	"cmp"

	"raftrig/internal/text/about"
	"raftrig/loadgen"
)

// AdoptGroups completes resolved knobs for a cluster with so many Raft groups; 0 is one.
func (k *Knobs) AdoptGroups(groups int) error {
	if groups <= 1 {
		groups = 0
	}
	if groups > 0 && k.Groups == 0 {
		set := k.given()
		if !set["max-inflight"] { // a stalled group gets only half of the slots
			k.MaxInflight = min(2*k.MaxInflight, max(k.MaxInflight, cmp.Or(k.product.MaxInflight, loadgen.MaxSlots)))
		}
		if k.Leader > 1 {
			return about.Option("LEADER", loadgen.Usagef("LEADER=%d: with RAFT_GROUPS, the leaders are spread over all nodes: omit LEADER", k.Leader))
		}
	}
	k.Groups, k.ActiveGroups = groups, k.wantActive
	return k.Validate()
}

// resolveGroups checks what is known before the nodes have reported their groups.
func (k *Knobs) resolveGroups(set map[string]bool) error {
	if set["active-groups"] && k.wantActive < 1 {
		return about.Option("ACTIVE_GROUPS", loadgen.Usagef("ACTIVE_GROUPS=%d: expected 1 or more", k.wantActive))
	}
	if k.WantGroups == 0 {
		return nil
	}
	return k.AdoptGroups(k.WantGroups)
}
