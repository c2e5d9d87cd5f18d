package loadgen

import (
	"math"
	"sync/atomic"

	"raftrig/internal/system/lanethread"
	"raftrig/internal/text/secret"
	"raftrig/internal/workload"
	"raftrig/record"
)

const (
	// spinMargin is how long before an instant a parked lane wakes at most to spin the
	// rest. A thread that slept is late by tens of microseconds, by more than
	// that when its core was given away. Where instants are close to each other it spins
	// for a 20th of the time between them: the core is the servers' too.
	spinMargin = int64(40e3)
	// gather bounds for how long a parked lane lets requests that are due wait for others
	// to go with. Each write costs the host some 10 us, whatever is in it, and each time
	// the lane wakes a server loses its core. It waits for a 16th of the usual service time
	// at most, so that this is small in what it measures.
	gather = int64(400e3)
	// sparse is a gap between two writes that leaves the servers time to run.
	sparse = int64(200e3)
	// most requests go together, before replies are read, unless more fall due within gather.
	most = 100
	// longestSend bounds how long a lane sends a backlog before it reads replies. A thousand
	// large requests take long enough to delay those, and to count as a stall.
	longestSend = int64(5e6)
	// longestWait bounds a wait, so that a lane notices Stop, and that it was away.
	longestWait = int64(10e6)
	// maxEvents bounds what a lane's client notes.
	maxEvents = 100
	// never is a time that does not come.
	never = int64(math.MaxInt64)
)

// slot is the state of one outstanding request.
type slot struct {
	due  int64 // the scheduled instant; in closed mode, the reply before
	sent int64 // when it was handed to the client
	// blocked is how long a closed loop's request waited for back-pressure to end. Until it is
	// sent, it is the lane's total of that when the request became due.
	blocked int64
	number  uint64 // of its write
	after   uint64 // the last place in the order that had been acknowledged when it was sent
	key     uint32
	kind    Kind
	verb    workload.Verb
	window  uint8
	state   state
}

type state uint8

const (
	idle    state = iota
	waiting       // for the client to accept it
	sent          // accepted, not yet completed
)

// halt is how a run ends before its time. Both are times of the lanes' clock,
// never until asked for.
type halt struct {
	stop  atomic.Int64          // nothing is sent from here on
	abort atomic.Int64          // the drain ends here
	fault atomic.Pointer[error] // why a client ended the run
	// saved is by how many nanoseconds the window opens before Config.Warmup is over.
	saved atomic.Int64

	others []Other // which end with it
}

// end the sending at now, and with abort the drain too. False: it had ended before.
func (h *halt) end(now int64, abort bool) bool {
	first := h.stop.CompareAndSwap(never, now)
	if abort {
		h.abort.CompareAndSwap(never, now)
	}
	if first || abort {
		for _, o := range h.others {
			go o.Stop(abort) // a lane may have called, and waits for nobody
		}
	}
	return first
}

// fail ends the run for this reason, if it is the first.
func (h *halt) fail(now int64, err error) {
	if h.fault.CompareAndSwap(nil, &err) {
		h.end(now, true)
	}
}

func newHalt(others []Other) *halt {
	h := &halt{others: others}
	h.stop.Store(never)
	h.abort.Store(never)
	return h
}

