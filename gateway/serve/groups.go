package serve

import (
	"errors"
	"flag"
	"fmt"
	"slices"

	"raftrig/gateway"
	"raftrig/gateway/kv"
	"raftrig/internal/system/parallel"
)

// GroupsFlag gives the number of Raft groups, and is also the name of that setting.
const GroupsFlag = "raft-groups"

// Groups is a running node with several Raft groups.
type Groups struct {
	// Replicas has one for each group; see [gateway.Group]. Their Close is called before that of
	// Groups, which stops what they share and may be nil.
	Replicas []gateway.Replica
	Close    func() error
	// DiskLog replaces the Program's, unless it is empty.
	DiskLog string
}

// A node's groups share the log limits of a single one, but each keeps at least this much, because
// a snapshot has a fixed cost.
const (
	leastGroupEntries, leastGroupTrailing = 2048, 512
	leastGroupBytes                       = 512 << 10
)

// checkGroups refuses what a node with several groups cannot do, and divides the default log limits.
func (c *command) checkGroups(p Program) error {
	switch {
	case c.Groups == 1:
		return nil
	case p.StartGroups == nil:
		return usage("-%s %d: %s runs one group per node", GroupsFlag, c.Groups, p.Name)
	case len(c.Founders()) < len(c.Peers):
		return usage("-voters %d: with -%s, every node is a voter of every group", c.Voters, GroupsFlag)
	}
	given := map[string]bool{}
	c.flags.Visit(func(f *flag.Flag) { given[f.Name] = true })
	if !given["snapshot-threshold"] {
		c.snapshotEntries = max(leastGroupEntries, c.snapshotEntries/c.Groups)
	}
	if !given["snapshot-trailing"] {
		c.trailingEntries = max(leastGroupTrailing, c.trailingEntries/c.Groups)
	}
	return nil
}

// logBytes is each group's part of -log-mib.
func (o Options) logBytes() int64 {
	return max(leastGroupBytes, int64(o.logMiB)<<20/int64(max(1, o.Groups)))
}

// ForGroups returns the options of each group, with an empty state machine, and where they report
// changes of their leaders.
func (o Options) ForGroups(state func() kv.Machine) ([]Options, *gateway.Changes) {
	all, changes := make([]Options, o.Groups), gateway.NewChanges(o.Groups)
	for group := range all {
		o.Group, o.State, o.Stamps, o.changes = group, state(), nil, changes
		all[group] = o
	}
	return all, changes
}

// startGroups is startOne for several groups.
func (c *command) startGroups(p Program, watchHeap func(states)) (*running, error) {
	state := func() kv.Machine { return kv.NewGroup(c.Groups) }
	if p.GroupState != nil {
		state = func() kv.Machine { return p.GroupState(c.Groups) }
	}
	options, changes := c.ForGroups(state)
	groups, all := make([]gateway.Group, c.Groups), make(states, c.Groups)
	for i, o := range options {
		all[i] = o.State
	}
	if err := c.charge(all); err != nil {
		return nil, err
	}
	watchHeap(all)
	node, err := p.StartGroups(c.Options, options)
	if err != nil {
		return nil, err
	}
	if len(node.Replicas) != len(groups) {
		panic(fmt.Sprintf("StartGroups returned %d replicas for %d groups", len(node.Replicas), len(groups)))
	}
	for i, replica := range node.Replicas {
		groups[i] = gateway.Group{Replica: replica, State: all[i]}
	}
	return &running{
		first: node.Replicas[0], diskLog: node.DiskLog, close: node.close,
		server: func(o gateway.ServerOptions) *gateway.Server { return gateway.NewGroupServer(groups, changes, o) },
	}, nil
}

func (g Groups) close() error {
	errs := parallel.Map(g.Replicas, gateway.Replica.Close)
	if g.Close != nil {
		errs = append(errs, g.Close())
	}
	return errors.Join(slices.CompactFunc(errs, func(a, b error) bool { return fmt.Sprint(a) == fmt.Sprint(b) })...)
}
