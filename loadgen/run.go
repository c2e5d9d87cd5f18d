package loadgen

// Besides the rules in the package comment, a run keeps these invariants:
//
//   - The send path never waits for a reply. Under back-pressure a request waits in its slot, in order.
//   - A closed loop drops nothing.
//   - The per-second series counts events when they happen, whichever window their request belongs to.
//   - A client reads its sockets on the lane's thread, because a hand-off costs tens of microseconds
//     on a busy host. That is why package h2 exists.
//   - After Ctrl-C, a dead cluster or a full disk, the summary and the record are still written.

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/system/lanethread"
	"raftrig/record"
	"raftrig/record/history"
)

// SystemClock is the host's monotonic clock. All lanes of a run share one, and
// with it its origin.
type SystemClock struct{ origin time.Time }

// NewSystemClock starts at 0.
func NewSystemClock() SystemClock { return SystemClock{time.Now()} }

// Now in nanoseconds since the clock was made.
func (c SystemClock) Now() int64 { return int64(time.Since(c.origin)) }

// Options of a Rig. The zero value is a run in real time that tells nobody.
type Options struct {
	// Second is called once for each completed second, in order.
	Second func(record.Second)
	// Interval is called about once a second with what was recorded since
	// the last call; the histograms are valid during the call only.
	Interval func(from, to time.Time, h Histograms)
	// Checkpoint is called every CheckpointEvery seconds with the result so
	// far, so that a crash loses little.
	Checkpoint      func(*Result)
	CheckpointEvery int
	// Setup prepares the locked thread of a lane.
	Setup func(lane int) error
	// ReadyTimeout bounds the wait for a leader before the first instant;
	// 5 s when 0. It starts again whenever a [Connector] has more connections than before.
	ReadyTimeout time.Duration
	// BeforeMeasure is called shortly before the measured window opens, in
	// the warm-up, and AfterMeasure when it has closed; both off the lanes'
	// threads.
	BeforeMeasure, AfterMeasure func()
	// Begin is called with the run's first instant, shortly before it.
	Begin func(time.Time)
	// Stalled is called when the first lane has waited unusually long for any reply, and again
	// when that is over, with the time so far. It runs on the lane's thread and must not block.
	// Its rate is bounded: the more stalls a second has had, the longer the next must be.
	Stalled func(lasted time.Duration, over bool)

	// A run that several clients share. Clock is that of all lanes; nil for one of the
	// rig's own. Origin gives the first instant by it, when the lanes are ready. Others are
	// for the first client, which puts together what all have measured; Hand is for the
	// others, and takes what they record about once a second, instead of Second and
	// Interval. It is valid during the call only.
	Clock  Clock
	Origin func() (int64, error)
	Others []Other
	Hand   func(*Part)

	// Virtual gives each lane a clock of its own; lanes then run one after
	// the other on the caller's goroutine from time 0, which stands for
	// Started. A test's run repeats to the byte.
	Virtual func(lane int) Clock
	Started time.Time
}

// Result is what a run measured.
type Result struct {
	// Run has every field that the rig itself knows; cluster, environment and
	// verdict are the caller's.
	Run record.Run
	Histograms
	// History is nil where none was kept, and before the end.
	History *history.History
	// Samples of writes; not before the end.
	Samples Samples
	// Endings of all requests in the order in which they ended, and when lanes were
	// away in the measured window; with Config.Endings, and not before the end.
	Endings []Ending
	Aways   []Away

	waits waits
}

// Library states [ClientCapabilities].Library for a Client without a declaration.
type Library interface{ Library() }

// ErrNoLeader is returned when no lane's client became ready.
var ErrNoLeader = errors.New("no leader known")

// Rig runs one load against one system.
type Rig struct {
	cfg   Config
	opt   Options
	dial  func(Wiring) (Client, error)
	halt  *halt
	lanes []*lane
	coll  *collector
	clock Clock // of the halt: lane 0's

	library  bool // the clients are a library's
	finished atomic.Bool

	endWarmup  sync.Once
	warmupEnds chan struct{} // closed once it is known when

	started     time.Time
	origin      int64
	usage       [2]usage         // of the process, as the window opens and closes
	gc          [2]debug.GCStats // at the same moments
	threadShare []float64
	busy        []float64 // share of the window in which a spinning lane had work
	intervals   intervals
}