// lane sends its share of the schedule and reads the replies, on one
// goroutine, with one client.
type lane struct {
	cfg    Config
	number int
	clock  Clock
	client Client
	can    ClientCapabilities
	halt   *halt
	rec    *recorder
	thread lanethread.Thread

	origin  int64    // the run's first instant
	from    int64    // the measured window opens
	to      int64    // and closes
	rollAt  int64    // the current second ends
	margin  int64    // a parked lane spins that long before an instant
	gather  int64    // and lets requests wait for others that long at most
	usual   [2]int64 // about the median of the service times, by Kind
	opened  bool     // the measured window has opened
	over    bool     // it has closed
	closing bool     // the drain has ended
	heard   int64    // the last reply; at first, the run's first instant
	oldest  int64    // in an open loop, since when requests have been outstanding and writes dense
	// ackedBefore is how many requests were acknowledged when the window opened.
	ackedBefore int64
	// ackedInWindow is how many more were when it closed.
	ackedInWindow int64
	lookBy        int64 // a lane that reads the clock later has been away
	unfinished    bool  // submitPending has more to send, so rest must not wait
	held          int   // requests that were outstanding when it last polled or waited
	// spare is how long polls took in the measured window that brought no reply, with
	// nothing sent before; spareFrom is when such a one began, until the clock is read
	// again, else 0.
	spare, spareFrom int64
	sent             bool

	// ops is what the next request does; it is used up when the client has
	// taken it.
	ops *operations
	// witness is nil in a run without a history.
	witness *witness
	rates   []segment
	endings *endings // nil where they are not kept
	samples Samples
	sizes   []int              // of the mix, if any
	watched map[uint64]watched // by the write's number

	slots []slot
	free  fifo // ids
	// turns: each id has its turn, and with it each connection, to which requests
	// belong by their ids. Else the one used last is used again, which is in the
	// cache: over one connection, and where each request has its own.
	turns bool
	// pending ids wait for Submit, first in first out: in open mode those that
	// met back-pressure, in closed mode every chain whose reply has come.
	pending fifo

	groups   *laneGroups  // nil with one Raft group
	blocking backPressure // of a closed loop
	schedule *schedule    // nil in a closed loop
	progress laneProgress

	stalls stallDetector // unused without its report

	// hooks of the run; they may be nil.
	onSecond func()
	onOpen   func()
	onClose  func()

	reason string // see Wiring.Explain
}

func newLane(cfg Config, number int, clock Clock, h *halt) *lane {
	n := cfg.share(cfg.Outstanding(), number)
	l := &lane{
		cfg: cfg, number: number, clock: clock, halt: h, margin: spinMargin,
		rec:     newRecorder(cfg),
		slots:   make([]slot, n),
		free:    newFIFO(n),
		pending: newFIFO(n),
		turns:   cfg.Conns > cfg.Lanes && cfg.Conns < cfg.Outstanding(),
		ops:     newOperations(cfg, number),
		groups:  newLaneGroups(cfg, n),
		witness: newWitness(cfg),
		rates:   cfg.segments(),
		endings: newEndings(cfg),
		samples: newSamples(cfg),
		sizes:   cfg.Sizes.Sizes(),
		watched: map[uint64]watched{},
	}
	for id := n - 1; id >= 0; id-- {
		l.free.push(uint32(id))
	}
	if cfg.Mode == Open && cfg.Pace == Park {
		l.margin = min(spinMargin, int64(cfg.Burst)*int64(cfg.Lanes)*second/cfg.PeakRate()/20)
		l.gather = gather
	}
	return l
}

// run from origin to the end of the drain. It returns when the client is
// closed, with how long the drain took.
func (l *lane) run(origin int64) (drained int64) {
	l.origin = origin
	l.from = origin + l.cfg.Warmup.Nanoseconds()
	l.to = l.from + l.cfg.Measure.Nanoseconds()
	l.rollAt = origin + second
	l.heard, l.lookBy = origin, origin+awayAfter
	l.rec.events = nil // of the way to here
	if l.cfg.Mode == Open {
		l.schedule = newSchedule(l.cfg, l.number)
		l.open(l.schedule)
	} else {
		l.closed()
	}
	l.closeWindow()
	l.silent(l.end())
	drained = l.drain()
	if l.groups != nil {
		l.groups.findWorst(&l.rec.groups)
	}
	l.rec.carriedOver = l.rec.windows[measure].OK - l.ackedInWindow
	return drained
}

// closeWindow ends the measured window, once.
func (l *lane) closeWindow() {
	if l.over {
		return
	}
	l.over = true
	if l.onClose != nil {
		l.onClose()
	}
	if l.opened {
		l.ackedInWindow = l.acked() - l.ackedBefore
	}
	l.opened = true // a window that Stop came before does not open in the drain
}

// acked is how many requests were acknowledged so far, whichever window they are of.
func (l *lane) acked() int64 { return l.rec.windows[warmup].OK + l.rec.windows[measure].OK }

