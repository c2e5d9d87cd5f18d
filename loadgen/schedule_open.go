package loadgen

// maxBatch is how many requests a lagging lane sends before it reads replies again, unless more
// are scheduled within the coalescer's longest delay.
const maxBatch = 100

// openSchedule is an open loop: requests arrive at times that are fixed before the run, whatever
// the system does.
//
// A request's latency starts at its scheduled time, not when it is sent. If the system stalls or
// pushes back, every request that should have been sent meanwhile is charged for the wait, so there
// is no coordinated omission. The time from the scheduled to the actual send is the schedule lag.
//
// The schedule never waits for a free slot or for a leader, because that would close the loop.
// Such a request is dropped by the rig, and counts as offered and not served.
type openSchedule struct {
	arrivals  *arrivals
	next      int64 // the next arrival, from the window's origin
	burst     int   // requests per arrival
	rates     []segment
	lanes     int
	coalescer coalescer
	// mustPoll is set between a write and the next read of replies.
	mustPoll bool

	clock    Clock
	window   *window
	requests *outstanding
	sender   *sender
	meter    *meter
}

func newOpenSchedule(cfg Config, lane int, clock Clock, w *window, requests *outstanding, sender *sender, m *meter, p pacing) *openSchedule {
	arrivals := newArrivals(cfg, lane)
	return &openSchedule{
		arrivals: arrivals, next: arrivals.next(), burst: cfg.Burst, rates: cfg.segments(), lanes: cfg.Lanes,
		coalescer: coalescer{maxDelay: p.maxCoalesce},
		clock:     clock, window: w, requests: requests, sender: sender, meter: m,
	}
}

func (o *openSchedule) nextDue() int64 { return o.window.origin + o.next }

func (o *openSchedule) send(now, end int64) (p pause, idle bool) {
	due := o.nextDue()
	if due >= end { // the window outlasts its last arrival
		return o.sendQueued(now, end), true
	}
	if writeAt := o.coalescer.writeAt(due, now, o.meter.service.shortest(), o.requests.len()); now < writeAt {
		o.mustPoll = false
		return o.sendQueued(now, writeAt), true
	}
	if o.mustPoll {
		// Reading replies takes time. The lane reads the clock again, so that it counts as lag.
		o.poll()
	} else {
		o.sendDue(now, end)
	}
	return pause{}, false
}

// sendDue offers the bursts whose time has come, and sends them in one write.
func (o *openSchedule) sendDue(now, end int64) {
	o.coalescer.writing(now, o.requests.len())
	due := o.nextDue()
	coalescedUntil := due + o.coalescer.maxDelay
	for n := 0; due <= now && due < end && (n < maxBatch || due < coalescedUntil); n += o.burst {
		o.offerBurst(due, now)
		o.next = o.arrivals.next()
		due, now = o.nextDue(), o.clock.Now()
	}
	o.sender.client.Flush()
	o.mustPoll = true
	if due <= now {
		// The lane lags. It reads replies all the same, or catching up would look like a slow system.
		o.poll()
	}
}

func (o *openSchedule) poll() {
	o.sender.client.Poll()
	o.mustPoll = false
}

// offerBurst submits, queues or drops each request that is scheduled at due.
func (o *openSchedule) offerBurst(due, now int64) {
	phase := o.window.phaseAt(due)
	o.meter.offered(phase, o.burst)
	if !o.sender.client.Ready() {
		o.offerWithoutLeader(due, now, phase)
		return
	}
	for i := range o.burst {
		if o.requests.full() {
			o.meter.dropped(atCap, o.burst-i, o.sender.ops.next.Kind, phase, due, now)
			return
		}
		id := o.requests.add(due, phase)
		if i > 0 {
			now = o.clock.Now()
		}
		// A request does not overtake those that back-pressure has queued.
		if o.requests.queue.len() > 0 || !o.submit(id, now) {
			o.enqueue(id, phase)
		}
	}
}

