package faultrun

import (
	"context"
	"errors"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/loadgen"
)

// outlook is what a run knows of its nodes when a step begins.
type outlook struct {
	// The faults in force have killed some nodes, and keep others from answering the client.
	killed, unreachable     []int
	lastLeader, lastRemoved int
	dense                   bool
}

func (r *Run) outlook() outlook {
	o := outlook{lastLeader: r.lastLeader, dense: r.dense()}
	for _, m := range r.made {
		if c := m.Membership; c != nil && c.RemovedS != nil {
			o.lastRemoved = c.Removed
		}
		switch kind := m.step.Fault.Kind; {
		case m.undo == nil:
		case kind.Kills():
			o.killed = append(o.killed, m.Nodes...)
		case kind == fault.Pause, kind == fault.Cut && (m.others == nil || slices.Contains(m.others, 0)):
			o.unreachable = append(o.unreachable, m.Nodes...)
		}
	}
	return o
}

// returning gives the nodes of a return step.
func (o outlook) returning() ([]int, error) {
	if o.lastRemoved == 0 {
		return nil, errors.New("no node has been removed")
	}
	return []int{o.lastRemoved}, nil
}

// resolve finds the leader and a step's nodes. It waits for a slow leader, but not for nodes
// that cannot answer.
func (r *Run) resolve(step fault.Step, o outlook) (f fault.Fault, leader loadgen.NodeStatus, err error) {
	timeouts := []time.Duration{2 * leaderTimeout, r.within(calmTimeout), r.within(longTimeout)}
	if o.dense {
		timeouts = timeouts[:2]
	} else if o.unreachable == nil {
		timeouts = timeouts[1:]
	}
	for _, timeout := range timeouts {
		asked := r.now()
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		nodes := r.status(ctx)
		cancel()
		if l := cluster.LeadingMost(nodes); l != nil {
			leader = *l
		}
		f, err = step.Resolve(r.Roster.Members(), r.Roster.NonVoters(), leader.Node)
		late := r.now()-asked >= timeout && slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool {
			return n.Err != nil && !slices.Contains(o.killed, n.Node) && !slices.Contains(o.unreachable, n.Node)
		})
		if !late || err == nil && (timeout >= calmTimeout || o.dense && (leader.Node > 0 || step.Fault.Kind != fault.PowerOff && step.Fault.Kind != fault.Transfer)) {
			break
		}
	}
	if err != nil && leader.Node == 0 && step.Fault.Kind != fault.Transfer {
		// The last leader's followers still are followers, and it may still lead if it cannot be asked.
		last, failed := step.Resolve(r.Roster.Members(), r.Roster.NonVoters(), o.lastLeader)
		if failed == nil && (!slices.Contains(last.Nodes, o.lastLeader) || slices.Contains(o.unreachable, o.lastLeader)) {
			return last, leader, nil
		}
	}
	return f, leader, err
}
