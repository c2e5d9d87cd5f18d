package loadgen

import (
	"cmp"
	"slices"

	"raftrig/internal/text/secret"
	"raftrig/record"
)

// maxEvents bounds the events that a lane records.
const maxEvents = 100

// meter turns what happens to a lane's requests into measurements. It decides nothing about the load.
//
// Each offered request ends in exactly one way: dropped by the rig, acknowledged, failed or
// unanswered. Counters and histograms go by the request's [phase], and the per-second series by
// the time of each event.
type meter struct {
	lane     int
	openLoop bool
	sizeMix  *record.SizeMix
	sizes    []int // of that mix, if any
	window   *window

	rec      *recorder
	witness  *witness   // nil without a history
	endings  *endings   // nil unless every request is kept
	verbs    *verbMeter // nil without a workload
	samples  Samples
	progress laneProgress
	service  serviceTimes

	// lastReply is when the system last answered; at first, the origin.
	lastReply int64
	// ackedAtOpen and ackedInWindow count acknowledgements by their own time, not by their request's phase.
	ackedAtOpen, ackedInWindow int64
	// errorText is what [Wiring.Explain] has given for the next completion.
	errorText string
}

func newMeter(c Config, lane int, w *window) *meter {
	m := &meter{
		lane: lane, openLoop: c.Mode == Open, sizeMix: c.Sizes, sizes: c.Sizes.Sizes(), window: w,
		rec: newRecorder(c), witness: newWitness(c), endings: newEndings(c), samples: newSamples(c),
	}
	if c.Workload != "" {
		m.verbs = newVerbMeter(m.rec, m.witness)
	}
	return m
}

// The course of the run.

func (m *meter) start(origin int64) {
	m.lastReply = origin
	m.rec.events = nil // those of connecting
}

// warmingUp is called on each tick up to the one that opens the window.
func (m *meter) warmingUp(now int64) {
	m.progress.publish(now, m.rec.acked())
	if w := m.window; m.witness != nil { // the history must have room for a warm-up that goes on
		m.witness.ends = max(m.witness.ends, min(now, w.from)-w.origin+w.length)
	}
}

func (m *meter) windowOpened(inFlight int) {
	m.rec.backlog = int64(inFlight)
	m.ackedAtOpen = m.rec.acked()
	m.samples.asked = 0
}

func (m *meter) windowClosed() { m.ackedInWindow = m.rec.acked() - m.ackedAtOpen }

func (m *meter) finish(now int64) {
	m.rec.roll(int((now-m.window.origin)/second), 0)
	m.rec.carriedOver = m.rec.windows[measure].OK - m.ackedInWindow
}

// A request on its way to the client.

func (m *meter) offered(p phase, n int) {
	m.rec.windows[p].Offered += int64(n)
	m.rec.row.offered += int64(n)
}

// dropReason is why the rig did not send a request of an open loop.
type dropReason uint8

const (
	noLeader dropReason = iota
	atCap               // of the requests in flight
)

// dropped counts n requests that were dropped before they were given an operation. nextKind is
// that of the next operation, and stands in for theirs.
func (m *meter) dropped(why dropReason, n int, nextKind Kind, p phase, due, now int64) {
	if why == noLeader {
		m.rec.windows[p].DroppedNoLeader += int64(n)
	} else {
		m.rec.windows[p].DroppedCap += int64(n)
	}
	m.rec.row.dropped += int64(n)
	m.keepEndings(n, nextKind, due, now, false)
}

// droppedOperation counts a dropped request whose kind is known.
func (m *meter) droppedOperation(why dropReason, kind Kind, p phase, due, now int64) {
	m.dropped(why, 1, kind, p, due, now)
	if p == measure {
		m.rec.droppedByKind[kind]++
	}
}

// refused counts each attempt that meets back-pressure, and queued each request that it delays.
func (m *meter) refused() { m.rec.backpressure++ }

