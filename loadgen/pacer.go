package loadgen

import "raftrig/internal/system/lanethread"

const (
	// maxSpinMargin covers the usual delay of a wakeup, which is tens of microseconds.
	maxSpinMargin = int64(40e3)
	// spinDivisor keeps a parked lane from spinning for more than a 20th of the time between two
	// arrivals, because the servers may share its core.
	spinDivisor = 20
	// maxWait bounds a parked wait, so that a lane notices Stop and its own stalls.
	maxWait = int64(10e6)
)

// pacing is how precisely a lane keeps to its schedule, at the cost of CPU time. The zero value
// spins, and sends every request exactly when it is due.
type pacing struct {
	// park blocks in the client until a reply comes or a request is due, instead of polling.
	park bool
	// spinMargin is how long before a request is due a parked lane wakes, to spin for the rest.
	spinMargin int64
	// maxCoalesce is the longest delay of a [coalescer].
	maxCoalesce int64
}

func pacingOf(c Config) pacing {
	p := pacing{park: c.Pace == Park, spinMargin: maxSpinMargin}
	if p.park && c.Mode == Open {
		gap := int64(c.Burst) * int64(c.Lanes) * second / c.PeakRate()
		p.spinMargin, p.maxCoalesce = min(maxSpinMargin, gap/spinDivisor), maxCoalesce
	}
	return p
}

// pacer spends a lane's time between sends, and notices when the lane's thread was not running.
type pacer struct {
	pacing
	thread lanethread.Thread

	// expectedAt is when the lane should read the clock again, at the latest.
	expectedAt int64
	// inFlight is how many requests were outstanding when the last wait began.
	inFlight int
	// idleTime sums the polls that neither followed a send nor found a reply. A spinning lane
	// always uses a whole core, so only this shows how busy it is.
	idleTime int64
	// idleSince is when such a poll began, until the clock is read again. Otherwise it is 0.
	idleSince int64
}

func (p *pacer) start(origin int64) { p.expectedAt = origin }

// wait lets the client deliver replies. It polls once, or parks until a reply comes, the pause
// is about to end, or wakeBy.
func (p *pacer) wait(client Client, now int64, pause pause, wakeBy int64, inFlight int) {
	p.inFlight = inFlight
	if inFlight == 0 && pause.until-now > lanethread.YieldTime {
		p.thread.Idle(now)
	}
	if p.park {
		if until := min(pause.until-p.spinMargin, wakeBy, now+maxWait); until > now {
			p.expectedAt = until
			client.Wait(until)
			return
		}
	}
	if client.Poll() == 0 && !pause.afterSend {
		p.idleSince = now
	}
}

// windowOpened makes the idle time count from now on.
func (p *pacer) windowOpened() { p.idleTime = 0 }

// detectStall is called with each reading of the clock in the lane's loop. It reports whether the lane
// has stalled before it, and since when.
func (p *pacer) detectStall(now int64) (since int64, stalled bool) {
	since, p.expectedAt = p.expectedAt, now
	if p.idleSince > 0 {
		p.idleTime += now - p.idleSince
		p.idleSince = 0
	}
	return since, now-since > awayAfter
}
