package conform

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/gateway/kv"
)

// groupsSetting is the number of groups in the status.
const groupsSetting = "raft-groups"

// errOneGroup omits a rule, unless that was named.
const errOneGroup = notApplicable("the cluster has one Raft group: start it with RAFT_GROUPS")

// grouped gives a check the status of each group at its leader.
func grouped(check func(s *session, led []*pb.GroupStatus) error) func(*session) error {
	return func(s *session) error {
		if s.groups == 0 {
			if n := s.initial.Settings[groupsSetting]; n != "" && n != "1" {
				return fmt.Errorf("node %d has the setting %s=%s, and no groups in its status", s.leader, groupsSetting, n)
			}
			return errOneGroup
		}
		var led []*pb.GroupStatus
		if err := s.eventually(func() (err error) { led, err = s.atLeaders(); return err }); err != nil {
			return err
		}
		return check(s, led)
	}
}

// atLeaders returns what each group's leader says of it.
func (s *session) atLeaders() ([]*pb.GroupStatus, error) {
	led := make([]*pb.GroupStatus, s.groups)
	for _, node := range s.members {
		r, err := s.status(node)
		if err != nil {
			return nil, err
		}
		for group, g := range r.Groups {
			if int(g.Leader) == node && g.Term >= led[group].GetTerm() {
				led[group] = g
			}
		}
	}
	if group := slices.Index(led, nil); group >= 0 {
		return nil, fmt.Errorf("no node leads group %d", group)
	}
	return led, nil
}

func sameReign(a, b *pb.GroupStatus) bool { return a.Leader == b.Leader && a.Term == b.Term }

// checkGroupTransfer is checkTransfer, which must leave any other groups alone.
func (s *session) checkGroupTransfer() error {
	if s.groups == 0 {
		return s.checkTransfer()
	}
	return grouped(func(s *session, before []*pb.GroupStatus) error {
		if err := s.checkTransfer(); err != nil {
			return err
		}
		after, err := s.atLeaders()
		for group, g := range after {
			if group != s.group && !sameReign(g, before[group]) {
				return fmt.Errorf("the transfer of group %d also changed the leader or term of group %d", s.group, group)
			}
		}
		return err
	})(s)
}

// in returns the session as it is for another group.
func (s *session) in(group int, led []*pb.GroupStatus) *session {
	other := *s
	other.group, other.leader, other.term = group, int(led[group].Leader), led[group].Term
	return &other
}

func (s *session) checkGroups(led []*pb.GroupStatus) error {
	for _, node := range s.members {
		r, err := s.status(node)
		if err != nil {
			return err
		}
		if n := r.Settings[groupsSetting]; n != strconv.Itoa(s.groups) {
			return fmt.Errorf("node %d has %d groups, and the setting %s=%q", node, s.groups, groupsSetting, n)
		}
		if group := slices.IndexFunc(r.Groups, func(g *pb.GroupStatus) bool { return g.Digest == "" }); group >= 0 {
			return fmt.Errorf("node %d lacks the digest of group %d", node, group)
		}
		st, err := s.connect(node)
		if err != nil {
			return err
		}
		if l := st.hello; int(l.Groups) != s.groups || l.Leader != 0 || l.Term != 0 {
			return fmt.Errorf("node %d greets with groups %d, leader %d and term %d instead of %d, 0 and 0", node, l.Groups, l.Leader, l.Term, s.groups)
		}
		for group, g := range r.Groups {
			if told := st.leaders[uint32(group)]; g.Leader != 0 && (told.GetLeader() != g.Leader || told.GetTerm() != g.Term) {
				return fmt.Errorf("node %d greets with leader %d in term %d for group %d, and its status has %d in %d", node, told.GetLeader(), told.GetTerm(), group, g.Leader, g.Term)
			}
		}
	}
	return s.inAllGroups(func(node, group int, g *pb.GroupStatus) error {
		if want := led[group]; !sameReign(g, want) || g.Term == 0 {
			return fmt.Errorf("node %d reports leader %d in term %d for group %d, whose leader reports %d in %d", node, g.Leader, g.Term, group, want.Leader, want.Term)
		}
		return nil
	})
}

// inAllGroups waits until f succeeds for each group of each member.
func (s *session) inAllGroups(f func(node, group int, g *pb.GroupStatus) error) error {
	return s.onAll(func(node int) error {
		r, err := s.status(node)
		for group := 0; group < s.groups && err == nil; group++ {
			err = f(node, group, r.Groups[group])
		}
		return err
	})
}

