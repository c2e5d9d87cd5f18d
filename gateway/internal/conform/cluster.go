package conform

import (
	"errors"
	"fmt"
	"slices"

	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
)

func (s *session) checkFollower() error {
	node, err := s.follower()
	if err != nil {
		return err
	}
	st, err := s.connect(node)
	if err != nil {
		return err
	}
	return s.counts(1, func() error {
		if err := st.rejects(s.commands(3)); err != nil {
			return err
		}
		return s.write(s.commands(1)...)
	})
}

// rejects checks that the node rejects the commands as a follower.
func (st *stream) rejects(commands [][]byte) error {
	if _, err := st.propose(rejected, proposalsOf(commands...)...); err != nil {
		return err
	}
	if int(st.leadership.Leader) == st.node {
		return fmt.Errorf("node %d rejects writes while it claims to lead", st.node)
	}
	return nil
}

func (s *session) checkMembers() error {
	if s.groups > 0 {
		return notApplicable("the members of several Raft groups do not change")
	}
	for _, change := range []pb.Change{pb.Change_CHANGE_PROMOTE, pb.Change_CHANGE_JOIN} {
		err := s.call(s.leader, frame.ChangeMembers, &pb.ChangeMembersRequest{Change: change, Node: uint32(s.leader)}, new(pb.ChangeMembersResponse))
		if errors.Is(err, errors.ErrUnsupported) {
			return notApplicable("the server cannot change its members")
		} else if err != nil {
			return fmt.Errorf("%v of a voter: %w", change, err)
		}
	}
	after, err := s.status(s.leader)
	if err != nil {
		return err
	}
	before := slices.Sorted(slices.Values(s.initial.Voters))
	slices.Sort(after.Voters)
	if !slices.Contains(after.Voters, uint32(s.leader)) || !slices.Equal(before, after.Voters) {
		return fmt.Errorf("leader %d reports the voters %v, and then %v", s.leader, before, after.Voters)
	}
	return nil
}

func (s *session) checkTransfer() error {
	to, err := s.follower()
	if err != nil {
		return err
	}
	var streams []*stream
	for _, node := range append([]int{s.leader}, s.members...) { // two to the leader
		st, err := s.connect(node)
		if err != nil {
			return err
		}
		streams = append(streams, st)
	}
	// A transfer may time out while the follower catches up.
	for range attempts {
		err = s.call(s.leader, frame.TransferLeader, &pb.TransferLeaderRequest{To: uint32(to), Group: uint32(s.group)}, new(pb.TransferLeaderResponse))
		if err == nil {
			break
		} else if errors.Is(err, errors.ErrUnsupported) {
			return notApplicable("the server cannot transfer the leadership")
		}
	}
	if err != nil {
		return err
	}
	for _, st := range streams {
		for int(st.leadership.Leader) != to || st.leadership.Term <= s.term {
			if _, err := st.next(); err != nil {
				return fmt.Errorf("an idle connection was not told that node %d leads a term after %d: %w", to, s.term, err)
			}
		}
	}
	if err := streams[0].rejects(s.commands(1)); err != nil {
		return err
	}
	return streams[1+slices.Index(s.members, to)].write(s.commands(1)...)
}