// New checks the configuration.
func New(cfg Config, dial func(Wiring) (Client, error), opt Options) (*Rig, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if opt.ReadyTimeout == 0 {
		opt.ReadyTimeout = 5 * time.Second
	}
	r := &Rig{cfg: cfg, opt: opt, dial: dial, halt: newHalt(opt.Others), clock: opt.Clock, warmupEnds: make(chan struct{})}
	if r.clock == nil {
		r.clock = NewSystemClock()
	}
	var recs []*recorder
	for from, to := cfg.own(); from < to; from++ {
		clock, pacing := r.clock, pacingOf(cfg)
		if opt.Virtual != nil {
			clock = opt.Virtual(from)
			pacing.spinMargin, pacing.maxCoalesce = 0, 0 // in virtual time, wakeups are exact and writes are free
		}
		l := newLane(cfg, from, clock, r.halt, pacing)
		r.lanes = append(r.lanes, l)
		recs = append(recs, l.meter.rec)
	}
	r.lanes[0].serverStalls.report = opt.Stalled
	r.threadShare, r.busy = make([]float64, len(recs)), make([]float64, len(recs))
	r.coll = newCollector(cfg, recs, opt.Others)
	return r, nil
}

// Stop ends the sending now; the run drains and returns what it has. It may be
// called from any goroutine.
func (r *Rig) Stop() { r.halt.end(r.clock.Now(), false) }

// Finish closes the measured window now, which Config.Measure then was the most of. It
// may be called from any goroutine.
func (r *Rig) Finish() {
	r.finished.Store(r.halt.end(r.clock.Now(), false))
}

// Abort ends the drain as well.
func (r *Rig) Abort() { r.halt.end(r.clock.Now(), true) }

// Plan is the result before the run: what it is to be, and no figures.
func (r *Rig) Plan() *Result { return r.sofar() }

// Run to the end. An error means that the load did not start.
func (r *Rig) Run() (*Result, error) {
	for i, l := range r.lanes {
		c, err := r.dial(Wiring{
			Lane: l.number, Lanes: r.cfg.Lanes, Slots: len(l.requests.slots), Conns: r.cfg.share(r.cfg.Conns, l.number),
			Size: r.cfg.Size, Sizes: r.cfg.Sizes, Keys: r.cfg.Keys, Consistency: r.cfg.Consistency, Foreign: r.cfg.Foreign,
			ReadFrom: r.cfg.ReadFrom, Readers: r.cfg.Readers, Workload: r.cfg.Workload, Observer: l.meter.verbs.observer(),
			Clock: l.clock, Complete: l.complete, Event: l.event, Fail: l.fail, reason: &l.meter.errorText,
		})
		var can ClientCapabilities
		if err == nil {
			if can, err = ClientCapabilitiesOf(c); err != nil {
				_ = c.Close()
			}
		}
		if err != nil {
			for _, l := range r.lanes[:i] {
				_ = l.sender.client.Close()
			}
			return nil, fmt.Errorf("lane %d: %w", l.number, err)
		}
		l.sender.connect(Underlying(c), can) // Underlying spares each request a forwarding call
		r.library = can.Library
	}
	if r.opt.Virtual != nil {
		return r.virtual(), nil
	}
	return r.real()
}

// virtual runs the lanes one after the other, each on its own clock.
func (r *Rig) virtual() *Result {
	r.started = r.opt.Started
	var drained int64
	for i, l := range r.lanes {
		if len(r.lanes) == 1 && len(r.opt.Others) == 0 {
			l.hooks.secondEnded = r.report
		}
		drained = max(drained, l.run(0))
		r.threadShare[i] = 1
	}
	r.EndWarmup(r.cfg.Warmup)
	return r.result(drained, r.coll.last())
}

