package catalog

// Capabilities say what a product can do with one set of options. Package rig reads them from the
// product's Makefile, whose variables docs/product-reference.md lists.
type Capabilities struct {
	// BuiltIn is false for a product of the user's, whose Makefile may merely lack a declaration.
	BuiltIn bool
	// Library is set if the product has the common front end.
	Library bool
	// Frontend is the front end that the options select: native or common.
	Frontend string
	// Profiles is set if the product has a stock and a tuned profile.
	Profiles bool
	// Durabilities has the values of DURABLE, the default first. It is nil if the Makefile declares
	// none. Only Unsupported then rules one out.
	Durabilities []string
	// ApplyFrontends are the front ends with which the servers take APPLY, the default first.
	ApplyFrontends []string
	// MaxGroups is the most Raft groups that a node can host, or 0 if the Makefile does not say.
	MaxGroups int

	// DefaultReads is a library's default consistency level. It is empty for other products.
	DefaultReads string
	// FollowerReads are the consistency levels at which followers serve reads.
	FollowerReads []string

	// FixedMembers is set if the cluster can neither add nor remove members.
	FixedMembers bool
	// NoLearners is set if it can, but has no non-voting members.
	NoLearners bool
	// NoReturn is set if a removed node must never start again.
	NoReturn bool
	// NoTransfer is set if the leader cannot transfer its leadership.
	NoTransfer bool

	// Unsupported says why the product cannot run with these options, or is empty.
	Unsupported string
}

// NonVoters reports whether a cluster can have non-voting members.
func (c Capabilities) NonVoters() bool { return !c.FixedMembers && !c.NoLearners }

// Rejoins reports whether a node can be removed from the cluster and then start again.
func (c Capabilities) Rejoins() bool { return !c.FixedMembers && !c.NoReturn }