// offerWithoutLeader drops a burst, except for the reads that a follower can serve.
func (o *openSchedule) offerWithoutLeader(due, now int64, phase phase) {
	ops := o.sender.ops
	if !o.sender.acceptsWithoutLeader().includes(Read) {
		o.meter.dropped(noLeader, o.burst, ops.next.Kind, phase, due, now)
		return
	}
	for range o.burst {
		kind := ops.next.Kind
		if kind == Read && !o.requests.full() {
			id := o.requests.add(due, phase)
			if !o.submit(id, o.clock.Now()) {
				o.enqueue(id, phase)
			}
			continue
		}
		reason := noLeader
		if kind == Read {
			reason = atCap
		}
		o.meter.droppedOperation(reason, kind, phase, due, now)
		ops.advance()
	}
}

func (o *openSchedule) enqueue(id uint32, phase phase) {
	o.requests.queue.pushBack(id)
	o.meter.queued(phase)
}

// submit sends or sheds a request. It returns false under back-pressure.
func (o *openSchedule) submit(id uint32, now int64) bool {
	s := o.requests.slot(id)
	due, phase := s.due, s.phase // the client may complete the request, and free its slot, at once
	if o.sender.groups != nil && o.shed(id, now) {
		return true
	}
	if !o.sender.submit(id, now, due) {
		o.meter.refused()
		return false
	}
	o.meter.sent(phase, now-due)
	return true
}

// shed drops a request if its Raft group has no leader, or if the group is stalled while slots
// are scarce. One such group would otherwise take all slots, and cause drops in the healthy ones.
func (o *openSchedule) shed(id uint32, now int64) bool {
	groups, op := o.sender.groups, o.sender.ops.next
	var reason dropReason
	switch {
	case !groups.hasLeader(op.Key):
		reason = noLeader
	case groups.stalled(op.Key, now) && o.requests.overHalfFull():
		reason = atCap
	default:
		return false
	}
	s := o.requests.slot(id)
	o.meter.dropped(reason, 1, op.Kind, s.phase, s.due, now)
	groups.of(op.Key).count(s.phase, false)
	o.requests.release(id)
	o.sender.ops.redraw()
	return true
}

// sendQueued retries the requests that met back-pressure, in order, until the client refuses one.
func (o *openSchedule) sendQueued(now, until int64) pause {
	p, queue := pause{until: until}, &o.requests.queue
	if queue.len() == 0 {
		return p
	}
	began, accepts := now, anyKind
	if !o.sender.client.Ready() {
		accepts = o.sender.acceptsWithoutLeader()
	}
	for queue.len() > 0 && accepts.includes(o.sender.ops.next.Kind) {
		if p.afterSend {
			now = o.clock.Now()
		}
		if now-began >= maxSendTime {
			p.until = began
			break
		}
		id := queue.popFront()
		if !o.submit(id, now) {
			queue.pushFront(id)
			break
		}
		p.afterSend = true
	}
	if p.afterSend {
		o.sender.client.Flush()
	}
	return p
}

func (o *openSchedule) completed(id uint32, outcome Outcome, at int64) {
	s := o.requests.slot(id)
	if outcome != Unknown {
		o.coalescer.answered(s.sentAt)
	}
	if groups := o.sender.groups; groups != nil {
		groups.completed(s, s.phase, outcome, at)
	}
	o.requests.release(id)
}

// stop leaves the queue as it is: its requests have been offered, so the drain still sends them.
func (o *openSchedule) stop() {}

func (o *openSchedule) hasDueBefore(end int64) bool { return o.nextDue() < end }

func (o *openSchedule) dueBetween(from, to int64) int64 {
	return int64(scheduled(o.rates, from-o.window.origin, to-o.window.origin) / float64(o.lanes))
}

func (o *openSchedule) advance(by int64) {
	advance(o.rates, by)
	o.arrivals.shiftChangesEarlier(by)
}