// real runs every lane on a locked thread, and the reporter beside them.
func (r *Rig) real() (*Result, error) {
	collect, resumeGC := suspendGC(r.cfg.Warmup, r.cfg.SpareWarmup)
	defer resumeGC()

	n := len(r.lanes)
	ready := make(chan error, n)
	start := make(chan struct{})
	abandon := make(chan struct{})
	drained := make([]int64, n)
	var opened, closed sync.WaitGroup
	opened.Add(n)
	closed.Add(n)
	var done sync.WaitGroup
	for i, l := range r.lanes {
		done.Add(1)
		go func() {
			defer done.Done()
			runtime.LockOSThread()
			// Not unlocked: a thread that was tuned or pinned ends here.
			ready <- r.prepare(i, l)
			select {
			case <-start:
			case <-abandon:
				_ = l.sender.client.Close()
				return
			}
			l.pacer.thread = lanethread.Current()
			var before usage
			l.hooks.windowOpened = func() {
				before = threadUsage(&l.pacer.thread)
				opened.Done()
			}
			l.hooks.windowClosed = func(hadOpened bool) {
				if !hadOpened {
					// Stopped within the warm-up.
					opened.Done()
				} else if after := threadUsage(&l.pacer.thread); after.wall > before.wall {
					wall := float64(after.wall - before.wall)
					r.threadShare[i] = float64(after.cpu-before.cpu) / wall
					if r.cfg.Pace == Spin {
						r.busy[i] = max(0, 1-float64(l.pacer.idleTime)/wall)
					}
				}
				closed.Done()
			}
			drained[i] = l.run(r.origin)
		}()
	}
	var err error
	for range r.lanes {
		if e := <-ready; e != nil && err == nil {
			err = e
		}
	}
	// A millisecond ahead, so that every lane is there for its first instant.
	r.origin = r.clock.Now() + 1e6
	if r.opt.Origin != nil && err == nil {
		r.origin, err = r.opt.Origin()
	}
	if err != nil {
		close(abandon)
		done.Wait()
		return nil, err
	}
	r.started = time.Now().Add(time.Duration(r.origin - r.clock.Now()))
	close(start)
	if r.opt.Begin != nil {
		r.opt.Begin(r.started)
	}

	ended := make(chan struct{})
	var watchers sync.WaitGroup
	usageRead := make(chan struct{})
	go func() { // apart from BeforeMeasure, which may return late
		defer close(usageRead)
		for end, lanes := range []*sync.WaitGroup{&opened, &closed} {
			lanes.Wait()
			r.usage[end] = processUsage()
			debug.ReadGCStats(&r.gc[end])
		}
	}()
	watchers.Add(2)
	go func() {
		defer watchers.Done()
		r.awaitNotice(ended)
		if r.opt.BeforeMeasure != nil {
			r.opt.BeforeMeasure()
		}
		<-usageRead
		if r.opt.AfterMeasure != nil {
			r.opt.AfterMeasure()
		}
	}()
	go func() {
		defer watchers.Done()
		// Shortly after each second's end, when the lanes have rolled.
		late := 20 * time.Millisecond
		if len(r.opt.Others) > 0 {
			late += 80 * time.Millisecond // and what the other clients handed over has come
		}
		next := r.started.Add(time.Second + late)
		for seconds := 1; ; seconds++ {
			select {
			case <-ended:
				return
			case <-time.After(time.Until(next)):
			}
			next = next.Add(time.Second)
			r.report()
			if r.opt.Checkpoint != nil && r.opt.CheckpointEvery > 0 && seconds%r.opt.CheckpointEvery == 0 {
				res := r.sofar()
				// What is outstanding has no reply yet.
				settle(&res.Run.Warmup)
				settle(&res.Run.Measured)
				r.opt.Checkpoint(res)
			}
			collect(time.Since(r.started))
		}
	}()
	done.Wait()
	for _, o := range r.opt.Others {
		_, _ = o.Result() // result takes it
	}
	close(ended)
	watchers.Wait()
	resumeGC()
	runtime.GC() // the result reuses the memory
	return r.result(slices.Max(drained), r.coll.last()), nil
}

