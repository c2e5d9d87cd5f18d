package faultrun

import (
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
)

// groupPolls keeps what changed in each Raft group from one poll of a node to the next.
type groupPolls [][]groupChange

// groupChange is a group's state from a poll on.
type groupChange struct {
	poll          int32 // its index in nodeHistory.polls
	leads         bool
	term, applied uint64
}

// note takes the node's answer to its latest poll. Progress is noted at most once per millisecond
// and group, which bounds the memory. Noting it late can only excuse a node.
func (g *groupPolls) note(polls liveness.Polls, n loadgen.NodeStatus) {
	*g = append(*g, make(groupPolls, max(0, len(n.Groups)-len(*g)))...)
	latest, spacing := len(polls)-1, time.Duration(len(*g))*time.Millisecond
	for group, changes := range *g {
		in := n.InGroup(group)
		now := groupChange{int32(latest), in.Leads, in.Term, cluster.Progress(in)}
		if len(changes) > 0 {
			was := changes[len(changes)-1]
			recent := polls[latest].From-polls[was.poll].From < spacing
			if was.leads == now.leads && was.term == now.term && (was.applied == now.applied || recent) {
				continue
			}
		}
		(*g)[group] = append(changes, now)
	}
}

// of returns a node's polls as if it hosted only one group.
func (g groupPolls) of(group int, polls liveness.Polls) liveness.Polls {
	var changes []groupChange
	if group < len(g) {
		changes = g[group]
	}
	var state groupChange
	polls = slices.Clone(polls)
	for i := range polls {
		for len(changes) > 0 && int(changes[0].poll) <= i {
			state, changes = changes[0], changes[1:]
		}
		if p := &polls[i]; p.Responds {
			p.Leads, p.Term, p.Applied = state.leads, state.term, state.applied
		}
	}
	return polls
}
