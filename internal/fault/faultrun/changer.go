package faultrun

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
)

// changer starts the add, remove and replace steps, one at a time, and records what their workers report.
type changer struct {
	tools      changeTools
	timeline   *timeline
	view       *clusterView
	loss       *dataLoss
	exits      *exitLog
	snapshots  *snapshotLog
	supervisor *supervisor
	cpu        cpuUsage
	disturb    func() // poller.disturb
	untimed    bool

	cancel context.CancelFunc // of timeline.change
}

// begin starts a change. If it does not complete, the members are uncertain, so stopScript is called.
func (c *changer) begin(e *execution, stopScript func(reason string)) {
	loop, limits := c.tools.loop, c.tools.limits
	if c.timeline.change != nil { // see schedule.waitsForChange
		e.notInjected("another membership change is under way")
		e.overAt = loop.now()
		e.BegunAtS = [2]float64{e.overAt.Seconds(), e.overAt.Seconds()}
		return
	}
	planTimeout := limits.extend(attemptTimeout)
	if c.timeline.isDense() { // later steps wait for the plan
		planTimeout = limits.extend(longPollTimeout + pollTimeout)
	}
	worker := &change{
		changeTools: c.tools, report: c.reports(), exempt: c.loss.exempt, corrupted: c.loss.corrupted,
		exploratory: c.timeline.isExploratory(), unmeasured: c.timeline.isExploratory() && c.timeline.script.Has(fault.Wait),
	}
	ctx, cancel := c.newContext()
	c.timeline.change, c.cancel = e, cancel
	step := e.step
	loop.spawn(func() func() {
		defer cancel()
		if !worker.unmeasured {
			c.tools.hosts.prepareFault()
		}
		loop.post(c.exits.fetch(e))
		worker.began, worker.result.LimitS = loop.now(), limits.recovery().Seconds()
		missesLeader, err := worker.plan(ctx, step, planTimeout)
		if err == nil {
			worker.began = loop.now()
			began, plan := worker.began, worker.result
			loop.post(func() { c.notePlan(e, plan, began, missesLeader) })
			worker.carryOut(ctx)
		}
		ended := loop.now()
		return func() {
			c.noteEnd(e, worker, ended, err)
			if err == nil && worker.result.Failure != "" {
				stopScript(fmt.Sprintf("%q did not complete", e.Name()))
			}
		}
	})
}

// abort ends the change that is under way, if there is one. Its worker then cleans up.
func (c *changer) abort() {
	if c.timeline.change != nil {
		c.cancel()
	}
}

// newContext returns a context that ends when a change has had its time. An untimed run does not count
// the time that the members lose to other processes.
func (c *changer) newContext() (context.Context, context.CancelFunc) {
	loop, limits, roster := c.tools.loop, c.tools.limits, c.tools.roster
	if !c.untimed {
		return context.WithTimeout(context.Background(), limits.recovery())
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	began := loop.now()
	go func() {
		defer cancel(context.DeadlineExceeded)
		for left := limits.recovery(); left > 0; {
			if !wait.Sleep(ctx, max(left, time.Second)) {
				return
			}
			extension := min(c.cpu.starved(roster.Members(), began, loop.now()), maxExtension)
			left = began + limits.recovery() + extension - loop.now()
		}
	}()
	return ctx, func() { cancel(nil) }
}

// reports returns the functions through which a worker has the loop update the run's state.
func (c *changer) reports() changeReports {
	post := c.tools.loop.post
	return changeReports{
		event:   func(e record.Event) { post(func() { c.timeline.events = append(c.timeline.events, e) }) },
		leaving: func(node int) { post(func() { c.view.node(node).leaving = true }) },
		polled: func(at time.Duration, nodes []loadgen.NodeStatus) {
			post(func() { c.snapshots.notePoll(at, nodes) })
		},
	}
}

// notePlan records which nodes a change adds and removes, as it begins.
func (c *changer) notePlan(e *execution, plan record.Membership, began time.Duration, missesLeader bool) {
	e.Nodes = slices.DeleteFunc([]int{plan.Removed, plan.Added}, func(id int) bool { return id == 0 })
	e.BegunAtS[0], e.Membership, e.LeaderNotHit = began.Seconds(), &plan, missesLeader
	if plan.Added > 0 {
		c.snapshots.noteStart(plan.Added)
		c.view.node(plan.Added).joining = true
	}
	c.disturb()
}

// noteEnd records the result of a worker that has finished. refusal is why it did not begin, or nil.
func (c *changer) noteEnd(e *execution, worker *change, at time.Duration, refusal error) {
	c.timeline.change = nil
	e.BegunAtS = [2]float64{worker.began.Seconds(), at.Seconds()}
	e.overAt, e.culprit = at, worker.culprit
	c.disturb()
	c.supervisor.adopt(worker.releaseGuard)
	if refusal != nil {
		e.notInjected(refusal.Error())
		return
	}
	e.Membership = &worker.result
	if e.Membership.Failure != "" && e.SnapshotLoop != nil {
		e.Membership.Failure = e.SnapshotLoop.String() + "; " + e.Membership.Failure
	}
}
