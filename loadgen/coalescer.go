package loadgen

const (
	// maxCoalesce bounds how long a request that is due waits for others to share its write.
	maxCoalesce = int64(400e3)
	// coalesceDivisor keeps that delay within a 16th of the service time, so that it is small
	// in the latency that is measured.
	coalesceDivisor = 16
	// sparseGap is a time between two writes that is long enough for the servers to run.
	sparseGap = int64(200e3)
)

// coalescer delays an open loop's writes slightly, so that several requests share one, like
// Nagle's algorithm. A write costs the host about 10 us whatever it holds, and each wakeup of a
// parked lane takes a core from a server. The delay counts as schedule lag and as latency.
type coalescer struct {
	maxDelay  int64 // 0 turns coalescing off
	lastWrite int64
	// unansweredSince is since when the lane has been writing densely without getting a reply.
	unansweredSince int64
}

// writeAt returns when to send a request that is due, given the typical service time.
func (c *coalescer) writeAt(due, now, serviceTime int64, inFlight int) int64 {
	if inFlight > 0 {
		// A real-time lane that writes each request by itself may never sleep, and then starves the
		// servers on its core. No reply would come to raise the service time, so the wait counts too.
		serviceTime = max(serviceTime, now-c.unansweredSince)
	}
	delay := min(c.maxDelay, serviceTime/coalesceDivisor)
	// A request that the last write left behind has been waiting since it was due.
	return max(due, min(c.lastWrite, due)+delay)
}

// writing is called before each write.
func (c *coalescer) writing(now int64, inFlight int) {
	if inFlight == 0 || now-c.lastWrite > sparseGap {
		c.unansweredSince = now
	}
	c.lastWrite = now
}

// answered is called with the time at which an answered request was sent.
func (c *coalescer) answered(sentAt int64) { c.unansweredSince = max(c.unansweredSince, sentAt) }