func (m *meter) queued(p phase) {
	if p == measure {
		m.rec.waited++
	}
}

// sent counts a request that the client has accepted, with its schedule lag.
func (m *meter) sent(p phase, lag int64) {
	rec := m.rec
	rec.row.sent++
	rec.row.lagMax = max(rec.row.lagMax, lag)
	if p == measure {
		rec.lagMax = max(rec.lagMax, lag)
		if rec.cur.Lag.RecordValue(lag) != nil {
			rec.beyond(rec.cur.Lag, lag)
		}
	}
}

// acknowledgedOrder is the highest position in the system's order of writes that the history has.
func (m *meter) acknowledgedOrder() uint64 {
	if m.witness == nil {
		return 0
	}
	return m.witness.order
}

// The end of a request.

func (m *meter) completed(s *slot, c *Completion) {
	if m.witness != nil {
		m.addToHistory(s, c)
	}
	if m.endings != nil {
		m.keepEndings(1, s.kind, s.due, c.At, c.Outcome == OK)
	}
	if s.verb != 0 && s.phase == measure {
		m.verbs.completed(s, c)
	}
	if c.Outcome == OK {
		m.acknowledged(s, c)
	} else {
		m.unserved(s, c)
	}
	if c.Outcome != Unknown {
		m.noReplyUntil(c.At)
		m.lastReply = c.At
	}
}

// acknowledged records a request's latency, and its service time, which starts at the send.
func (m *meter) acknowledged(s *slot, c *Completion) {
	rec, latency, serviceTime := m.rec, c.At-s.start, c.At-s.sentAt
	rec.windows[s.phase].OK++
	if s.kind == Read || c.Conflict {
		rec.ackedReads++
	}
	rec.row.ok++
	rec.row.sum += latency
	rec.row.max = max(rec.row.max, latency)
	m.progress.latency += latency
	m.service.observe(s.kind, serviceTime)
	if s.phase != measure {
		return
	}
	if c.Stages != nil {
		m.samples.note(s, latency, *c)
	}
	latencies, serviceTimes := rec.cur.Latency, rec.cur.Service
	if s.kind == Read {
		latencies, serviceTimes = m.countRead(c, latency), rec.cur.readService
	} else if m.sizes != nil {
		latencies = rec.cur.breakdown.bySize[m.sizeIndex(s)]
	}
	rec.latencyMax = max(rec.latencyMax, latency)
	if latencies.RecordValue(latency) != nil {
		rec.beyond(latencies, latency)
	}
	if m.openLoop { // a closed loop reports its latency as both
		rec.serviceMax = max(rec.serviceMax, serviceTime)
		if serviceTimes.RecordValue(serviceTime) != nil {
			rec.beyond(serviceTimes, serviceTime)
		}
	}
}

// countRead counts an answered read of the measured window, and returns the histogram for its latency.
func (m *meter) countRead(c *Completion, latency int64) *Histogram {
	rec := m.rec
	if c.Value == 0 {
		rec.missedReads++
	}
	if c.Node == 0 || c.Node > MaxReader {
		return rec.cur.reads
	}
	node := c.Node - 1
	rec.served[node].reads++
	rec.served[node].latencyUS += microseconds(latency)
	if b := rec.cur.breakdown; b != nil && b.byNode[node] != nil {
		return b.byNode[node]
	}
	return rec.cur.reads
}

// unserved counts a request that ended without an acknowledgement. It has no latency, and the
// percentiles rank it above all requests that have one.
func (m *meter) unserved(s *slot, c *Completion) {
	counters, text := &m.rec.windows[s.phase], "no reason was given"
	switch {
	case c.Outcome == Failed:
		counters.Failed++
		m.rec.row.failed++
	case m.window.stage == finished:
		counters.Unanswered++
		counters.NoReply++
		text = "no reply by the end of the run"
	default: // lost with its connection or its leader
		counters.Unanswered++
		counters.Lost++
		m.rec.row.lost++
	}
	at := m.seconds(c.At)
	m.rec.errors.add(record.RequestError{Text: cmp.Or(m.errorText, text), Outcome: c.Outcome.String(), Count: 1, FirstS: at, LastS: at})
	m.errorText = ""
	switch {
	case s.phase != measure:
	case s.kind == Read:
		m.rec.unservedReads++
	case m.sizes != nil:
		m.rec.unservedSizes[m.sizeIndex(s)]++
	}
}

