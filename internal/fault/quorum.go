package fault

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/text/hint"
)

// Cluster is the state in which a script starts.
type Cluster struct {
	// Members and Spares are node numbers in ascending order. Down are the members that do
	// not respond.
	Members, Spares, Down []int
	Leader                int
	// NonVoters are the Members that never count toward the quorum.
	NonVoters []int
}

func (c Cluster) voters() []int { return Without(c.Members, c.NonVoters) }

// Check rehearses the script, and returns an error for the first step that names a node
// which is no member by then, lacks a spare, or would lose the quorum by mistake. Taking
// down more than half of the members is deliberate. A membership change without a quorum
// is not, nor is taking down exactly half after one.
//
// The rehearsal assumes that a leader that goes down is followed by the next member.
func (s Script) Check(c Cluster) error {
	r := rehearsal{Cluster: c, spares: len(c.Spares), needed: s.Spares()}
	r.Members = slices.Clone(c.Members)
	for _, step := range s {
		if err := r.take(step); err != nil {
			return fmt.Errorf("%q: %w", step.Text, err)
		}
	}
	return nil
}

// rehearsal is a Cluster part of the way through a script, whose steps take no time.
type rehearsal struct {
	Cluster
	spares, needed   int
	changed, removed bool
	outages          []outage
	over, last       time.Duration // when the previous step ends, and when all have
}

// outage is a fault that takes nodes out of the quorum.
type outage struct {
	nodes []int
	until time.Duration
	held  bool
}

func (r *rehearsal) take(step Step) error {
	at := map[Begin]time.Duration{Opened: step.At, After: r.over + step.At, Calm: r.last}[step.Begins]
	r.over = at + step.For
	r.last = max(r.last, r.over)
	kind := step.Fault.Kind
	r.outages = slices.DeleteFunc(r.outages, func(o outage) bool { return o.held && kind == Heal || !o.held && o.until <= at })
	if kind == Return && !r.removed {
		return errors.New("no node has been removed by then: put a remove or replace step before it")
	}
	if kind == Heal || kind == Spike || kind == Wait || kind == Return {
		return nil
	}
	down := slices.Clone(r.Down)
	for _, o := range r.outages {
		down = append(down, o.nodes...)
	}
	if up := Without(r.voters(), down); len(up) > 0 && !slices.Contains(up, r.Leader) {
		i, _ := slices.BinarySearch(up, r.Leader)
		r.Leader = up[i%len(up)]
	}
	f, err := step.Resolve(r.Members, r.NonVoters, r.Leader)
	switch {
	case err != nil && (kind.ChangesMembers() || errors.Is(err, errNoMember) || errors.Is(err, errEmptyZone) || errors.Is(err, errNonVoter)):
		return err
	case err != nil: // the run reports it as not made
	case kind.ChangesMembers():
		return r.change(kind, f.Nodes, down)
	case kind == Transfer && !slices.Contains(down, f.Nodes[0]):
		r.Leader = f.Nodes[0]
	case kind == Corrupt && CorruptsMinority(r.voters(), f.Nodes) != nil:
		return CorruptsMinority(r.voters(), f.Nodes)
	case kind.Kills() || slices.Contains([]Kind{Pause, Cut, StallDisk, FillDisk}, kind) && !slices.Equal(f.Others, []int{0}):
		if len(f.Others) > 0 && len(Without(Without(r.voters(), f.Nodes), f.Others)) > 0 {
			break // a partial partition, which other nodes bridge
		}
		r.outages = append(r.outages, outage{f.Nodes, r.over, step.Held})
		if up := Without(r.voters(), slices.Concat(down, f.Nodes)); r.changed && 2*len(up) == len(r.voters()) {
			return fmt.Errorf("it would lose the quorum: the cluster has %d voters by then, and %d would be up: add a node first", len(r.voters()), len(up))
		}
	}
	return nil
}

func (r *rehearsal) change(kind Kind, removed, down []int) error {
	added := 0
	if kind.Adds() {
		if len(r.Spares) == 0 {
			return fmt.Errorf("missing spare: the script uses %d, and the cluster has %d unused: stop it, and start it with SPARES=%[1]d (after %[3]s if its data has used them)", r.needed, r.spares, hint.Command("clean"))
		}
		added, r.Spares = r.Spares[0], r.Spares[1:]
	}
	if err := KeepsQuorum(r.voters(), down, added, removed); err != nil {
		return err
	}
	if added > 0 {
		r.Members = append(r.Members, added)
	}
	r.Members, r.changed = Without(r.Members, removed), true
	r.removed = r.removed || kind.Removes()
	return nil
}

// KeepsQuorum returns an error unless a majority of the voters is up before and after a
// change that adds a node, if added is not 0, and then removes some.
func KeepsQuorum(voters, down []int, added int, removed []int) error {
	after := Without(voters, removed)
	if added > 0 {
		after = append(after, added)
	}
	if len(after) == 0 {
		return errors.New("it would remove the last member: add a node first")
	}
	for _, set := range [][]int{voters, after} {
		if up := Without(set, down); 2*len(up) <= len(set) {
			return fmt.Errorf("it would lose the quorum: only %d of %d voters would be up: end the other fault first, or remove the node that is down", len(up), len(set))
		}
	}
	return nil
}

// CorruptsMinority returns an error unless a majority of the voters is not among the corrupted nodes.
func CorruptsMinority(voters, corrupted []int) error {
	if intact := len(Without(voters, corrupted)); 2*intact <= len(voters) {
		return fmt.Errorf("only a minority may be corrupted, and %d of %d voters would be: name fewer nodes, or raise CLUSTER", len(voters)-intact, len(voters))
	}
	return nil
}

// Without returns a copy of nodes that lacks these.
func Without(nodes, these []int) []int {
	return slices.DeleteFunc(slices.Clone(nodes), func(n int) bool { return slices.Contains(these, n) })
}
