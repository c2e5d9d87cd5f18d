package faultrun

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// leastCheck is the shortest time that Check waits for a node.
	leastCheck = 10 * time.Second
	// maxExtension bounds the further wait for nodes that are starved or still make progress.
	maxExtension = 3 * time.Minute
	// judgeEvery spaces the judgments of a wait, each of which reads all the evidence.
	judgeEvery = time.Second
)

// service is the recent history of one node.
type service struct {
	outAt   time.Duration // when it was last out of service
	why     string        // the reason then
	stable  time.Duration // when it had last been in service for settled
	seenAt  time.Duration // when it was last in service
	revived bool          // it was restarted and has not answered since
	exited  bool          // it has exited and has not answered since
	joining bool          // it is a new member that has not responded yet
	leaving bool          // its removal has been requested, after which it may exit

	serving    bool // it was in service at the last poll
	refusing   bool // it refused the connection then
	hangs      bool // it neither answered nor refused then
	leaderless bool // it was last out of service only because no node led

	polls           liveness.Polls
	groups          groupPolls
	electionTimeout time.Duration // as it reports it
	revivedAt       time.Duration // when it was first restarted
	hung            bool          // it hung until then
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
		err := r.inService(nodes[i], leader, target)
		if s.serving = err == nil; err != nil {
			s.outAt, s.why, s.leaderless = at, err.Error(), errors.Is(err, cluster.ErrNoLeader)
			if s.hangs {
				s.why = "it hung, and neither answered nor refused connections: " + s.why
			}
		} else if s.seenAt = at; at-s.outAt >= settled {
			s.stable = at
		}
	}
}

