package faultrun

import (
	"cmp"
	"context"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// minRecoveryWait is the shortest time for which a node is awaited after the load.
	minRecoveryWait = 10 * time.Second
	// judgePeriod spaces the judgments of a wait, each of which reads all the evidence.
	judgePeriod = time.Second
)

// judge returns those of some absent nodes that violate liveness, and those that it is too early to judge.
type judge func(absent []int) (violating, undecided []int)

// recoveryCheck waits for the nodes to return to service after the load, and blames a step for each
// one that does not. The event loop has ended by then, so it owns the state, and it blocks.
type recoveryCheck struct {
	loop      *eventLoop
	status    *statusClient
	hosts     *hosts
	timeline  *timeline
	limits    *limits
	roster    *Roster
	view      *clusterView
	loss      *dataLoss
	exits     *exitLog
	evidence  *evidenceSource
	restarter *restarter
	untimed   bool
}

// byLiveness returns the judge that applies the liveness check.
func (c *recoveryCheck) byLiveness(run *record.Run, res *loadgen.Result) judge {
	return func(absent []int) (violating, undecided []int) {
		c.exits.collect()
		evidence := c.evidence.complete(run, res)
		for _, id := range c.culprits(absent) {
			switch p := evidence.Absent(id, c.view.lastAnswerAt()); {
			case c.view.node(id).inService: // it has just returned
				undecided = append(undecided, id)
			case p.Result == record.Failed:
				violating = append(violating, id)
			case p.Code == liveness.TooEarly:
				undecided = append(undecided, id)
			}
		}
		return violating, undecided
	}
}

// run fills in the Unrecovered of the steps.
func (c *recoveryCheck) run(ctx context.Context, judge judge) {
	c.blameFailedChanges(ctx)
	last := c.lastFinished()
	if last == nil {
		return
	}
	// Steady state allows some lag, which an untimed run has to see disappear.
	if c.timeline.endedSteady && (!c.untimed || c.loss.damaged != nil || c.converges(ctx)) {
		return
	}
	failed := c.failedUnderLoad(ctx, last, judge)
	if failed == nil {
		failed = c.await(ctx, last, judge)
	}
	c.exits.collect()
	c.blame(ctx, failed, last)
	if !c.untimed {
		c.watchUntilJudged(ctx, failed, judge)
	}
}

func (c *recoveryCheck) blameFailedChanges(ctx context.Context) {
	for _, e := range c.timeline.executions {
		if change := e.Membership; change != nil && change.Failure != "" {
			id := cmp.Or(e.culprit, change.Added, change.Removed)
			e.Unrecovered = []record.NodeFailure{{Node: id, Reason: change.Failure, Log: c.hosts.maker.LogTail(ctx, id)}}
		}
	}
}

// lastFinished returns the fault that was undone or completed last, or nil.
func (c *recoveryCheck) lastFinished() (last *execution) {
	for _, e := range c.timeline.faults() {
		if e.isFinished() && (last == nil || e.overAt > last.overAt) {
			last = e
		}
	}
	return last
}

// failedUnderLoad returns the nodes that had their whole time to recover while the load ran, and did
// not. They may look healthy now that they are idle.
func (c *recoveryCheck) failedUnderLoad(ctx context.Context, last *execution, judge judge) (failed []int) {
	if from := c.view.polledAt - c.limits.recovery() + steadyPeriod; from >= last.overAt {
		failed = c.unstableSince(from)
	}
	if c.untimed && failed != nil {
		c.poll(ctx) // with a longer timeout than under load
		violating, _ := judge(failed)
		return violating
	}
	if len(failed)+len(c.loss.exempt) >= len(c.roster.Members()) { // then the host may just have been slow
		return nil
	}
	return failed
}

