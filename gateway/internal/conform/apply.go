package conform

import (
	"fmt"
	"slices"
	"time"

	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/record"
)

// errNoApply omits a rule, unless that was named.
const errNoApply = notApplicable("the state machine has no cost per write: start the cluster with APPLY")

// ApplyWrites is how many writes the rule apply makes.
const ApplyWrites = 16

// checkApply holds each node's counters against the writes, and the leader's against the time of their acknowledgement.
func (s *session) checkApply(st *stream) error {
	cost := record.ApplyOf(s.initial.Settings)
	if cost == 0 {
		return errNoApply
	}
	if err := s.warmUp(st); err != nil {
		return err
	}
	before, err := s.settled()
	if err != nil {
		return err
	}
	paid := func(node int, writes uint64) error {
		r, err := s.status(node)
		if err != nil {
			return err
		}
		count, cpu := r.ApplyWrites-before[node].ApplyWrites, time.Duration(r.ApplyCpuNs-before[node].ApplyCpuNs)
		if count != writes || cpu < time.Duration(writes)*cost {
			return fmt.Errorf("node %d reports the work for %d writes in %v, after %d acknowledged writes of %v each", node, count, cpu, writes, cost)
		}
		return nil
	}
	var writes uint64
	for _, batch := range []int{1, 1, 1, ApplyWrites - 3} {
		commands := s.commands(batch)
		if err := st.write(commands...); err != nil {
			return err
		}
		writes += uint64(batch)
		if err := paid(s.leader, writes); err != nil {
			return err
		}
	}
	if slices.Contains(s.initial.Reads, pb.Read_READ_LINEARIZABLE) { // which some libraries put into the log
		// A leader rejects the read if its followers are too busy applying to confirm it in time.
		missing := kv.Append(nil, s.newKey(), nil)
		if err := s.eventually(func() error { return st.reads(pb.Read_READ_LINEARIZABLE, missing) }); err != nil {
			return err
		}
	}
	after, err := s.settled()
	if err != nil {
		return err
	}
	for node := range after {
		if err := paid(node, writes); err != nil {
			return err
		}
	}
	return nil
}

// warmUp makes writes of a JIT warm-up, if the servers take those. They must set their keys as others
// do, and the writes that follow them must pay in full.
func (s *session) warmUp(st *stream) error {
	if !s.initial.GetJit().GetWarmupWrites() {
		return nil
	}
	commands := s.commands(ApplyWrites)
	var marked [][]byte
	for _, c := range commands {
		marked = append(marked, kv.Append(nil, kv.Key(c)|kv.WarmupBit, kv.Value(c)))
	}
	if err := st.write(marked...); err != nil {
		return err
	}
	if err := s.holds(s.leader, commands...); err != nil {
		return fmt.Errorf("after writes with the bit of a JIT warm-up in their keys: %w", err)
	}
	return nil
}

// settled returns each member's status once it has applied all that the leader has.
func (s *session) settled() (map[int]*pb.StatusResponse, error) {
	leader, err := s.status(s.leader)
	if err != nil {
		return nil, err
	}
	all := map[int]*pb.StatusResponse{}
	return all, s.onAll(func(node int) (err error) {
		if all[node], err = s.status(node); err == nil && all[node].Count < leader.Count {
			return fmt.Errorf("node %d has count %d, and the leader %d", node, all[node].Count, leader.Count)
		}
		return err
	})
}