// end of sending: the end of the window, or Stop.
func (l *lane) end() int64 { return min(l.to, l.halt.stop.Load()) }

// tick notices the boundaries that now has crossed.
func (l *lane) tick(now int64) {
	if now > l.lookBy {
		l.back(now)
	}
	l.lookBy = now + awayAfter
	l.thread.Tick(now)
	if l.spareFrom > 0 {
		l.spare += now - l.spareFrom
		l.spareFrom = 0
	}
	if !l.opened {
		l.warm(now)
	}
	if now >= l.rollAt {
		s := (now - l.origin) / second
		l.rec.roll(int(s), int64(l.inflight()))
		l.rollAt, l.stalls.count = l.origin+(s+1)*second, 0
		if l.onSecond != nil {
			l.onSecond()
		}
	}
}

// open sends each burst at its instant.
func (l *lane) open(s *schedule) {
	next := l.origin + s.next()
	wrote := int64(0)
	polled := true // since then
	for {
		end := l.end()
		if next >= end {
			// The window may stay open for longer than the last instant.
			l.restUntil(end)
			return
		}
		now := l.clock.Now()
		l.tick(now)
		if now >= end {
			l.closeWindow() // the lane still sends what it owes, but later replies are no throughput
		}
		// What the last write left behind has been waiting since it was due.
		if t := max(next, min(wrote, next)+l.gathers(now)); now < t {
			if l.inflight() == 0 && t-now > lanethread.YieldTime {
				l.thread.Idle(now)
			}
			l.submitPending(now, never)
			l.rest(now, t)
			polled = true
			continue
		}
		if !polled {
			l.client.Poll()
			polled = true
			continue // reading replies takes time, which is the burst's lag
		}
		if l.inflight() == 0 || now-wrote > sparse {
			l.oldest = now
		}
		wrote = now
		gathered := next + l.gather
		for n := 0; next <= now && next < end && (n < most || next < gathered); n += l.cfg.Burst {
			l.issue(next, now)
			next = l.origin + s.next()
			now = l.clock.Now()
		}
		l.client.Flush()
		// The rig is behind. Replies are read all the same, or catching up would look
		// like a slow system.
		if polled = next <= now; polled {
			l.client.Poll()
		}
	}
}

// gathers is for how long requests that are due may wait for others just now.
//
// The age of the outstanding requests counts as a service time. A real-time lane that writes each
// request by itself may never sleep, and then starves the servers on its core. No reply would come
// to raise the usual time.
func (l *lane) gathers(now int64) int64 {
	usual := l.usual[Write]
	if reads := l.usual[Read]; reads > 0 && (usual == 0 || reads < usual) {
		usual = reads
	}
	if l.inflight() > 0 {
		usual = max(usual, now-l.oldest)
	}
	return min(l.gather, usual/16)
}

// issue the burst of instant t, for the next Flush to send.
func (l *lane) issue(t, now int64) {
	w := l.window(t)
	count := &l.rec.windows[w]
	row := l.rec.row
	burst := int64(l.cfg.Burst)
	count.Offered += burst
	row.offered += burst
	if !l.client.Ready() {
		if l.readsWithoutLeader() {
			l.issueReads(t, now, w)
			return
		}
		count.DroppedNoLeader += burst
		row.dropped += burst
		l.ended(l.ops.next.Kind, burst, t, now, false)
		return
	}
	for j := int64(0); j < burst; j++ {
		n := l.free.len()
		if n == 0 {
			count.DroppedCap += burst - j
			row.dropped += burst - j
			l.ended(l.ops.next.Kind, burst-j, t, now, false)
			break
		}
		id := l.take()
		l.slots[id] = slot{due: t, window: w, state: waiting}
		if j > 0 {
			now = l.clock.Now()
		}
		// Behind those that wait already: a request does not overtake.
		if l.pending.len() > 0 || !l.submit(id, now) {
			l.pending.push(id)
			if w == measure {
				l.rec.waited++
			}
		}
	}
}

// inflight counts the requests that are outstanding or wait to be sent.
func (l *lane) inflight() int { return len(l.slots) - l.free.len() }

