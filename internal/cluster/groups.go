package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"raftrig/internal/system/parallel"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
)

// sumGroups gives nodes with several Raft groups a status as a whole. Term, Applied and Count are
// sums. The node that leads most groups is the leader, as long as every group has one, and a node
// follows it if it follows the leader of every group.
//
// Equal sums do not show that the groups are level, so the conditions in settled.go test each group.
func sumGroups(nodes []loadgen.NodeStatus) {
	if loadgen.GroupCount(nodes) == 0 {
		return
	}
	most := LeadingMost(nodes)
	follows, complete := slices.Repeat([]bool{true}, len(nodes)), most != nil
	for _, view := range loadgen.ByGroup(nodes) {
		leader := loadgen.Leading(view)
		complete = complete && leader != nil
		for i := 0; complete && i < len(view); i++ {
			follows[i] = follows[i] && names(view[i], leader)
		}
	}
	for i := range nodes {
		n, digest := &nodes[i], xxhash.New()
		n.Leads, n.Leader, n.Term, n.Applied, n.Count, n.Digest = complete && n.Node == most.Node, 0, 0, 0, 0, ""
		if complete && follows[i] {
			n.Leader = most.Node
		}
		for _, g := range n.Groups {
			n.Term, n.Applied, n.Count = n.Term+g.Term, n.Applied+g.Applied, n.Count+g.Count
			n.Digest = cmp.Or(n.Digest, g.Digest)
			_, _ = digest.WriteString(g.Digest)
		}
		if n.Digest != "" {
			n.Digest = fmt.Sprintf("%016x", digest.Sum64())
		}
	}
}

// Grouped reports whether the nodes have several Raft groups.
func Grouped(nodes []loadgen.NodeStatus) bool { return loadgen.GroupCount(nodes) > 0 }

// inEveryGroup returns the first error of a check of each of several groups, and names that group.
func inEveryGroup(nodes []loadgen.NodeStatus, check func(group int, view []loadgen.NodeStatus) error) error {
	for group, view := range loadgen.ByGroup(nodes) {
		if err := check(group, view); err != nil {
			return fmt.Errorf("group %d: %w", group, err)
		}
	}
	return nil
}

// everyGroup is inEveryGroup for a condition.
func everyGroup(nodes []loadgen.NodeStatus, holds func([]loadgen.NodeStatus) bool) bool {
	for _, view := range loadgen.ByGroup(nodes) {
		if !holds(view) {
			return false
		}
	}
	return true
}

// Recorded is Leader for a record, in which several groups have no leader; see record.Cluster.
func Recorded(nodes []loadgen.NodeStatus) (node int, term uint64) {
	if node, term = Leader(nodes); Grouped(nodes) {
		node = 0
	}
	return node, term
}

// Reign is a group's leader and its term; zero while it has none.
type Reign struct {
	Leader int
	Term   uint64
}

// Reigns has an entry for each group.
func Reigns(nodes []loadgen.NodeStatus) (all []Reign) {
	for _, view := range loadgen.ByGroup(nodes) {
		leader, term := Leader(view)
		all = append(all, Reign{leader, term})
	}
	return all
}

// Led returns how many groups each node leads, from node 1.
func Led(nodes []loadgen.NodeStatus) []int {
	led := make([]int, slices.Max(append(Numbers(nodes), 0))+1)
	for _, r := range Reigns(nodes) {
		led[r.Leader]++
	}
	return led[1:]
}

// LeadingMost is loadgen.Leading, or with several groups the node that leads most, even if some have no leader.
func LeadingMost(nodes []loadgen.NodeStatus) *loadgen.NodeStatus {
	if !Grouped(nodes) {
		return loadgen.Leading(nodes)
	}
	led := Led(nodes)
	if most := slices.Max(led); most > 0 {
		return new(loadgen.StatusOf(nodes, slices.Index(led, most)+1))
	}
	return nil
}

// Leaderless describes the groups without a leader, or returns "" if there are none or the nodes have one group.
func Leaderless(nodes []loadgen.NodeStatus) string {
	reigns := Reigns(nodes)
	first := slices.Index(reigns, Reign{})
	if first < 0 || !Grouped(nodes) {
		return ""
	}
	all := len(reigns)
	return fmt.Sprintf("%d of %d groups have no leader, first group %d", all-len(slices.DeleteFunc(reigns, func(r Reign) bool { return r.Leader == 0 })), all, first)
}

