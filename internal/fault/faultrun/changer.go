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

// changer carries out the steps of a script that change the cluster's members: add, remove and replace.
// One change runs at a time, on a worker goroutine, which first plans which nodes to add and remove. The
// changer's methods run on the event loop, and record what the worker posts there.
type changer struct {
	tools      changeTools
	timeline   *timeline
	view       *clusterView
	loss       *dataLoss
	exits      *exitLog
	snapshots  *snapshotLog
	supervisor *supervisor
	cpu        cpuUsage // safe to read off the loop, as the roster is
	// resetSteadyState tells the poller that the nodes have changed, so steady state must be established anew.
	resetSteadyState func()
	// untimed means that the run checks only correctness, perhaps on an overloaded host.
	untimed bool

	// cancel ends the change that is under way, which is timeline.change.
	cancel context.CancelFunc
}

// begin starts a change. If it does not complete, the members are uncertain, so stopScript is called.
func (c *changer) begin(e *execution, stopScript func(reason string)) {
	loop, limits := c.tools.loop, c.tools.limits
	// A change waits for the previous one, unless that may itself be waiting for a later heal step.
	if c.timeline.change != nil {
		e.notInjected("another membership change is under way")
		e.overAt = loop.now()
		e.BegunAtS = [2]float64{e.overAt.Seconds(), e.overAt.Seconds()}
		return
	}
	planTimeout := limits.extend(attemptTimeout)
	// Later steps wait for the plan. A script that packs its faults densely therefore gives it only two polls.
	if c.timeline.isDense() {
		planTimeout = limits.extend(longPollTimeout + pollTimeout)
	}
	// A round of the random search is exploratory: it looks for violations. If its script has wait steps, it
	// only needs each change to end before the next fault, and does not time the change.
	exploratory := c.timeline.isExploratory()
	worker := &change{
		changeTools: c.tools, report: c.reports(),
		exploratory: exploratory, unmeasured: exploratory && c.timeline.script.Has(fault.Wait),
		// Earlier steps have destroyed these nodes' data, so they need not catch up.
		exempt: c.loss.exempt, corrupted: c.loss.corrupted,
	}
	ctx, cancel := c.newContext() // its limit includes the planning
	c.timeline.change, c.cancel = e, cancel
	step := e.step
	loop.spawn(func() (finishOnLoop func()) {
		defer cancel()
		if !worker.unmeasured {
			c.tools.hosts.prepareFault() // saves the counters that a removed node would take with it
		}
		storeExits := c.exits.fetch(e) // nodes that have exited before this step were not its victims
		loop.post(storeExits)

		worker.result.LimitS = limits.recovery().Seconds()
		worker.began = loop.now() // this time stands if the plan is refused
		leaderNotHit, err := worker.plan(ctx, step, planTimeout)
		if err == nil {
			worker.began = loop.now()
			began, plan := worker.began, worker.result // copies, because the worker goes on writing them
			loop.post(func() { c.notePlan(e, plan, began, leaderNotHit) })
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
// the time that the members lose to other processes, up to maxExtension. Either way, the context's cause
// is then context.DeadlineExceeded.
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
			if !wait.Sleep(ctx, max(left, time.Second)) { // at least a second, lest small extensions make it spin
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

// notePlan records which nodes a change adds and removes, as it begins. leaderNotHit means that the step
// names the leader, but the plan removes another node.
func (c *changer) notePlan(e *execution, plan record.Membership, began time.Duration, leaderNotHit bool) {
	e.Nodes = slices.DeleteFunc([]int{plan.Removed, plan.Added}, func(id int) bool { return id == 0 })
	e.BegunAtS[0] = began.Seconds() // the pair is the start and the end of making the change
	e.Membership, e.LeaderNotHit = &plan, leaderNotHit
	if plan.Added > 0 {
		c.snapshots.noteStart(plan.Added)
		c.view.node(plan.Added).joining = true
	}
	c.resetSteadyState()
}

// noteEnd records the result of a worker that has finished. refusal is why it did not begin, or nil.
func (c *changer) noteEnd(e *execution, worker *change, at time.Duration, refusal error) {
	c.timeline.change = nil
	e.BegunAtS = [2]float64{worker.began.Seconds(), at.Seconds()}
	e.overAt, e.culprit = at, worker.culprit
	c.resetSteadyState()
	// The worker has had the new member restarted whenever it exits. The supervisor ends that with the run.
	c.supervisor.adopt(worker.releaseGuard)
	if refusal != nil {
		e.notInjected(refusal.Error())
		return
	}
	e.Membership = &worker.result
	// A node that installs one snapshot after another never catches up, which explains the failure.
	if e.Membership.Failure != "" && e.SnapshotLoop != nil {
		e.Membership.Failure = e.SnapshotLoop.String() + "; " + e.Membership.Failure
	}
}
