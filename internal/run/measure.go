package run

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"
	"time"

	"raftrig/internal/render/terminal"
	"raftrig/loadgen"
	"raftrig/record"
)

// observers follow the load. Each entry sets up one observer, and may register a cleanup with
// onClose. Every event reaches them in this order, one after the other.
var observers = []func(*Run, context.Context) (observer, error){
	(*Run).watchWarmup, // first, so that windowDue always precedes windowOpens

	// At both ends of the window the emulator is read first, because busy nodes are slow to
	// answer. The hosts' counters are read between the two status requests, so that they do not
	// include the cost of either, but they do not wait for a slow reply.
	(*Run).observeEmulator,
	(*Run).observeStatusAtOpening,
	(*Run).observeHosts,

	(*Run).observeClients,
	(*Run).openOutput, // before the entries that write to the cluster, because it can refuse the run
	(*Run).serveMetrics,
	(*Run).startAudit,
	(*Run).startPolls,
	(*Run).startProbe, // before the script, so that it sees the first fault
	(*Run).startGroupProbe,
	(*Run).startScript,
	(*Run).observeSignals, // after the hosts, so that the nodes' cost excludes its last reading
	(*Run).showProgress,
	(*Run).guardLogSpace,

	(*Run).observeStatusAtClosing,
	(*Run).observeCompilers,
	(*Run).trackSLO,
}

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

// Measure applies the load. An error means that it did not start.
func (r *Run) Measure(ctx context.Context) (err error) {
	var endLoad context.CancelFunc
	r.loading, endLoad = context.WithCancel(ctx)
	defer endLoad()
	for _, setUp := range observers {
		o, err := setUp(r, ctx)
		if err != nil {
			return err
		}
		r.observers = append(r.observers, o)
	}
	if r.rig, err = loadgen.New(r.load(), r.dial, r.rigOptions()); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return ErrInterrupted
	}
	notify(r.observers, r.assemble(r.rig.Plan()), func(o observer) func(*record.Run) { return o.planned })
	r.placement.ConfineProcess()
	limitMemory()
	restoreSignals := r.stopOnInterrupt()
	defer context.AfterFunc(ctx, r.rig.Stop)() // for a signal that came just before

	r.result, err = r.rig.Run()

	r.notifyOf(func(o observer) func() { return o.drained })
	restoreSignals()
	r.onClose(collectEagerly())
	terminal.Step("safety check")
	endLoad()
	r.polls.stop()
	return err
}

// rigOptions passes the rig's events on to the observers.
func (r *Run) rigOptions() loadgen.Options {
	o := loadgen.Options{
		Setup: r.setUpLane,
		Begin: func(t time.Time) { notify(r.observers, t, func(o observer) func(time.Time) { return o.begin }) },
		Second: func(s record.Second) {
			notify(r.observers, s, func(o observer) func(record.Second) { return o.second })
		},
		BeforeMeasure: func() { r.notifyOf(func(o observer) func() { return o.windowOpens }) },
		AfterMeasure:  func() { r.notifyOf(func(o observer) func() { return o.windowCloses }) },
		Interval: func(from, to time.Time, h loadgen.Histograms) {
			for _, o := range r.observers {
				if o.interval != nil {
					o.interval(from, to, h)
				}
			}
		},
		CheckpointEvery: CheckpointEvery,
		Checkpoint: func(res *loadgen.Result) {
			notify(r.observers, r.assemble(res), func(o observer) func(*record.Run) { return o.checkpoint })
		},
	}
	if stalls := r.signals.stalls; stalls != nil {
		o.Stalled = stalls.Note
	}
	r.clients.share(&o)
	return o
}

// notify passes a value to one function of each observer that has it.
func notify[T any](observers []observer, value T, hook func(observer) func(T)) {
	for _, o := range observers {
		if f := hook(o); f != nil {
			f(value)
		}
	}
}

// notifyOf is notify for an event without a value.
func (r *Run) notifyOf(hook func(observer) func()) {
	for _, o := range r.observers {
		if f := hook(o); f != nil {
			f()
		}
	}
}

// dial connects a lane, whose events also go to the observers.
func (r *Run) dial(w loadgen.Wiring) (loadgen.Client, error) {
	toLane := w.Event
	w.Event = func(e record.Event) {
		notify(r.observers, e, func(o observer) func(record.Event) { return o.event })
		toLane(e)
	}
	return r.dialMembers(w)
}

// stopOnInterrupt makes the first signal stop the load, and the second cut the drain short.
func (r *Run) stopOnInterrupt() (restore func()) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	done := make(chan struct{})
	go func() {
		for first := true; ; first = false {
			select {
			case <-done:
				return
			case <-signals:
			}
			if first {
				signal.Ignore(syscall.SIGPIPE) // the output's reader may have ended too, and the record is not written yet
				r.console.note("stopping: waiting for the last replies; press Ctrl-C again to exit now")
				r.rig.Stop()
			} else {
				r.rig.Abort()
			}
		}
	}()
	return func() {
		signal.Stop(signals)
		close(done)
	}
}

// limitMemory bounds a client that allocates faster than the rig's scheduled collections free.
func limitMemory() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(2 << 30)
	}
}

// collectEagerly keeps the analysis of a run from doubling the client's memory. Its data has
// few pointers, so that collections are cheap.
func collectEagerly() (restore func()) {
	percent := debug.SetGCPercent(25)
	runtime.GC()
	return func() { debug.SetGCPercent(percent) }
}