// take a free id.
func (l *lane) take() uint32 {
	if !l.turns {
		return l.free.last()
	}
	id := l.free.front()
	l.free.pop()
	return id
}

// submit request id; false is back-pressure.
func (l *lane) submit(id uint32, now int64) bool {
	if l.groups != nil && l.cfg.Mode == Open && l.shed(id, now) {
		return true
	}
	steered := l.groups == nil || l.cfg.Mode == Open || l.steer(l.slots[id].window)
	s := &l.slots[id]
	due, w := s.due, s.window
	// Before the call, for a client may complete the request within it.
	blockedBefore := s.blocked
	blocked := max(0, min(now-due, l.blocking.until(now)-blockedBefore))
	s.sent, s.state, s.blocked = now, sent, blocked
	op := l.ops.next
	op.Timed = op.Kind == Write && l.samples.has(op.Number)
	s.kind, s.verb, s.key, s.number = op.Kind, op.Verb, uint32(op.Key), op.Number
	if l.witness != nil {
		s.after = l.witness.order
	}
	var taken bool
	switch {
	case l.groups != nil:
		l.groups.sent(op.Key, now)
		if taken = steered && l.client.Submit(id, op); !taken {
			l.groups.refused(op.Key)
		}
	case op.Verb != 0 && w == measure:
		taken = l.submitVerb(id, op)
	default:
		taken = l.client.Submit(id, op)
	}
	if !taken {
		s.state, s.blocked = waiting, blockedBefore
		l.rec.backpressure++
		if l.cfg.Mode == Closed {
			l.blocking.begin(now)
		}
		return false
	}
	l.blocking.end(now)
	if op.Timed {
		l.samples.asks()
	}
	l.ops.advance()
	row := l.rec.row
	if l.cfg.Mode == Closed {
		l.rec.windows[w].Offered++
		row.offered++
	}
	row.sent++
	lag := now - due - blocked
	row.lagMax = max(row.lagMax, lag)
	if w == measure {
		l.rec.record(l.rec.cur.Lag, lag, &l.rec.lagMax)
	}
	return true
}

// submitPending tries those that wait, in order, until one meets
// back-pressure or longestSend has passed; in closed mode none is sent from end on.
// now has just been read.
func (l *lane) submitPending(now, end int64) {
	if l.pending.len() == 0 {
		return
	}
	onlyReads := !l.client.Ready()
	if onlyReads && (l.ops.next.Kind == Write || !l.readsWithoutLeader()) {
		l.blocking.end(now) // a wait for a leader is lag
		return
	}
	any, batch := false, transmission{began: now}
	for l.pending.len() > 0 && (!onlyReads || l.ops.next.Kind == Read) {
		id := l.pending.front()
		if any {
			now = l.clock.Now()
			l.blocking.total += batch.advance(now)
		}
		if l.unfinished = now-batch.began >= longestSend; l.unfinished {
			break
		}
		if l.cfg.Mode == Closed {
			if now >= end {
				break
			}
			// The send decides the window.
			l.slots[id].window = l.window(now)
		}
		l.pending.pop()
		op := l.ops.next
		if !l.submit(id, now) {
			l.pending.unpop()
			if l.cfg.Mode == Closed { // those behind could not have been sent meanwhile either
				l.blocking.total += now - batch.began - batch.counted
			}
			break
		}
		if l.cfg.Mode == Closed && op.Kind == Write {
			batch.add(sizeOf(l.cfg.Size, l.cfg.Sizes, op.Number))
		}
		any = true
	}
	if l.sent = any; any {
		l.client.Flush()
	}
}

// closed keeps every chain going until the window closes.
func (l *lane) closed() {
	l.restUntil(l.origin)
	for l.free.len() > 0 {
		id := l.free.last()
		l.slots[id] = slot{due: l.origin, state: waiting}
		l.pending.push(id)
	}
	for {
		end := l.end()
		now := l.clock.Now()
		l.tick(now)
		if now >= end {
			return
		}
		l.submitPending(now, end)
		l.rest(now, end)
	}
}