// prepare the lane's thread and wait until its client knows a leader.
func (r *Rig) prepare(i int, l *lane) error {
	if r.opt.Setup != nil {
		if err := r.opt.Setup(i); err != nil {
			return fmt.Errorf("lane %d: %w", i, err)
		}
	}
	limit := l.clock.Now() + r.opt.ReadyTimeout.Nanoseconds()
	connector := l.sender.can.Connector
	most := 0
	for !l.sender.client.Ready() {
		if fault := r.halt.fault.Load(); fault != nil {
			return *fault
		}
		now := l.clock.Now()
		up, want := 0, 0
		if connector != nil {
			up, want = connector.Connections()
		}
		if up > most {
			most, limit = up, now+r.opt.ReadyTimeout.Nanoseconds()
		}
		if now >= limit || now >= r.halt.stop.Load() {
			err := fmt.Errorf("%w within %v", ErrNoLeader, r.opt.ReadyTimeout)
			if now < limit {
				err = fmt.Errorf("%w when the run was stopped", ErrNoLeader)
			} else if 0 < up && up < want {
				err = incomplete{up, want, r.opt.ReadyTimeout}
			}
			if n := len(l.meter.rec.events); n > 0 {
				err = fmt.Errorf("%w: %s", err, l.meter.rec.events[n-1])
			}
			return err
		}
		l.sender.client.Wait(min(limit, now+maxWait))
	}
	return nil
}

// incomplete is ErrNoLeader for a leader that is known, but has not accepted all connections.
type incomplete struct {
	up, want int
	waited   time.Duration
}

func (e incomplete) Error() string {
	return fmt.Sprintf("the leader accepted %d of %d connections, and no more within %v", e.up, e.want, e.waited)
}

func (incomplete) Unwrap() error { return ErrNoLeader }

// report what the lanes handed over since the last time.
func (r *Rig) report() { r.tell(r.coll.take(), false) }

func (r *Rig) tell(h Histograms, last bool) {
	r.lost()
	seconds := r.coll.seconds(h.Latency, r.cfg.Warmup-time.Duration(r.halt.warmupSaved.Load()))
	if r.opt.Hand != nil {
		r.opt.Hand(r.coll.part(h, len(seconds)))
		return
	}
	for _, s := range seconds {
		if r.opt.Second != nil {
			r.opt.Second(s)
		}
	}
	r.interval(h, last)
}

// result when all lanes have ended.
func (r *Rig) result(drained int64, rest Histograms) *Result {
	r.tell(rest, true)
	res := r.sofar()
	run := &res.Run
	run.DrainedS = float64(drained) / 1e9
	// What the rig cost, which is known when its lanes have ended.
	run.Rig.LaneCPUShare, run.Rig.LaneBusyShare = min(1, slices.Min(r.threadShare)), slices.Min(r.busy)
	if u := r.usage[1]; u.wall > r.usage[0].wall && r.usage[0].wall > 0 {
		if run.Rig.BusiestLaneShare = min(1, slices.Max(r.threadShare)); r.cfg.Pace == Spin {
			run.Rig.BusiestLaneShare = slices.Max(r.busy)
		}
		run.Rig.CPUShare = float64(u.cpu-r.usage[0].cpu) / float64(u.wall-r.usage[0].wall)
		if done := run.Measured.OK + run.Measured.Failed; done > 0 {
			run.Rig.CPUUSPerRequest = 1e6 * run.Rig.CPUShare * run.MeasuredS / float64(done) // a starved reader covers only part of the window
		}
		notePauses(&run.Rig, r.gc[0], r.gc[1])
	}
	res.History = historyOf(r.cfg, r.lanes)
	res.Endings, res.Aways = endingsOf(r.lanes)
	for _, l := range r.lanes {
		res.Samples.Merge(l.meter.samples)
	}
	r.join(res)
	markClient(run, r.coll.sum().away.withPauses(run))
	run.Stages = res.Samples.stages(run)
	run.Ramp = rampBands(r.decided(), run, res.Endings)
	return res
}

