package faults

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"raftrig/fault"
	"raftrig/internal/load/cluster"
	"raftrig/internal/load/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

// leastCheck is the shortest time that Check waits for a node.
const leastCheck = 10 * time.Second

// service is the recent history of one node.
type service struct {
	outAt   time.Duration // when it was last out of service
	why     string        // the reason then
	stable  time.Duration // when it had last been in service for settled
	revived bool          // it was restarted and has not answered since
	exited  bool          // it has exited and has not answered since
	joining bool          // it is a new member that has not responded yet
	leaving bool          // its removal has been requested, after which it may exit

	leaderless bool // it was last out of service only because no node led

	polls           liveness.Polls
	electionTimeout time.Duration // as it reports it
	revivedAt       time.Duration // when it was first restarted
}

// observe updates each node's service with the answers given at a time.
func (r *Run) observe(at time.Duration, nodes []loadgen.NodeStatus) {
	var target uint64
	if m := r.last(); m != nil {
		target = m.target
	}
	leader := loadgen.Leading(nodes)
	for i := range nodes {
		s := &r.service[nodes[i].Node-1]
		s.note(at, r.now(), nodes[i])
		s.revived = s.revived && nodes[i].Err != nil
		s.joining = s.joining && nodes[i].Err != nil
		if err := cluster.InService(nodes[i], leader, target, r.slack()); err != nil {
			s.outAt, s.why, s.leaderless = at, err.Error(), errors.Is(err, cluster.ErrNoLeader)
		} else if at-s.outAt >= settled {
			s.stable = at
		}
	}
}

// unstable lists the nodes that have not been stable in service since a time.
func (r *Run) unstable(since time.Duration) (nodes []int) {
	for _, id := range r.Roster.Members() {
		if r.service[id-1].stable < since && !slices.Contains(r.Down, id) {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// Check waits for the script to end and for every node to be back in service, and
// returns what Faults does. A node that is not back within Limit of the last fault, or
// that a step could not add or remove, is listed in [record.Fault.Unrecovered]. If ctx ends first, no node is blamed.
func (r *Run) Check(ctx context.Context) []record.Fault {
	<-r.ended
	var last *made
	for _, m := range r.made {
		if c := m.Membership; c != nil && c.Failure != "" {
			id := cmp.Or(m.culprit, c.Added, c.Removed)
			m.Unrecovered = []record.NodeFailure{{Node: id, Reason: c.Failure, Log: r.logTail(ctx, id)}}
		}
		if m.isFault() && m.finished() && (last == nil || m.since > last.since) {
			last = m
		}
	}
	if last == nil || r.endedCalm {
		return r.Faults()
	}
	// A node that failed for that long under load may look healthy now that it is idle.
	var failed []int
	if from := r.asked - r.limit() + settled; from >= last.since {
		failed = r.unstable(from)
	}
	if failed == nil || len(failed)+len(r.Down) >= len(r.Roster.Members()) { // then the host may just have been slow
		failed = r.await(ctx, last)
	}
	r.readExits(nil)()
	r.blame(ctx, failed, last)
	r.watchUnrecovered(ctx, failed)
	return r.Faults()
}

// finished reports whether a fault has been undone, or a membership change has completed.
func (m *made) finished() bool {
	return m.UndoneAtS != nil || m.Membership != nil && m.Membership.RedundantS != nil
}

// poll asks the nodes once after the load has ended. It returns nil if ctx ends.
func (r *Run) poll(ctx context.Context) []loadgen.NodeStatus {
	short, cancel := context.WithTimeout(ctx, longTimeout)
	defer cancel()
	asked := r.now()
	nodes := r.status(short)
	if ctx.Err() != nil {
		return nil
	}
	r.observe(asked, nodes)
	return nodes
}

// await polls the nodes after the load has ended, and returns those that do not recover.
func (r *Run) await(ctx context.Context, last *made) (failed []int) {
	began := r.now()
	deadline := max(last.since+r.limit(), began+leastCheck)
	for i := range r.service {
		r.service[i].outAt = began
	}
	for ; ; time.Sleep(askForCalm) {
		nodes := r.poll(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if failed = r.unstable(began + settled); failed == nil || r.now() >= deadline {
			return failed
		}
		for _, id := range failed { // as act does while the script runs
			if s := &r.service[id-1]; loadgen.StatusOf(nodes, id).Err != nil && !s.revived && r.now()-last.since >= r.patience() {
				if s.revived = true; r.restart(id) == nil {
					last.Restarted = append(last.Restarted, id)
				}
			}
		}
	}
}

// blame records each failed node with the last fault that hit it, or else with last.
func (r *Run) blame(ctx context.Context, failed []int, last *made) {
	leaderless := func(id int) bool { return r.service[id-1].leaderless }
	if own := slices.DeleteFunc(slices.Clone(failed), leaderless); len(own) > 0 {
		failed = own // the others only lack a quorum
	}
	for _, id := range failed {
		cause, failure := last, record.NodeFailure{Node: id, Reason: r.service[id-1].why}
		for _, m := range r.made {
			if m.finished() && slices.Contains(m.Nodes, id) {
				cause = m
			}
		}
		for _, m := range r.made {
			if loop := m.SnapshotLoop; loop != nil && loop.Node == id && m.since >= cause.since {
				failure.Reason = loop.String() + "; " + r.service[id-1].why
			}
		}
		failure.Log = r.logTail(ctx, id)
		cause.Unrecovered = append(cause.Unrecovered, failure)
		// A restart did not bring it back after all.
		last.Restarted = slices.DeleteFunc(last.Restarted, func(n int) bool { return n == id })
	}
}

func (r *Run) logTail(ctx context.Context, node int) []string {
	if logs, ok := r.Maker.(fault.LogReader); ok {
		return logs.LogTail(ctx, node)
	}
	return nil
}
