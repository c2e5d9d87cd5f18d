package loadgen

import "raftrig/record"

// closedSchedule is a closed loop: each slot stands for one thread of THREADS, whose next request
// is due when its previous one ends. Nothing is dropped, and a slow system is offered less.
//
// A request's latency starts when it is sent, plus the time for which back-pressure has blocked
// it, as a blocking write would measure it. That is subject to coordinated omission: a stall delays
// only one request per thread. The schedule therefore also records each thread's [waits].
type closedSchedule struct {
	started bool
	blocked backPressure
	// blockedWhenDue is what that clock read when each slot's request became due.
	blockedWhenDue []int64
	size           int // of a write; with a mix of sizes, the largest
	sizes          *record.SizeMix

	clock    Clock
	window   *window
	requests *outstanding
	sender   *sender
	meter    *meter
}

func newClosedSchedule(cfg Config, clock Clock, w *window, requests *outstanding, sender *sender, m *meter) *closedSchedule {
	return &closedSchedule{
		blockedWhenDue: make([]int64, len(requests.slots)), size: cfg.Size, sizes: cfg.Sizes,
		clock: clock, window: w, requests: requests, sender: sender, meter: m,
	}
}

// send sends the requests that are due, in order, until the client refuses one or end has come.
func (c *closedSchedule) send(now, end int64) (p pause, idle bool) {
	if !c.started {
		return c.start(now)
	}
	p.until = end
	queue, ops := &c.requests.queue, c.sender.ops
	if queue.len() == 0 {
		return p, true
	}
	accepts := anyKind
	if !c.sender.client.Ready() {
		accepts = c.sender.acceptsWithoutLeader()
	}
	if !accepts.includes(ops.next.Kind) {
		c.blocked.stop(now) // the wait for a leader is schedule lag, not latency
		return p, true
	}
	batch := transmission{began: now}
	for queue.len() > 0 && accepts.includes(ops.next.Kind) {
		if p.afterSend {
			now = c.clock.Now()
			c.blocked.add(batch.advance(now))
		}
		if now-batch.began >= maxSendTime {
			p.until = batch.began
			break
		}
		if now >= end {
			break
		}
		id, kind, number := queue.popFront(), ops.next.Kind, ops.next.Number
		if !c.submit(id, now) {
			queue.pushFront(id)
			// The connection is full, so the rest could not have been sent during this batch either.
			c.blocked.add(batch.remainder(now))
			break
		}
		if kind == Write && c.size >= minTransmitted {
			batch.add(sizeOf(c.size, c.sizes, number))
		}
		p.afterSend = true
	}
	if p.afterSend {
		c.sender.client.Flush()
	}
	return p, true
}

// start makes every thread's first request due at the origin.
func (c *closedSchedule) start(now int64) (p pause, idle bool) {
	if now < c.window.origin {
		return pause{until: c.window.origin}, true
	}
	c.started = true
	c.requests.queueAll(c.window.origin)
	return pause{}, false
}

// sendQueued serves the drain, whose queue has a request only if the reply before it was read
// within the window and delivered after it.
func (c *closedSchedule) sendQueued(now, until int64) pause {
	p, _ := c.send(now, never)
	p.until = min(p.until, until)
	return p
}

// submit sends a request. It returns false under back-pressure.
func (c *closedSchedule) submit(id uint32, now int64) bool {
	s := c.requests.slot(id)
	due, phase := s.due, c.window.phaseAt(now) // the send decides whether it is measured
	s.phase = phase
	start := now - min(max(0, now-due), c.blockedSinceDue(id, now))
	groups := c.sender.groups
	if groups != nil && !groups.steer(c.sender.ops, phase) || !c.sender.submit(id, now, start) {
		c.meter.refused()
		c.blocked.start(now)
		return false
	}
	c.blocked.stop(now)
	c.meter.offered(phase, 1)
	c.meter.sent(phase, start-due)
	return true
}

func (c *closedSchedule) blockedSinceDue(id uint32, now int64) int64 {
	return max(0, c.blocked.read(now)-c.blockedWhenDue[id])
}

// completed makes the thread's next request due.
func (c *closedSchedule) completed(id uint32, outcome Outcome, at int64) {
	s, end := c.requests.slot(id), c.window.end()
	if groups := c.sender.groups; groups != nil {
		phase := s.phase
		if outcome != OK && at >= c.window.from {
			// A group that has held its threads since the warm-up was offered nothing in the
			// window, and would otherwise seem to have no errors.
			phase = measure
		}
		groups.completed(s, phase, outcome, at)
	}
	c.meter.threadWaited(s.due, s.start, min(at, end))
	if at >= end || c.window.stage == finished {
		c.requests.release(id)
		return
	}
	c.blockedWhenDue[id] = c.blocked.read(at)
	c.requests.requeue(id, at)
}

// stop withdraws the requests that are due. They were never offered, but their threads have waited.
func (c *closedSchedule) stop() {
	end := c.window.end()
	for c.requests.queue.len() > 0 {
		id := c.requests.queue.popFront()
		c.meter.threadWaited(c.requests.slot(id).due, end-c.blockedSinceDue(id, end), end)
		c.requests.release(id)
	}
}

// hasDueBefore concerns only the first requests, which are due at the origin.
func (c *closedSchedule) hasDueBefore(end int64) bool { return !c.started && c.window.origin < end }

// A closed loop has no rate.

func (c *closedSchedule) dueBetween(_, _ int64) int64 { return 0 }
func (c *closedSchedule) advance(int64)               {}