// abandoned counts a request that is still outstanding when the client has been closed.
func (m *meter) abandoned(s *slot, now int64) {
	if s.state == slotInFlight {
		m.clientViolation() // Close must end every request that Submit has accepted
		if m.witness != nil {
			m.addToHistory(s, &Completion{Outcome: Unknown, At: never})
		}
	}
	if s.kind == Read && s.phase == measure {
		m.rec.unservedReads++
	}
	m.keepEndings(1, s.kind, s.due, now, false)
	m.rec.windows[s.phase].Unanswered++
	m.rec.windows[s.phase].NoReply++
}

// threadWaited records the part within the window of a closed loop's wait from due to end. From
// start on, its request was in flight or blocked by back-pressure.
func (m *meter) threadWaited(due, start, end int64) {
	if from := m.window.from; end > from {
		m.rec.waits.add(microseconds(end - max(due, from)))
		m.rec.waits.outstanding += microseconds(end - max(start, from))
	}
}

func (m *meter) addToHistory(s *slot, c *Completion) {
	origin := m.window.origin
	m.witness.note(s, c, s.sentAt-origin, c.At-origin)
}

func (m *meter) keepEndings(n int, kind Kind, due, at int64, ok bool) {
	if m.endings != nil {
		m.endings.add(n, newEnding(kind, due-m.window.origin, at-m.window.origin, ok))
	}
}

// sizeIndex returns the position of a write's size in the mix.
func (m *meter) sizeIndex(s *slot) int { return slices.Index(m.sizes, pickSize(m.sizeMix, s.number)) }

// What concerns no single request.

// awaitsWatchEvents reports whether an acknowledged write has yet to reach its watcher.
func (m *meter) awaitsWatchEvents() bool { return m.rec.verbs.awaited > 0 }

// beginSecond completes the per-second series up to that second.
func (m *meter) beginSecond(second, inFlight int) { m.rec.roll(second, int64(inFlight)) }

// noReplyUntil keeps the longest time without a reply that ends after the warm-up. It includes
// times in which nothing could be sent.
func (m *meter) noReplyUntil(t int64) {
	rec, w := m.rec, m.window
	if t-m.lastReply > rec.silentTo-rec.silentFrom && t >= w.from {
		rec.silentFrom, rec.silentTo = m.lastReply-w.origin, t-w.origin
	}
}

// laneStalled records that the lane did not run from from to resumed, of which the part up to to
// is in the window. That delayed the requests in flight, and those that were due meanwhile.
func (m *meter) laneStalled(from, to, resumed, inFlight, due int64) {
	a := &m.rec.away
	a.total += to - from
	a.longest = max(a.longest, to-from)
	a.held += inFlight
	a.due += due
	if m.endings != nil {
		m.endings.addAway(m.lane, from-m.window.origin, resumed-m.window.origin)
	}
}

// clientViolation counts a breach of the contract of [Client].
func (m *meter) clientViolation() { m.rec.violations++ }

func (m *meter) event(e record.Event, clock Clock) {
	if len(m.rec.events) == maxEvents {
		m.rec.eventsLeftOff++
		return
	}
	e.AtS, e.Lane, e.Text = m.seconds(clock.Now()), m.lane, secret.Quoted(e.Text)
	m.rec.events = append(m.rec.events, e)
}

// seconds converts a time of the clock to one of the record.
func (m *meter) seconds(t int64) float64 { return float64(t-m.window.origin) / 1e9 }