// unstableSince lists the nodes that should recover, but have not been stable in service since a time.
func (c *recoveryCheck) unstableSince(t time.Duration) (nodes []int) {
	for _, id := range fault.Without(c.roster.Members(), c.loss.exempt) {
		if c.view.node(id).stableAt < t {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// poll asks the nodes once. It returns nil if ctx ends.
func (c *recoveryCheck) poll(ctx context.Context) []loadgen.NodeStatus {
	at := c.loop.now()
	nodes := c.status.pollWithin(ctx, c.limits.extend(longPollTimeout))
	if ctx.Err() != nil {
		return nil
	}
	if c.untimed {
		c.view.noteFinalState(nodes)
	}
	c.view.noteService(at, nodes, c.timeline.lastFault())
	return nodes
}

// converges reports whether all nodes are in service soon after the load. It polls often, because each
// round of a search waits for it.
func (c *recoveryCheck) converges(ctx context.Context) bool {
	outOfService := func(id int) bool { return !c.view.node(id).inService }
	for end := c.loop.now() + c.limits.extend(minRecoveryWait); c.loop.now() < end; time.Sleep(pollPeriod / 4) {
		if c.poll(ctx) == nil || !slices.ContainsFunc(fault.Without(c.roster.Members(), c.loss.exempt), outOfService) {
			return true
		}
	}
	return false
}

// await polls the nodes, restarts the silent ones, and returns those that do not recover. An untimed
// run waits beyond the limit for as long as the judge is undecided.
func (c *recoveryCheck) await(ctx context.Context, last *execution, judge judge) (failed []int) {
	began := c.loop.now()
	deadline := max(last.overAt+c.limits.recovery(), began+c.limits.extend(minRecoveryWait))
	extendedDeadline := max(deadline, last.overAt+c.limits.recovery()+maxExtension)
	for i := range c.view.nodes { // each has to be stable anew
		c.view.nodes[i].outOfServiceAt = began
	}
	for judgeAt := deadline; ; time.Sleep(pollPeriod) {
		nodes := c.poll(ctx)
		if ctx.Err() != nil {
			return nil
		}
		failed = c.unstableSince(began + steadyPeriod)
		if failed == nil || c.loop.now() >= deadline && !c.untimed {
			return failed
		}
		if c.loop.now() >= judgeAt {
			violating, undecided := judge(failed)
			if violating != nil {
				return violating
			}
			if undecided == nil || c.loop.now() >= extendedDeadline {
				return failed
			}
			judgeAt = c.loop.now() + judgePeriod
		}
		silent := slices.DeleteFunc(failed, func(id int) bool { return loadgen.StatusOf(nodes, id).Err == nil || c.view.node(id).restarted })
		chosen := c.restarter.choose(silent, func(int) time.Duration { return last.overAt }, c.loop.now())
		last.Restarted = append(last.Restarted, c.hosts.restart(chosen)...)
	}
}

// watchUntilJudged keeps polling until the liveness check can judge the nodes that did not return.
// After long faults, with a long election timeout or on a busy host, that takes longer than Limit.
func (c *recoveryCheck) watchUntilJudged(ctx context.Context, failed []int, judge judge) {
	began := c.loop.now()
	for failed != nil && c.loop.now()-began < min(c.evidence.timing().Allowance(began, c.loop.now()), maxExtension) {
		if violating, undecided := judge(failed); violating != nil || undecided == nil {
			return
		}
		for end := c.loop.now() + judgePeriod; c.loop.now() < end; time.Sleep(pollPeriod) {
			if c.poll(ctx) == nil {
				return
			}
		}
	}
}

// culprits omits the nodes that only lack a quorum, unless all do.
func (c *recoveryCheck) culprits(failed []int) []int {
	lackedLeader := func(id int) bool { return c.view.node(id).lackedLeader }
	if own := slices.DeleteFunc(slices.Clone(failed), lackedLeader); len(own) > 0 {
		return own
	}
	return failed
}

// blame records each failed node with the fault that caused its failure.
func (c *recoveryCheck) blame(ctx context.Context, failed []int, last *execution) {
	for _, id := range c.culprits(failed) {
		cause, problem := cmp.Or(c.causeOf(id), last), c.view.node(id).problem
		failure := record.NodeFailure{Node: id, Reason: problem, Log: c.hosts.maker.LogTail(ctx, id)}
		for _, e := range c.timeline.executions {
			if loop := e.SnapshotLoop; loop != nil && loop.Node == id && e.overAt >= cause.overAt {
				failure.Reason = loop.String() + "; " + problem
			}
		}
		cause.Unrecovered = append(cause.Unrecovered, failure)
		// A restart did not bring it back after all.
		last.Restarted = slices.DeleteFunc(last.Restarted, func(n int) bool { return n == id })
	}
}

// causeOf returns the first fault on a node after which it was never in service, or else the last
// that hit it, or nil.
func (c *recoveryCheck) causeOf(node int) (cause *execution) {
	for _, e := range c.timeline.executions {
		if !e.isFinished() || !slices.Contains(e.Nodes, node) {
			continue
		}
		cause = e
		if e.overAt > c.view.node(node).inServiceAt {
			break
		}
	}
	return cause
}