// Furthest returns the highest Progress of each group.
func Furthest(nodes []loadgen.NodeStatus) (marks []uint64) {
	for _, view := range loadgen.ByGroup(nodes) {
		var mark uint64
		for _, n := range view {
			mark = max(mark, Progress(n))
		}
		marks = append(marks, mark)
	}
	return marks
}

// Reached returns nil if each of a node's groups has the Progress that Furthest has returned, and
// otherwise the reason.
func Reached(n loadgen.NodeStatus, marks []uint64) error {
	for group, mark := range marks {
		if at := Progress(n.InGroup(group)); at < mark {
			return fmt.Errorf("in group %d, it has applied %d of %d", group, at, mark)
		}
	}
	return nil
}

// Trails returns the first group in which a node has applied less than another, and that one's index.
func Trails(n loadgen.NodeStatus, nodes []loadgen.NodeStatus) (group int, index uint64, trails bool) {
	for group, view := range loadgen.ByGroup(nodes) {
		if index := HighestIndex(view); n.InGroup(group).Applied < index {
			return group, index, true
		}
	}
	return 0, 0, false
}

// convergedGroups is Converged for several groups. A node is behind if it is so in any of them.
func convergedGroups(nodes []loadgen.NodeStatus) (current, behind []loadgen.NodeStatus, ok bool) {
	for _, n := range nodes {
		if _, _, trails := Trails(n, nodes); n.Err == nil && trails {
			behind = append(behind, n)
		} else if n.Err == nil {
			current = append(current, n)
		}
	}
	return current, behind, behind == nil
}

// transfersAtOnce hides the round trips of transfers, and leaves a disk's queue short.
const transfersAtOnce = 32

// Balance makes the answering nodes lead the groups in turn, so that any first groups are spread
// evenly too. It gives up when no group has moved for ChangeTimeout, and returns the last status.
func (c *Cluster) Balance(ctx context.Context) ([]loadgen.NodeStatus, error) {
	transferrer := loadgen.CapabilitiesOf(c.System).Leadership.GroupTransferrer
	var failure error
	for fewest, moved := loadgen.MaxGroups+1, time.Now(); ; {
		nodes, ok := c.Await(ctx, ChangeTimeout, LeaderAgreed)
		if !ok {
			return nodes, errors.New(cmp.Or(Leaderless(nodes), "the nodes do not agree on the groups' leaders"))
		}
		moves := misplaced(nodes)
		switch {
		case len(moves) == 0:
			return nodes, nil
		case transferrer == nil || errors.Is(failure, errors.ErrUnsupported):
			return nodes, errors.ErrUnsupported
		case len(moves) < fewest:
			fewest, moved = len(moves), time.Now()
		case time.Since(moved) > ChangeTimeout || ctx.Err() != nil:
			return nodes, fmt.Errorf("%d groups did not move to their nodes, first group %d: %w", len(moves), moves[0].group, cmp.Or(failure, errors.New("their leaders keep changing")))
		}
		if failure = transferAll(ctx, transferrer, moves); failure != nil {
			wait.Sleep(ctx, RetryEvery)
		}
	}
}

// inTurn returns the node that leads a group once the leaders are balanced.
func inTurn(nodes []int, group int) int { return nodes[group%len(nodes)] }

type move struct{ group, from, to int }

func misplaced(nodes []loadgen.NodeStatus) (moves []move) {
	up := Numbers(slices.DeleteFunc(slices.Clone(nodes), func(n loadgen.NodeStatus) bool { return n.Err != nil }))
	for group, r := range Reigns(nodes) {
		if to := inTurn(up, group); r.Leader != to {
			moves = append(moves, move{group, r.Leader, to})
		}
	}
	return moves
}

// transferAll returns the first failure. After a transfer that has timed out it starts no more,
// because a node that hangs would cost ChangeTimeout for every few groups.
func transferAll(ctx context.Context, t loadgen.GroupTransferrer, moves []move) error {
	errs := make([]error, len(moves))
	_ = parallel.Bounded(len(moves), transfersAtOnce, func(i int) error {
		bounded, cancel := context.WithTimeout(ctx, ChangeTimeout)
		defer cancel()
		if errs[i] = t.TransferGroup(bounded, moves[i].group, moves[i].from, moves[i].to); errs[i] != nil {
			return bounded.Err()
		}
		return nil
	})
	return cmp.Or(errs...)
}
