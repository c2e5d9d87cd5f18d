package fault

import (
	"slices"
	"strconv"
)

// ByPosition reports whether the step names nodes by their number or zone. Whether it hits the
// leader then depends on the elections before it.
func (s Step) ByPosition() bool {
	return slices.ContainsFunc(slices.Concat(s.who, s.from), func(name string) bool {
		_, err := strconv.Atoi(name)
		return err == nil || s.zones[name] != nil
	})
}

// Hits reports whether a resolved fault is done to the leader or to its links. A partition of the
// whole cluster touches every node's links, and hits only a leader that it leaves without a
// majority or without the client.
func (f Fault) Hits(leader int, voters []int) bool {
	if f.Kind == Transfer {
		return true
	}
	own, other := f.Nodes, f.Others
	if !slices.Contains(own, leader) {
		own, other = other, own
	}
	if !slices.Contains(own, leader) {
		return false
	}
	complete := len(other) > 0 && len(Without(voters, slices.Concat(own, other))) == 0
	keepsQuorum := 2*len(Without(voters, other)) > len(voters)
	return !complete || !keepsQuorum || slices.Contains(other, 0)
}
