package diagnosis

// With several Raft groups, every node both leads and follows. view.leader is then just one of them,
// whose syncs and round trips say what latency is normal.

// ofOneLeader silences a rule that reasons from the leader's position, if there are several groups.
func ofOneLeader(r rule) rule {
	return func(v *view) []finding {
		if v.raftGroups > 1 {
			return nil
		}
		return r(v)
	}
}

// groupElections reports that groups changed their leaders, without the reason, which the rules for
// one group find from the leader's signals.
func groupElections(v *view) []finding {
	f := found(Unknown, 0, nil, "%d of %d groups changed their leader or term", v.groupElections, v.raftGroups)
	return findingIf(f, v.groupElections > 0)
}