// sofar is the result of what the lanes handed over.
func (r *Rig) sofar() *Result {
	t := r.coll.sum()
	c := r.decided()
	measured := c.Measure.Nanoseconds()
	stop := r.halt.stop.Load()
	opens := r.origin + c.Warmup.Nanoseconds()
	early := stop < opens+measured
	if early {
		measured = max(0, stop-opens)
	}
	interrupted := early && !r.finished.Load()
	res := &Result{Histograms: r.coll.total, waits: t.waits}
	run := &res.Run
	*run = record.Run{
		Schema:    record.Schema,
		Started:   r.started,
		Knobs:     c.knobs(),
		MeasuredS: float64(measured) / 1e9,
		Warmup:    t.windows[warmup], Measured: t.windows[measure],
		BacklogAtStart: t.backlog, CarriedOver: t.carriedOver,
		AckedTotal:    t.windows[warmup].OK + t.windows[measure].OK - t.ackedReads,
		Series:        r.coll.rows,
		Silence:       record.Silence{AtS: float64(t.silentFrom) / 1e9, S: float64(t.silentTo-t.silentFrom) / 1e9},
		Events:        t.events,
		Clients:       r.coll.records(c.Pace),
		EventsLeftOff: t.eventsLeftOff,
		Errors:        t.errors.describe(),
		Rig: record.Rig{
			Library: r.library, LaneCPUShare: 1, Backpressure: t.backpressure, Waited: t.waited, OutOfRange: t.outOfRange, Violations: t.violations,
		},
	}
	if c.Mode == Open {
		run.Spikes = c.spikes()
	}
	if c.Reads > 0 && c.ReadFrom != FromLeader {
		run.Readers = c.readers(t.served)
	}
	if fault := r.halt.fault.Load(); fault != nil {
		run.Rig.Fault, run.Rig.Misconfigured = (*fault).Error(), errors.As(*fault, new(*UsageError))
	}
	if interrupted {
		run.Rig.Interrupted = true
		run.Rig.InterruptedAtS = float64(max(0, stop-r.origin)) / 1e9
	}
	run.Little = res.shareOfThreads(t.waits.outstanding)
	// Law 7: what was offered and not acknowledged counts as longer than all that
	// was, and as the drain's time-out at least, unless that was cut short.
	beyond, at := run.Measured.Offered-run.Measured.OK, t.latencyMax
	if r.halt.abort.Load() == never {
		at = max(at, c.DrainTimeout.Nanoseconds())
	}
	run.Latency = record.NewDistribution(r.coll.total.Latency, t.latencyMax, beyond, at)
	run.Service = run.Latency
	service := r.coll.total.Latency
	if c.Mode == Open {
		service = r.coll.total.Service
		run.Service = record.NewDistribution(service, t.serviceMax, beyond, at)
	}
	run.Lag = record.NewDistribution(r.coll.total.Lag, t.lagMax, 0, 0)
	if n := r.coll.total.reads.TotalCount(); n > 0 {
		run.Reads = &record.Reads{Hits: n - t.missedReads, Misses: t.missedReads}
	}
	if c.Reads > 0 && c.Reads < 1 {
		all, readService := r.coll.total, r.coll.total.reads
		if c.Mode == Open {
			readService = all.readService
		}
		// The kind of the outstanding requests is not known at a checkpoint.
		m := run.Measured
		unserved := beyond - m.Dropped()
		unservedReads := t.unservedReads + c.readsAmong(unserved-m.Failed-m.Unanswered)
		droppedReads := t.droppedReads(c)
		writes, writeService := r.coll.writes(service, readService)
		run.Kinds = map[string]record.Kind{
			"reads":  kind(all.reads, readService, unservedReads, droppedReads, at),
			"writes": kind(writes, writeService, max(0, unserved-unservedReads), m.Dropped()-droppedReads, at),
		}
	}
	r.coll.total.breakdown.describe(run, c, &t, at)
	t.groups.describe(run, c)
	run.Rig.AwayS, run.Rig.AwayLongestS = float64(t.away.total)/1e9, float64(t.away.longest)/1e9
	markClient(run, t.away)
	return res
}

// kind describes the requests of one kind. Unserved and dropped ones rank above all others.
func kind(latency, service *Histogram, unserved, dropped, at int64) record.Kind {
	return record.Kind{
		OK: latency.TotalCount(), Unserved: unserved, Dropped: dropped,
		Latency: record.NewDistribution(latency, latency.Max(), unserved+dropped, at),
		Service: record.NewDistribution(service, service.Max(), unserved+dropped, at),
	}
}

// readsAmong is the expected number of reads among n requests.
func (c Config) readsAmong(n int64) int64 { return int64(c.Reads*float64(n) + 0.5) }

// usage is CPU time and the moment it was read at, in nanoseconds.
type usage struct{ cpu, wall int64 }

func threadUsage(t *lanethread.Thread) usage {
	return usage{t.CPU().Nanoseconds(), time.Now().UnixNano()}
}

func processUsage() usage {
	var ru unix.Rusage
	now := time.Now()
	if unix.Getrusage(unix.RUSAGE_SELF, &ru) != nil {
		return usage{}
	}
	return usage{ru.Utime.Nano() + ru.Stime.Nano(), now.UnixNano()}
}