// spread sends every node one frame with writes to all groups, as many as count says. A node must
// apply those of the groups that it leads, and reject the others. It returns those applied.
func (s *session) spread(led []*pb.GroupStatus, count func(group int) int) (written [][]byte, err error) {
	for _, node := range s.members {
		var commands [][]byte
		var groups []int
		for group := range led {
			commands = append(commands, s.in(group, led).commands(count(group))...)
			groups = append(groups, slices.Repeat([]int{group}, count(group))...)
		}
		st, err := s.connect(node)
		if err != nil {
			return nil, err
		}
		answers, err := st.exchange(proposalsOf(commands...))
		if err != nil {
			return nil, err
		}
		for id, group := range groups {
			want, leader := rejected, int(led[group].Leader)
			if leader == node {
				want, written = applied, append(written, commands[id])
			}
			if a := answers[uint32(id)]; a.outcome != want {
				return nil, fmt.Errorf("node %d answered key %d as %s instead of %s (reason %q): its group is %d, which node %d leads",
					node, kv.Key(commands[id]), a.outcome, want, a.reason, group, leader)
			}
			if want == rejected && int(st.leaders[uint32(group)].GetLeader()) == node {
				return nil, fmt.Errorf("node %d rejects writes to group %d while it claims to lead it", node, group)
			}
		}
	}
	return written, nil
}

// checkRouting gives the groups different numbers of writes, because one node may lead all of them.
// Each round writes to the groups whose number has a certain bit, so no two have the same counts.
func (s *session) checkRouting(led []*pb.GroupStatus) error {
	// Writes that an earlier rule has left unanswered are applied before these.
	if _, err := s.spread(led, func(int) int { return 1 }); err != nil {
		return err
	}
	before, err := s.atLeaders()
	for bit := 0; 1<<bit < s.groups && err == nil; bit++ {
		before, err = s.routes(before, func(group int) int { return group >> bit & 1 })
	}
	return err
}

// routes checks that writes change the state of their groups and of no other, and returns the new status.
func (s *session) routes(before []*pb.GroupStatus, count func(group int) int) ([]*pb.GroupStatus, error) {
	if _, err := s.spread(before, count); err != nil {
		return nil, err
	}
	after, err := s.atLeaders()
	for group, a := range after {
		b, n := before[group], uint64(count(group))
		if a.Count != b.Count+n || a.Applied < b.Applied+n || (a.Digest != b.Digest) != (n > 0) {
			return nil, fmt.Errorf("%d writes with key mod %d = %d moved that group from index %d, count %d and digest %q to %d, %d and %q",
				n, s.groups, group, b.Applied, b.Count, b.Digest, a.Applied, a.Count, a.Digest)
		}
	}
	return after, err
}

func (s *session) checkAllGroups(led []*pb.GroupStatus) error {
	first := s.number + 1
	written, err := s.spread(led, func(int) int { return 1 })
	if err == nil {
		led, err = s.atLeaders()
	}
	if err != nil {
		return err
	}
	last := s.number
	var numbers []uint64
	for _, command := range written {
		numbers = append(numbers, binary.LittleEndian.Uint64(kv.Value(command)))
	}
	slices.Sort(numbers)
	err = s.inAllGroups(func(node, group int, g *pb.GroupStatus) error {
		if want := led[group]; g.Count != want.Count || g.Digest != want.Digest {
			return fmt.Errorf("node %d has count %d and digest %q in group %d; the leader has %d and %q", node, g.Count, g.Digest, group, want.Count, want.Digest)
		}
		return nil
	})
	for _, node := range s.members {
		if err == nil {
			err = cmp.Or(s.holds(node, written...), s.sumsIndexes(node), s.lists(node, first, last, numbers, 0))
		}
	}
	return err
}

// sumsIndexes checks the index of Values, which may advance between two calls.
func (s *session) sumsIndexes(node int) error {
	sum := func() (applied uint64, err error) {
		r, err := s.status(node)
		for _, g := range r.Groups {
			applied += g.Applied
		}
		return applied, err
	}
	var r pb.ValuesResponse
	before, err := sum()
	err = cmp.Or(err, s.call(node, frame.Values, &pb.ValuesRequest{Keys: []uint64{s.newKey()}}, &r))
	after, later := sum()
	if err = cmp.Or(err, later); err == nil && (r.Applied < before || r.Applied > after) {
		return fmt.Errorf("node %d: Values has the index %d, and those of the groups add up to %d", node, r.Applied, after)
	}
	return err
}
