package loadgen

import "raftrig/record"

// lane generates one thread's share of the load, through one [Client]. It is an event loop on a
// single goroutine: read the clock, send what is due, wait for replies until more is due.
// Replies arrive through [lane.complete], which the client calls from within that loop.
//
// The lane itself only connects its parts, and each decision belongs to one of them.
type lane struct {
	number int
	clock  Clock
	halt   *halt

	schedule schedule     // when a request is sent: in an open or a closed loop
	pacer    pacer        // how the time in between is spent: spinning or parked
	requests *outstanding // which requests have not ended
	window   *window      // which requests are measured
	sender   *sender      // what a request does, and its hand-over to the client
	meter    *meter       // what became of each request
	stalls   stallDetector

	hooks laneHooks
}

// laneHooks run on the lane's thread. Each may be nil.
type laneHooks struct {
	secondEnded  func()
	windowOpened func()
	// windowClosed is called exactly once, even if the run is stopped before the window has opened.
	windowClosed func(hadOpened bool)
}

func newLane(cfg Config, number int, clock Clock, h *halt, p pacing) *lane {
	window := newWindow(cfg, h)
	requests := newOutstanding(cfg, number)
	meter := newMeter(cfg, number, window)
	sender := newSender(cfg, number, requests, meter)
	l := &lane{
		number: number, clock: clock, halt: h,
		pacer: pacer{pacing: p}, requests: requests, window: window, sender: sender, meter: meter,
	}
	if cfg.Mode == Open {
		l.schedule = newOpenSchedule(cfg, number, clock, window, requests, sender, meter, p)
	} else {
		l.schedule = newClosedSchedule(cfg, clock, window, requests, sender, meter)
	}
	return l
}

// run generates the load from origin on, and closes the client. It returns how long the drain took.
func (l *lane) run(origin int64) (drainTime int64) {
	l.start(origin)
	l.generate()
	return l.drain()
}

func (l *lane) start(origin int64) {
	l.window.start(origin)
	l.pacer.start(origin)
	l.meter.start(origin)
}

// generate is the main loop, which covers the warm-up and the measured window.
func (l *lane) generate() {
	for {
		now := l.tick()
		end := l.window.end()
		if now >= end {
			// A lane that lags still sends all that was scheduled within the window, or the
			// requests with the worst latency would be missing from it.
			l.closeWindow()
			if !l.schedule.hasDueBefore(end) {
				return
			}
		}
		if p, idle := l.schedule.send(now, end); idle {
			l.wait(now, p)
		}
	}
}

// drain waits for the outstanding requests, closes the client, and counts the rest as unanswered.
// It returns how long it has waited.
func (l *lane) drain() int64 {
	l.meter.noReplyUntil(l.window.end())
	began := l.clock.Now()
	l.schedule.stop()
	now := began
	for l.requests.len() > 0 || l.meter.awaitsWatchEvents() {
		now = l.tick()
		deadline := l.window.drainEnd(began)
		if now >= deadline {
			break
		}
		l.wait(now, l.schedule.sendQueued(now, deadline))
	}
	if l.requests.len() > 0 {
		l.meter.noReplyUntil(now)
	}
	l.window.finish()
	l.sender.close(now)
	l.meter.finish(l.clock.Now())
	return now - began
}

// tick reads the clock, and handles what the passing of time alone brings about.
func (l *lane) tick() (now int64) {
	now = l.clock.Now()
	l.pacer.thread.Tick(now)
	if since, stalled := l.pacer.resume(now); stalled {
		l.recordOwnStall(since, now)
	}
	if l.window.stage == warmingUp {
		l.warmUp(now)
	}
	if now >= l.window.secondEnd {
		l.endSecond(now)
	}
	return now
}

// wait lets the client deliver replies, and returns no later than the pause ends.
func (l *lane) wait(now int64, p pause) {
	inFlight := l.requests.len()
	wakeBy := l.window.secondEnd
	if l.stalls.report != nil {
		wakeBy = min(wakeBy, l.stalls.check(now, l.meter.lastReply, l.meter.service.longest(), inFlight))
	}
	l.pacer.wait(l.sender.client, now, p, wakeBy, inFlight)
}

// complete is [Wiring.Complete].
func (l *lane) complete(id uint32, c Completion) {
	s := l.requests.inFlight(id)
	if s == nil {
		l.meter.clientViolation()
		return
	}
	l.meter.completed(s, &c)
	l.schedule.completed(id, c.Outcome, c.At)
}

// event is [Wiring.Event].
func (l *lane) event(e record.Event) { l.meter.event(e, l.clock) }

// fail is [Wiring.Fail].
func (l *lane) fail(err error) { l.halt.fail(l.clock.Now(), err) }

// warmUp opens the measured window when the warm-up ends, which may be earlier than planned.
func (l *lane) warmUp(now int64) {
	if by := l.window.shortenWarmup(); by > 0 {
		l.schedule.advance(by)
	}
	l.meter.warmingUp(now)
	if !l.window.open(now) {
		return
	}
	l.pacer.idleTime = 0
	l.meter.windowOpened(l.requests.len())
	if l.hooks.windowOpened != nil {
		l.hooks.windowOpened()
	}
}

// closeWindow ends the measured window, unless it has ended. Later replies add no throughput.
func (l *lane) closeWindow() {
	was := l.window.close()
	if was >= draining {
		return
	}
	if l.hooks.windowClosed != nil {
		l.hooks.windowClosed(was == measuring)
	}
	if was == measuring {
		l.meter.windowClosed()
	}
}

func (l *lane) endSecond(now int64) {
	l.meter.rec.roll(l.window.enterSecond(now), int64(l.requests.len()))
	l.stalls.newSecond()
	if l.hooks.secondEnded != nil {
		l.hooks.secondEnded()
	}
}

// recordOwnStall records that the lane's thread did not run, so that the report does not blame
// the system for the requests that were delayed meanwhile.
func (l *lane) recordOwnStall(since, now int64) {
	from, to := l.window.clip(since, now)
	if from >= to {
		return
	}
	inFlight := max(l.pacer.inFlight, l.requests.len())
	l.meter.laneStalled(from, to, now, int64(inFlight), l.schedule.dueBetween(from, to))
}
