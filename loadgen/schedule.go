package loadgen

// schedule decides when a lane's requests are sent. The two kinds of load are [openSchedule] and
// [closedSchedule]. All times are nanoseconds of the lane's clock.
type schedule interface {
	// send sends the requests that are due at now and were scheduled before end. If idle is false,
	// the lane reads the clock and calls it again without waiting.
	send(now, end int64) (p pause, idle bool)
	// sendQueued sends only requests that wait in the queue. The pause ends at until or earlier.
	sendQueued(now, until int64) pause
	// completed takes back the slot of a request that has ended.
	completed(id uint32, outcome Outcome, at int64)
	// stop is called once, when the drain begins.
	stop()

	// hasDueBefore reports whether a request that is scheduled before end has yet to be offered.
	hasDueBefore(end int64) bool
	// dueBetween is the expected number of this lane's requests that are scheduled in an interval.
	dueBetween(from, to int64) int64
	// advance moves the coming changes of the rate forward, because the warm-up has been shortened.
	advance(by int64)
}

// pause is a time in which a schedule has nothing to send.
type pause struct {
	// until may have passed already. The lane then only polls for replies.
	until int64
	// afterSend means that requests have just been sent, so the time up to here was not idle.
	afterSend bool
}

// maxSendTime bounds how long a lane sends from its queue before it reads replies. A thousand
// large requests take long enough to delay those, and to look like a stall of the lane.
const maxSendTime = int64(5e6)
