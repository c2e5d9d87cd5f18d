package faultrun

import (
	"context"

	"raftrig/internal/fault"
)

// driver steps through the script. It asks the schedule what is due, and hands that to the part that does it.
type driver struct {
	loop       *eventLoop
	timeline   *timeline
	schedule   *schedule
	view       *clusterView
	poller     *poller
	injector   *injector
	changer    *changer
	restarter  *restarter
	supervisor *supervisor
	guarded    *Roster            // nil if the script needs no Maker
	halt       context.CancelFunc // tells the workers that the script has stopped

	stopLoad func()
}

// run is the event loop. It returns when the script has stopped, every fault is undone, and every
// worker has reported back. It calls stopLoad when the script stops, unless the end of ctx is the reason.
func (d *driver) run(ctx context.Context, stopLoad func()) {
	d.stopLoad = stopLoad
	if d.guarded != nil {
		d.supervisor.guard(d.guarded.Members())
	}
	interrupt := ctx.Done()
	for !d.doWhatIsDue() {
		if !d.loop.wait(interrupt) {
			interrupt, d.stopLoad = nil, func() {}
			d.stop("the run ended first")
		}
	}
}

// doWhatIsDue is one pass of the loop. It returns true when nothing is left to do.
func (d *driver) doWhatIsDue() (finished bool) {
	d.loop.forgetDeadlines()
	d.schedule.endWaitIfDue()
	for _, e := range d.timeline.executions {
		if d.schedule.undoIsDue(e) {
			d.injector.undo(e)
		}
	}
	d.timeline.publish()
	if d.timeline.stopped {
		if d.loop.idle() && d.supervisor.isGuarding() { // last, because undoing a fault can make a node exit
			d.supervisor.release()
		}
		return d.loop.idle()
	}
	if last := d.timeline.lastFault(); last != nil && d.supervisor.isGuarding() && d.schedule.restartsAreDue(last) {
		d.restarter.restartSilentNodes(last)
	}
	if len(d.timeline.remaining()) > 0 {
		d.beginNextIfDue()
	} else if due, steady := d.schedule.endIsDue(); due {
		d.timeline.endedSteady = steady
		d.stop("")
		return false
	}
	d.poller.pollIfDue()
	return false
}

func (d *driver) beginNextIfDue() {
	due, err := d.schedule.nextIsDue()
	if err != nil {
		d.stop(err.Error())
	}
	if !due {
		return
	}
	previous, e := d.timeline.latest(), d.schedule.advance()
	d.restarter.noteNewStep()
	d.loop.wakeAtOnce() // the following step may be due as well
	now := d.loop.now()
	switch e.kind() {
	case fault.Spike: // the load's own schedule carries it out, and later steps wait for its end
		e.BegunAtS[1] = now.Seconds()
		e.undo, e.undoAt = func(context.Context) error { return nil }, d.timeline.windowStart+e.step.At+e.step.For
	case fault.Wait: // schedule.endWaitIfDue ends it
		e.BegunAtS[0] = now.Seconds()
	case fault.Heal:
		e.BegunAtS[1], e.overAt = now.Seconds(), now
		for _, held := range d.timeline.executions {
			if held.step.Held {
				held.undoAt = now
			}
		}
	default:
		if previous != nil && !simultaneous(previous.step, e.step) && (d.timeline.faultInEffect() || d.view.leaderless) {
			d.timeline.overlaps++
		}
		if e.kind().ChangesMembers() {
			d.changer.begin(e, d.stop)
		} else {
			d.injector.begin(e)
		}
	}
}

// stop ends the script and the load, after which the loop undoes what is in effect. The remaining
// steps are recorded as not injected, for the given reason.
func (d *driver) stop(reason string) {
	if d.timeline.stopped {
		return
	}
	d.timeline.stopped = true
	for range d.timeline.remaining() {
		e, nowS := d.timeline.advance(), d.loop.now().Seconds()
		e.BegunAtS = [2]float64{nowS, nowS}
		e.notInjected(reason)
	}
	for _, e := range d.timeline.executions {
		e.undoAt = 0
	}
	d.loop.wakeAtOnce()
	d.changer.abort()
	d.halt()
	d.stopLoad()
}