// window that time t falls into.
func (l *lane) window(t int64) uint8 {
	if t < l.from {
		return warmup
	}
	return measure
}

// rest polls once, or waits until I/O or shortly before t.
func (l *lane) rest(now, t int64) {
	stallsAt := never
	if l.stalls.report != nil {
		stallsAt = l.watchStalls(now)
	}
	l.held = l.inflight()
	if l.cfg.Pace == Park && !l.unfinished {
		if until := min(t-l.margin, l.rollAt, now+longestWait, stallsAt); until > now {
			l.lookBy = until + awayAfter
			l.client.Wait(until)
			return
		}
	}
	if l.client.Poll() == 0 && !l.sent {
		l.spareFrom = now
	}
	l.sent, l.unfinished = false, false
}

// restUntil keeps replies and boundaries going until t.
func (l *lane) restUntil(t int64) {
	for {
		now := l.clock.Now()
		l.tick(now)
		if now >= min(t, l.end()) {
			return
		}
		l.submitPending(now, never)
		l.rest(now, t)
	}
}

// drain waits for what is outstanding, closes the client and counts the rest
// as unanswered.
func (l *lane) drain() (took int64) {
	begin := l.clock.Now()
	limit := begin + l.cfg.DrainTimeout.Nanoseconds()
	if l.cfg.Mode == Closed {
		// Chains that were due had not been offered.
		for l.pending.len() > 0 {
			id := l.pending.front()
			l.pending.pop()
			l.waited(&l.slots[id], never)
			l.release(id)
		}
	}
	now := begin
	for l.inflight() > 0 || l.rec.verbs.awaited > 0 {
		now = l.clock.Now()
		l.tick(now)
		end := min(limit, l.halt.abort.Load())
		if now >= end {
			break
		}
		l.submitPending(now, never)
		l.rest(now, end)
	}
	took = now - begin
	if l.inflight() > 0 {
		l.silent(now)
	}
	l.closing = true
	_ = l.client.Close()
	for id := range l.slots {
		s := &l.slots[id]
		if s.state == idle {
			continue
		}
		if s.state == sent {
			// Close has to end every id that Submit accepted.
			l.rec.violations++
			l.note(s, Completion{Outcome: Unknown, At: never})
		}
		if s.state == waiting { // never sent: it would have been the next operation
			s.kind = l.ops.next.Kind
			l.ops.advance()
		}
		if s.kind == Read && s.window == measure {
			l.rec.unservedReads++
		}
		l.ended(s.kind, 1, s.due, now, false)
		l.unanswered(s.window, 1)
		s.state = idle
	}
	l.rec.roll(int((l.clock.Now()-l.origin)/second), 0)
	return took
}

func (l *lane) unanswered(w uint8, noReply int64) {
	l.rec.windows[w].Unanswered++
	l.rec.windows[w].NoReply += noReply
	l.rec.windows[w].Lost += 1 - noReply
}

func (l *lane) release(id uint32) {
	l.slots[id].state = idle
	l.free.push(id)
}

