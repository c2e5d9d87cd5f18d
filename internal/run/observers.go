package run

import (
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

// observer has a function for each event that it follows; the others are nil. Only event is called
// on a lane's thread. The two ends of the window are reported on one goroutine, and seconds,
// intervals and checkpoints on another.
type observer struct {
	// planned is given the record before the load, without figures.
	planned func(*record.Run)
	// begin is given the run's first instant, shortly before it.
	begin func(origin time.Time)
	// warmupExtends is given the warm-up's new least length, and what has not settled.
	warmupExtends func(to time.Duration, why string)
	// windowDue is given the run's first instant and the warm-up's length, as soon as that is known.
	windowDue func(origin time.Time, warmup time.Duration)
	// event is given what a lane's client reports about connections and leaders. It must not block.
	event func(record.Event)
	// second and interval are as in loadgen.Options.
	second   func(record.Second)
	interval func(from, to time.Time, h loadgen.Histograms)
	// checkpoint is given a partial record every CheckpointEvery seconds.
	checkpoint func(*record.Run)
	// windowOpens is called shortly before the measured window, and windowCloses after it.
	windowOpens, windowCloses func()
	// drained is called after the last reply.
	drained func()
	// annotate adds what the observer has seen so far to a partial or final record.
	annotate func(*record.Run)
}

// CheckpointEvery is how many seconds of a run are lost at most if the client crashes.
const CheckpointEvery = 10

// observers passes each event of the load to every observer that follows it, in the order of the
// list and one after the other. The list must be complete before the load begins.
type observers struct{ list []observer }

// rigOptions returns the options with which a rig reports its events to the observers.
func (all *observers) rigOptions() loadgen.Options {
	return loadgen.Options{
		Begin:           all.begin,
		Second:          all.second,
		Interval:        all.interval,
		BeforeMeasure:   all.windowOpens,
		AfterMeasure:    all.windowCloses,
		CheckpointEvery: CheckpointEvery,
		Checkpoint:      func(res *loadgen.Result) { all.checkpoint(all.assemble(res)) },
	}
}

// dialer wraps dial so that the events of each lane also reach the observers.
func (all *observers) dialer(dial func(loadgen.Wiring) (loadgen.Client, error)) func(loadgen.Wiring) (loadgen.Client, error) {
	return func(w loadgen.Wiring) (loadgen.Client, error) {
		toLane := w.Event
		w.Event = func(e record.Event) {
			all.event(e)
			toLane(e)
		}
		return dial(w)
	}
}

// assemble returns a record of what the rig has measured so far, with what the observers add to it.
func (all *observers) assemble(res *loadgen.Result) *record.Run {
	run := res.Run
	for _, o := range all.list {
		if o.annotate != nil {
			o.annotate(&run)
		}
	}
	return &run
}

func (all *observers) planned(run *record.Run) {
	for _, o := range all.list {
		if o.planned != nil {
			o.planned(run)
		}
	}
}

func (all *observers) begin(origin time.Time) {
	for _, o := range all.list {
		if o.begin != nil {
			o.begin(origin)
		}
	}
}

func (all *observers) warmupExtends(to time.Duration, why string) {
	for _, o := range all.list {
		if o.warmupExtends != nil {
			o.warmupExtends(to, why)
		}
	}
}

func (all *observers) windowDue(origin time.Time, warmup time.Duration) {
	for _, o := range all.list {
		if o.windowDue != nil {
			o.windowDue(origin, warmup)
		}
	}
}

func (all *observers) event(e record.Event) {
	for _, o := range all.list {
		if o.event != nil {
			o.event(e)
		}
	}
}

func (all *observers) second(s record.Second) {
	for _, o := range all.list {
		if o.second != nil {
			o.second(s)
		}
	}
}

func (all *observers) interval(from, to time.Time, h loadgen.Histograms) {
	for _, o := range all.list {
		if o.interval != nil {
			o.interval(from, to, h)
		}
	}
}

func (all *observers) checkpoint(run *record.Run) {
	for _, o := range all.list {
		if o.checkpoint != nil {
			o.checkpoint(run)
		}
	}
}

func (all *observers) windowOpens() {
	for _, o := range all.list {
		if o.windowOpens != nil {
			o.windowOpens()
		}
	}
}

func (all *observers) windowCloses() {
	for _, o := range all.list {
		if o.windowCloses != nil {
			o.windowCloses()
		}
	}
}

func (all *observers) drained() {
	for _, o := range all.list {
		if o.drained != nil {
			o.drained()
		}
	}
}

// loadControl lets observers steer the load. They are set up before the rig exists, and so must not
// use it before their begin is called.
type loadControl struct{ rig *loadgen.Rig }

// stop ends the load, and marks the run as interrupted.
func (c *loadControl) stop() { c.rig.Stop() }

// finish closes the measured window early, as a regular end of the run.
func (c *loadControl) finish() { c.rig.Finish() }