// inService is cluster.InService, which after an untimed load allows no slack. A node that stopped
// late is then judged like any other, and the safety check need not wait for a slow one.
func (r *Run) inService(n loadgen.NodeStatus, leader *loadgen.NodeStatus, target uint64) error {
	if n.Groups != nil && leader != nil {
		var behind error
		if m := r.last(); m != nil {
			behind = cluster.Reached(n, m.groups.target)
		}
		return cmp.Or(cluster.InService(n, leader, 0, 0), behind, cluster.Reached(n, r.groups.final))
	}
	if leader != nil && n.Applied < min(r.final, leader.Applied) {
		return cluster.InService(n, leader, cluster.Progress(*leader), 0)
	}
	return cluster.InService(n, leader, target, r.slack())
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

// judge returns those of some absent nodes that violate liveness, and those that it is too early to judge.
type judge func(nodes []int) (violating, undecided []int)

// CheckRun follows the end of the load. It waits for the script to end and for every node to be back
// in service, but no longer than CheckLiveness requires, and returns what Faults does. A node that is
// not back within Limit of the last fault, or that a step could not add or remove, is listed in
// [record.Fault.Unrecovered]. If ctx ends first, no node is blamed.
func (r *Run) CheckRun(ctx context.Context, run *record.Run, res *loadgen.Result) []record.Fault {
	return r.check(ctx, func(nodes []int) (violating, undecided []int) {
		r.readExits(nil)()
		e := r.evidence(run, res)
		for _, id := range r.culprits(nodes) {
			switch p := e.Absent(id, r.lastPoll()); {
			case r.service[id-1].serving: // it has just returned
				undecided = append(undecided, id)
			case p.Result == record.Failed:
				violating = append(violating, id)
			case p.Code == liveness.TooEarly:
				undecided = append(undecided, id)
			}
		}
		return violating, undecided
	})
}

func (r *Run) check(ctx context.Context, verdict judge) []record.Fault {
	<-r.ended
	var last *made
	for _, m := range r.made {
		if c := m.Membership; c != nil && c.Failure != "" {
			id := cmp.Or(m.culprit, c.Added, c.Removed)
			m.Unrecovered = []record.NodeFailure{{Node: id, Reason: c.Failure, Log: r.Maker.LogTail(ctx, id)}}
		}
		if m.isFault() && m.finished() && (last == nil || m.since > last.since) {
			last = m
		}
	}
	if last == nil || r.endedCalm && (!r.Untimed || r.excused != nil || r.converges(ctx)) {
		return r.Faults()
	}
	// A node that failed for that long under load may look healthy now that it is idle.
	var failed []int
	if from := r.asked - r.limit() + settled; from >= last.since {
		failed = r.unstable(from)
	}
	if r.Untimed && failed != nil {
		r.poll(ctx) // with a longer timeout than under load
		failed, _ = verdict(failed)
	} else if len(failed)+len(r.Down) >= len(r.Roster.Members()) { // then the host may just have been slow
		failed = nil
	}
	if failed == nil {
		failed = r.await(ctx, last, verdict)
	}
	r.readExits(nil)()
	r.blame(ctx, failed, last)
	if !r.Untimed {
		r.watchUnrecovered(ctx, failed, verdict)
	}
	return r.Faults()
}

// finished reports whether a fault has been undone, or a membership change has completed.
func (m *made) finished() bool {
	return m.UndoneAtS != nil || m.Membership != nil && m.Membership.RedundantS != nil
}

// poll asks the nodes once after the load has ended. It returns nil if ctx ends.
func (r *Run) poll(ctx context.Context) []loadgen.NodeStatus {
	short, cancel := context.WithTimeout(ctx, r.within(longTimeout))
	defer cancel()
	asked := r.now()
	nodes := r.status(short)
	if ctx.Err() != nil {
		return nil
	}
	if leader := loadgen.Leading(nodes); leader != nil && r.Untimed {
		if r.final == 0 && cluster.Grouped(nodes) {
			r.groups.final = cluster.Furthest(nodes)
		}
		r.final = cmp.Or(r.final, leader.Applied)
	}
	r.observe(asked, nodes)
	return nodes
}

// converges reports whether all nodes are in service soon after the load.
func (r *Run) converges(ctx context.Context) bool {
	lags := func(id int) bool { return !r.service[id-1].serving }
	for end := r.now() + r.within(leastCheck); r.now() < end; time.Sleep(askForCalm / 4) {
		if r.poll(ctx) == nil || !slices.ContainsFunc(fault.Without(r.Roster.Members(), r.Down), lags) {
			return true
		}
	}
	return false
}

// await polls the nodes after the load has ended, and returns those that do not recover.
func (r *Run) await(ctx context.Context, last *made, verdict judge) (failed []int) {
	began := r.now()
	deadline := max(last.since+r.limit(), began+r.within(leastCheck))
	for i := range r.service {
		r.service[i].outAt = began
	}
	for judgeAt := deadline; ; time.Sleep(askForCalm) {
		nodes := r.poll(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if failed = r.unstable(began + settled); failed == nil || r.now() >= deadline && !r.Untimed {
			return failed
		}
		if r.now() >= judgeAt {
			if violating, undecided := verdict(failed); violating != nil {
				return violating
			} else if undecided == nil || r.now() >= max(deadline, last.since+r.limit()+maxExtension) {
				return failed
			}
			judgeAt = r.now() + judgeEvery
		}
		silent := slices.DeleteFunc(failed, func(id int) bool { return loadgen.StatusOf(nodes, id).Err == nil || r.service[id-1].revived })
		due := r.toRestart(silent, func(int) time.Duration { return last.since }, r.now())
		last.Restarted = append(last.Restarted, r.restart(due)...)
	}
}

// watchUnrecovered keeps polling until the liveness check can judge the nodes that did not return.
// After long faults, with a long election timeout or on a busy host, that takes longer than Limit.
func (r *Run) watchUnrecovered(ctx context.Context, nodes []int, verdict judge) {
	for began := r.now(); nodes != nil && r.now()-began < min(r.timing().Allowance(began, r.now()), maxExtension); {
		if violating, undecided := verdict(nodes); violating != nil || undecided == nil {
			return
		}
		for end := r.now() + judgeEvery; r.now() < end; time.Sleep(askForCalm) {
			if r.poll(ctx) == nil {
				return
			}
		}
	}
}

// culprits omits the nodes that only lack a quorum, unless all do.
func (r *Run) culprits(failed []int) []int {
	leaderless := func(id int) bool { return r.service[id-1].leaderless }
	if own := slices.DeleteFunc(slices.Clone(failed), leaderless); len(own) > 0 {
		return own
	}
	return failed
}

// blame records each failed node with the first fault after which it was never in service, or else
// with the last that hit it, or else with last.
func (r *Run) blame(ctx context.Context, failed []int, last *made) {
	for _, id := range r.culprits(failed) {
		cause, failure := last, record.NodeFailure{Node: id, Reason: r.service[id-1].why}
		for _, m := range r.made {
			if m.finished() && slices.Contains(m.Nodes, id) {
				if cause = m; m.since > r.service[id-1].seenAt {
					break
				}
			}
		}
		for _, m := range r.made {
			if loop := m.SnapshotLoop; loop != nil && loop.Node == id && m.since >= cause.since {
				failure.Reason = loop.String() + "; " + r.service[id-1].why
			}
		}
		failure.Log = r.Maker.LogTail(ctx, id)
		cause.Unrecovered = append(cause.Unrecovered, failure)
		// A restart did not bring it back after all.
		last.Restarted = slices.DeleteFunc(last.Restarted, func(n int) bool { return n == id })
	}
}