// completed is the Wiring's Complete.
func (l *lane) completed(id uint32, c Completion) {
	if int(id) >= len(l.slots) || l.slots[id].state != sent {
		l.rec.violations++
		return
	}
	s := &l.slots[id]
	l.note(s, c)
	l.ended(s.kind, 1, s.due, c.At, c.Outcome == OK)
	if l.groups != nil {
		l.groupCompleted(s, c)
	}
	if s.verb != 0 && s.window == measure {
		l.completedVerb(s, c)
	}
	if c.Outcome == OK {
		l.rec.windows[s.window].OK++
		if s.kind == Read || c.Conflict {
			l.rec.ackedReads++
		}
		row, latency := l.rec.row, c.At-l.began(s)
		usual := &l.usual[s.kind]
		if c.At-s.sent > *usual {
			*usual += (*usual + 1000) / 64
		} else {
			*usual -= *usual / 64
		}
		row.ok++
		row.sum += latency
		l.progress.latency += latency
		row.max = max(row.max, latency)
		if s.window == measure {
			if c.Stages != nil {
				l.samples.note(s, latency, c)
			}
			cur := l.rec.cur
			of, service := cur.Latency, cur.Service
			if s.kind == Read {
				of, service = cur.reads, cur.readService
				if c.Value == 0 {
					l.rec.missedReads++
				}
				if i := c.Node - 1; i < MaxReader { // 0 wraps around
					l.rec.served[i].reads++
					l.rec.served[i].latencyUS += max(0, latency+500) / 1000
					if b := cur.breakdown; b != nil && b.byNode[i] != nil {
						of = b.byNode[i]
					}
				}
			} else if l.sizes != nil {
				of = cur.breakdown.bySize[l.sizeIndex(s.number)]
			}
			l.rec.record(of, latency, &l.rec.latencyMax)
			if l.cfg.Mode == Open { // in closed mode it is the latency
				l.rec.record(service, c.At-s.sent, &l.rec.serviceMax)
			}
		}
	} else {
		l.unserved(s, c)
	}
	if c.Outcome != Unknown {
		l.silent(c.At)
		l.heard, l.oldest = c.At, max(l.oldest, s.sent)
	}
	if l.cfg.Mode == Closed {
		l.waited(s, c.At)
		if !l.closing && c.At < l.end() {
			s.state, s.due, s.blocked = waiting, c.At, l.blocking.until(c.At)
			l.pending.push(id)
			return
		}
	}
	l.release(id)
}

// note for the proof how a request ended.
func (l *lane) note(s *slot, c Completion) {
	if l.witness != nil {
		c.At -= l.origin
		l.witness.note(s, c, s.sent-l.origin)
	}
}

// unserved counts the request of s, which was not acknowledged. It has no latency: it
// ranks above all that have.
func (l *lane) unserved(s *slot, c Completion) {
	l.countError(c)
	switch {
	case c.Outcome == Failed:
		l.rec.windows[s.window].Failed++
		l.rec.row.failed++
	case l.closing:
		l.unanswered(s.window, 1)
	default:
		l.unanswered(s.window, 0)
		l.rec.row.lost++
	}
	if s.window == measure {
		if s.kind == Read {
			l.rec.unservedReads++
		} else if l.sizes != nil {
			l.rec.unservedSizes[l.sizeIndex(s.number)]++
		}
	}
}

// silent says that no reply has come since the last one, until now: also while
// nothing could be sent.
func (l *lane) silent(at int64) {
	if at-l.heard > l.rec.silentTo-l.rec.silentFrom && at >= l.from {
		l.rec.silentFrom, l.rec.silentTo = l.heard-l.origin, at-l.origin
	}
}

// event is the Wiring's Event.
func (l *lane) event(e record.Event) {
	if len(l.rec.events) == maxEvents {
		l.rec.eventsLeftOff++
		return
	}
	e.AtS, e.Lane = float64(l.clock.Now()-l.origin)/1e9, l.number
	e.Text = secret.Quoted(e.Text)
	l.rec.events = append(l.rec.events, e)
}

// fail is the Wiring's Fail.
func (l *lane) fail(err error) { l.halt.fail(l.clock.Now(), err) }

// fifo of ids with room for every slot.
type fifo struct {
	ids        []uint32
	head, size int
}

func newFIFO(n int) fifo { return fifo{ids: make([]uint32, n)} }

func (f *fifo) len() int { return f.size }

func (f *fifo) push(id uint32) {
	i := f.head + f.size
	if i >= len(f.ids) {
		i -= len(f.ids)
	}
	f.ids[i] = id
	f.size++
}

func (f *fifo) front() uint32 { return f.ids[f.head] }

func (f *fifo) pop() {
	if f.head++; f.head == len(f.ids) {
		f.head = 0
	}
	f.size--
}

// last takes back the last push.
func (f *fifo) last() uint32 {
	f.size--
	i := f.head + f.size
	if i >= len(f.ids) {
		i -= len(f.ids)
	}
	return f.ids[i]
}

// unpop takes back the last pop.
func (f *fifo) unpop() {
	if f.head--; f.head < 0 {
		f.head = len(f.ids) - 1
	}
	f.size++
}
