package diagnosis

import "raftrig/internal/analysis/diagnosis/evidence"

// singleGroup silences a rule that reasons from the leader's position, if there are several Raft
// groups. Every node then both leads and follows.
func singleGroup(r rule) rule {
	return func(e evidence.Evidence) []finding {
		if e.Setup.SeveralGroups() {
			return nil
		}
		return r(e)
	}
}

// groupElections reports that groups changed their leaders, without the reason, which the rules for
// one group find from the leader's signals.
func groupElections(e evidence.Evidence) []finding {
	if e.Elections.GroupChanges <= 0 {
		return nil
	}
	return only(found(Unknown, nil, "%d of %d groups changed their leader or term", e.Elections.GroupChanges, e.Setup.RaftGroups))
}
