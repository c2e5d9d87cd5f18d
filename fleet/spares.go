package fleet

import "raftrig/fleet/internal/inventory"

// Launch is how the nodes of a cluster are started. It is kept for starting spares.
type Launch = inventory.Launch

// WithSpares returns a fleet whose verbs also act on spares and removed nodes.
func (f *Fleet) WithSpares() *Fleet {
	g := *f
	g.Nodes = f.inv.Nodes
	return &g
}
