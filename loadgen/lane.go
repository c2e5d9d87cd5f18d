package loadgen

import "raftrig/record"

// lane generates one thread's share of the load, through one [Client]. It is an event loop on a
// single goroutine: read the clock, send what is due, wait for replies until more is due.
// Replies arrive through [lane.complete], which the client calls from within that loop.
//
// The lane itself only connects its parts, and each decision belongs to one of them. All times
// are nanoseconds of its monotonic clock.
type lane struct {
	number int
	clock  Clock
	halt   *halt // shared by all lanes; stopping the run moves the ends of the window and the drain

	schedule schedule     // when a request is sent: in an open or a closed loop
	pacer    pacer        // how the time in between is spent: spinning or parked
	requests *outstanding // which requests have not ended
	window   *window      // which requests are measured
	sender   *sender      // what a request does, and its hand-over to the client
	meter    *meter       // what became of each request

	serverStalls stallDetector // reports times without any reply; the pacer detects the lane's own stalls

	hooks laneHooks
}

// laneHooks run on the lane's thread. Each may be nil.
type laneHooks struct {
	secondEnded  func()
	windowOpened func()
	// windowClosed is called exactly once, even if the run is stopped before the window has opened.
	windowClosed func(hadOpened bool)
}

func newLane(cfg Config, number int, clock Clock, h *halt, paceSettings pacing) *lane {
	window := newWindow(cfg, h)
	requests := newOutstanding(cfg, number)
	meter := newMeter(cfg, number, window)
	sender := newSender(cfg, number, requests, meter)
	l := &lane{
		number: number, clock: clock, halt: h,
		pacer: pacer{pacing: paceSettings}, requests: requests, window: window, sender: sender, meter: meter,
	}
	if cfg.Mode == Open {
		l.schedule = newOpenSchedule(cfg, number, clock, window, requests, sender, meter, paceSettings)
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
		end := l.window.end() // earlier than planned if the run was stopped
		if now >= end {
			// A lane that lags still sends all that was scheduled within the window, or the
			// requests with the worst latency would be missing from it. That takes finite time,
			// because the schedule drops what the client cannot take.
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
// It returns the time from its start to its last reading of the clock.
func (l *lane) drain() int64 {
	l.meter.noReplyUntil(l.window.end()) // the window may end in an outage, which no reply has measured
	began := l.clock.Now()
	l.schedule.stop()
	now := began
	for l.requests.len() > 0 || l.meter.awaitsWatchEvents() {
		now = l.tick()
		deadline := l.window.drainEnd(began) // a second Ctrl-C shortens it
		if now >= deadline {
			break
		}
		// Nothing new is scheduled, but requests of the window may still wait to be sent.
		pause := l.schedule.sendQueued(now, deadline)
		l.wait(now, pause)
	}
	if l.requests.len() > 0 {
		l.meter.noReplyUntil(now) // that outage has outlasted the drain
	}
	l.window.finish()
	l.sender.close(now)
	l.meter.finish(l.clock.Now())
	return now - began
}

// tick reads the clock, and handles what the passing of time alone brings about.
func (l *lane) tick() (now int64) {
	now = l.clock.Now()
	l.pacer.thread.Tick(now) // yields to the Go scheduler before that preempts the thread
	if since, stalled := l.pacer.detectStall(now); stalled {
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
	if l.serverStalls.enabled() {
		nextCheck := l.serverStalls.check(now, l.meter.lastReply, l.meter.service.longest(), inFlight)
		wakeBy = min(wakeBy, nextCheck)
	}
	l.pacer.wait(l.sender.client, now, p, wakeBy, inFlight)
}

// complete takes the end of a request from the client, as [Wiring.Complete].
func (l *lane) complete(id uint32, c Completion) {
	request := l.requests.inFlight(id)
	if request == nil { // the client has completed it twice, or was never given it
		l.meter.clientViolation()
		return
	}
	l.meter.completed(request, &c)
	l.schedule.completed(id, c.Outcome, c.At)
}

// event records what the client has noticed, such as a new leader, as [Wiring.Event].
func (l *lane) event(e record.Event) { l.meter.event(e, l.clock) }

// fail stops all lanes after an error of the client, as [Wiring.Fail].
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
	l.pacer.windowOpened()
	l.meter.windowOpened(l.requests.len())
	if l.hooks.windowOpened != nil {
		l.hooks.windowOpened()
	}
}

// closeWindow ends the measured window, unless it has ended. Later replies add no throughput.
func (l *lane) closeWindow() {
	was := l.window.close()
	if was != warmingUp && was != measuring {
		return
	}
	if l.hooks.windowClosed != nil {
		l.hooks.windowClosed(was == measuring)
	}
	if was == measuring {
		l.meter.windowClosed()
	}
}

// endSecond completes one entry of the per-second series, and begins the next.
func (l *lane) endSecond(now int64) {
	l.meter.beginSecond(l.window.enterSecond(now), l.requests.len())
	l.serverStalls.newSecond()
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
	// The stall has delayed the replies to those that were in flight before it, and to those that are now.
	inFlight := max(l.pacer.inFlight, l.requests.len())
	l.meter.laneStalled(from, to, now, int64(inFlight), l.schedule.dueBetween(from, to))
}
