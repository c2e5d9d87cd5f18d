package inventory

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"raftrig/internal/host/started"
	"raftrig/internal/text/listing"
)

// Variables that tell a client which of its hosts are members and which are unused
// spares. They are set only if the cluster has spares or has changed.
const (
	MembersEnv = "RAFTRIG_MEMBERS"
	SparesEnv  = "RAFTRIG_SPARES"
)

// NonVotersEnv lists the permanent non-voters, if there are any.
const NonVotersEnv = "RAFTRIG_NON_VOTERS"

// OptionsEnv has Launch.Options, if they are known.
const OptionsEnv = "RAFTRIG_SERVER_OPTIONS"

// nonVoters returns the numbers of the permanent non-voters, whether or not they have joined.
func (inv Inventory) nonVoters() (ids []int) {
	for i := range inv.NonVoters {
		ids = append(ids, inv.Size()+1+i)
	}
	return ids
}

// NonVotersOf returns how many non-voters the cluster that was started with a run directory
// has, and whether any has yet to join. It has none after it was stopped.
func NonVotersOf(dir string) (count int, lacking bool, err error) {
	b, err := readBegun(dir)
	if err != nil || b.Stopped {
		return 0, false, err
	}
	// They join in order.
	return b.NonVoters, b.NonVoters > 0 && !slices.Contains(b.Changes, b.Nodes+b.NonVoters), nil
}

// SizeOptions returns the options that ask for so many nodes; spares includes nonVoters.
func SizeOptions(size, spares, nonVoters int) string {
	switch nonVoters {
	case 0:
		return fmt.Sprintf("CLUSTER=%d with SPARES=%d", size, spares)
	case spares:
		return fmt.Sprintf("CLUSTER=%d with NON_VOTERS=%d", size, nonVoters)
	}
	return fmt.Sprintf("CLUSTER=%d with NON_VOTERS=%d and SPARES=%d", size, nonVoters, spares-nonVoters)
}

// Size is the number of nodes with which the cluster starts.
func (inv Inventory) Size() int { return len(inv.Nodes) - inv.Spares }

// Members returns the numbers of the current members.
func (inv Inventory) Members() []int { return inv.membersAfter(inv.Changes) }

func (inv Inventory) membersAfter(changes []int) (ids []int) {
	for _, n := range inv.Nodes {
		if (n.ID <= inv.Size() || slices.Contains(changes, n.ID)) && !slices.Contains(changes, -n.ID) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// Unused returns the numbers of the spares that have never joined.
func (inv Inventory) Unused() (ids []int) {
	for _, n := range inv.Nodes[inv.Size():] {
		if !slices.Contains(inv.Changes, n.ID) && !slices.Contains(inv.Changes, -n.ID) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// MemberNodes returns the current members.
func (inv Inventory) MemberNodes() (nodes []Node) {
	for _, id := range inv.Members() {
		nodes = append(nodes, inv.Nodes[id-1])
	}
	return nodes
}

// MayStart returns an error for a node that is not a member.
func (inv Inventory) MayStart(id int) error {
	switch {
	case id <= 0 || slices.Contains(inv.Members(), id):
		return nil
	case slices.Contains(inv.nonVoters(), id):
		return fmt.Errorf("node %d is a non-voter that has not joined yet: run up without NODES", id)
	case slices.Contains(inv.Unused(), id):
		return fmt.Errorf("node %d is a spare: only an add or replace step in FAULTS starts it", id)
	}
	return fmt.Errorf("node %d was removed from the cluster and cannot return: add a spare instead", id)
}

// peersAtJoin returns the members, including the node, when it joined. A node's command
// line depends on these and not on later changes, so that it stays the same.
func (inv Inventory) peersAtJoin(id int) []int {
	return inv.membersAfter(inv.Changes[:slices.Index(inv.Changes, id)+1])
}

// ClientEnv returns OptionsEnv, MembersEnv, SparesEnv and NonVotersEnv as KEY=VALUE.
func (inv Inventory) ClientEnv() (env []string) {
	if inv.Options != "" {
		env = []string{OptionsEnv + "=" + inv.Options}
	}
	list := func(ids []int) string { return listing.Join(ids, ",") }
	if inv.Spares == 0 && len(inv.Changes) == 0 {
		return append(env, MembersEnv+"=", SparesEnv+"=")
	}
	env = append(env, MembersEnv+"="+list(inv.Members()), SparesEnv+"="+list(inv.Unused()))
	if inv.NonVoters > 0 {
		env = append(env, NonVotersEnv+"="+list(inv.nonVoters()))
	}
	return env
}

// Launch is how the nodes of a cluster are started.
type Launch struct {
	Argv []string `json:"argv,omitempty"`
	Env  []string `json:"env,omitempty"`
	// Data is a node's data folder, with placeholders; empty if no data outlives a stop.
	Data string `json:"data,omitempty"`
	// Options is record.Cluster.Options as JSON, or empty.
	Options string `json:"options,omitempty"`
	// Setup may hold secrets, so it is kept in a file of its own.
	Setup *started.Setup `json:"-"`
}

// BeginWith keeps the cluster's size for SizedAs, and how spares are to be started. A cluster that
// starts anew has the members that its data has, or the initial ones.
func (inv Inventory) BeginWith(dir string, l Launch, anew bool) (Inventory, error) {
	b, err := readBegun(dir)
	if err != nil {
		return inv, err
	}
	if anew {
		inv.Changes = b.ChangesByData[l.Data]
		if i := slices.IndexFunc(inv.Changes, func(id int) bool { return id > len(inv.Nodes) }); i >= 0 {
			return inv, fmt.Errorf("the nodes' data is of a cluster that node %d has joined: start with the same CLUSTER, NON_VOTERS and SPARES as then, or run %s first", inv.Changes[i], inv.Product.Command("clean"))
		}
	} else if l.Options != b.Options { // the running nodes have others
		l.Options = ""
	}
	if err := inv.keepSetup(dir, l.Setup); err != nil {
		return inv, err
	}
	b.Launch = l
	return inv, inv.write(dir, b, false)
}

// KeptIn returns the inventory with the run directory that Reload and Change use.
func (inv Inventory) KeptIn(dir string) Inventory {
	inv.kept = dir
	return inv
}

// Reload returns the inventory with the cluster's current members, and how it was started.
func (inv Inventory) Reload() (Inventory, Launch, error) {
	if inv.kept == "" {
		return inv, Launch{}, nil
	}
	b, err := readBegun(inv.kept)
	inv.Changes, b.Setup = b.Changes, keptSetup(inv.kept)
	return inv, b.Launch, err
}

// Change records that node id has joined or, if id is negative, that node -id was removed.
func (inv Inventory) Change(id int) (Inventory, error) {
	b, err := readBegun(inv.kept)
	if err != nil || b.Nodes == 0 {
		return inv, cmp.Or(err, errors.New("the cluster was not started by fleet"))
	}
	inv.Changes = append(b.Changes, id)
	if b.Data != "" {
		if b.ChangesByData == nil {
			b.ChangesByData = map[string][]int{}
		}
		b.ChangesByData[b.Data] = inv.Changes
	}
	return inv, inv.write(inv.kept, b, false)
}
