package loadgen

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/hdr"
	"raftrig/record"
)

const second = int64(1e9)

// Histogram of durations in nanoseconds.
type Histogram = hdrhistogram.Histogram

// Histograms of one stretch of time, in nanoseconds. They hold requests of
// the measured window only.
type Histograms struct {
	Latency, Service, Lag *Histogram
	// reads are those of Latency and Service that are of reads. A lane has them here
	// alone, for speed: see add.
	reads, readService *Histogram
	// breakdown is nil where none is kept.
	breakdown *breakdown
}

// Reads returns the part of Latency that is of reads.
func (h Histograms) Reads() *Histogram { return h.reads }

func newHistograms(highest int64) Histograms {
	h := func() *hdrhistogram.Histogram { return hdrhistogram.New(1, highest, 3) }
	return Histograms{h(), h(), h(), h(), h(), nil}
}

func (h Histograms) merge(from Histograms) {
	h.Latency.Merge(from.Latency)
	h.Service.Merge(from.Service)
	h.Lag.Merge(from.Lag)
	h.reads.Merge(from.reads)
	h.readService.Merge(from.readService)
	for i, part := range h.breakdown.histograms() {
		part.Merge(from.breakdown.all[i])
	}
}

// add what a lane has recorded.
func (h Histograms) add(lane Histograms) {
	h.merge(lane)
	h.Latency.Merge(lane.reads)
	h.Service.Merge(lane.readService)
	lane.breakdown.addTo(h)
}

func (h Histograms) reset() {
	h.Latency.Reset()
	h.Service.Reset()
	h.Lag.Reset()
	h.reads.Reset()
	h.readService.Reset()
	for _, part := range h.breakdown.histograms() {
		part.Reset()
	}
}

// tally is what a lane counts besides histograms. It is copied whole when an
// interval is handed over.
type tally struct {
	windows [2]record.Counters // by phase

	ackedReads    int64 // of both windows, with conflicts
	unservedReads int64 // of the measured one
	missedReads   int64 // answered in the measured one, and found no value
	backlog       int64
	// droppedByKind counts those of the measured window's dropped requests that had a kind.
	droppedByKind [2]int64

	served [MaxReader]served // by node, from 1
	// unservedSizes counts the window's writes that were sent and not acknowledged, by size.
	unservedSizes [maxSizes]int64
	verbs         verbTally
	groups        groupTally

	carriedOver int64 // see record.Run
	waits       waits // closed mode

	latencyMax, serviceMax, lagMax int64 // exact, of the measured window

	away absence // within the measured window

	// The longest time between two replies, from the run's first instant.
	silentFrom, silentTo int64

	backpressure int64
	waited       int64 // requests of the window that met it
	outOfRange   int64
	violations   int64

	events        []record.Event // only ever appended to
	eventsLeftOff int64
	errors        errorTally
}

// acked is how many requests of both phases have been acknowledged.
func (t *tally) acked() int64 { return t.windows[warmup].OK + t.windows[measure].OK }

// droppedReads returns how many of the measured window's dropped requests were reads. Most are
// dropped before they have a kind, and count by the share of reads.
func (t *tally) droppedReads(c Config) int64 {
	known := t.droppedByKind
	return known[Read] + c.readsAmong(t.windows[measure].Dropped()-known[Read]-known[Write])
}

// row is one second of events.
type row struct {
	offered, sent, ok, failed, lost, dropped int64
	sum, max, lagMax                         int64 // sum and max of those acknowledged
	inflight                                 int64
}

// interval is what a lane recorded since it handed over the one before.
type interval struct {
	Histograms
	tally tally
	// to is the second, from 0, that it ends before: rows below it no longer change.
	to int
}

// recorder takes what one lane measures. One goroutine writes it; a reporter
// on another takes intervals that were handed over, and the rows that they cover. The request path has no lock: a handover is one exchange of pointers
// a second, and when the reporter is late the interval just grows.
type recorder struct {
	tally
	cur  *interval
	rows []row
	now  int  // index of the current second
	row  *row // its row

	full  atomic.Pointer[interval]
	spare atomic.Pointer[interval]
}

func newRecorder(c Config) *recorder {
	r := &recorder{
		cur:  &interval{Histograms: c.histograms()},
		rows: make([]row, c.seconds()),
	}
	r.row = &r.rows[0]
	r.spare.Store(&interval{Histograms: c.histograms()})
	return r
}

func (c Config) total() int64 { return (c.Warmup + c.Measure + c.DrainTimeout).Nanoseconds() }

// longest latency that is told apart from longer ones.
func (c Config) longest() int64 { return max(60*second, c.total()+c.total()/10) }

// seconds that a run may have rows for.
func (c Config) seconds() int { return int(c.total()/second) + 3 }

// roll closes every row before the given second and hands the interval over.
func (r *recorder) roll(to int, inflight int64) {
	to = min(to, len(r.rows)-1)
	for r.now < to {
		r.row.inflight = inflight
		r.now++
		r.row = &r.rows[r.now]
	}
	if r.full.Load() != nil {
		return
	}
	if spare := r.spare.Swap(nil); spare != nil {
		r.cur.tally, r.cur.to = r.tally, r.now
		r.full.Store(r.cur)
		r.cur = spare
	}
}

// beyond takes a value that h does not, and tells of it: one beyond its end
// counts there; one below 0 counts at 0, and only a completion stamped before
// its request was sent can be that.
func (r *recorder) beyond(h *Histogram, v int64) {
	if v < 0 {
		r.violations++
		_ = h.RecordValue(0)
		return
	}
	r.outOfRange++
	_ = h.RecordValue(h.HighestTrackableValue())
}

// collector gathers what the lanes recorded, and the run's other clients. One goroutine
// uses it.
type collector struct {
	cfg      Config
	lanes    []*recorder
	clients  []*peer // this one first; nil when it is alone
	total    Histograms
	scratch  Histograms
	ofWrites [2]*Histogram // reused by writes
	tallies  []tally       // of the lanes, then of the other clients
	ends     []int         // rows that each of them has completed
	rows     []record.Second
}

func newCollector(c Config, lanes []*recorder, others []Other) *collector {
	sources := len(lanes) + len(others)
	all := &collector{
		cfg: c, lanes: lanes,
		total: c.histograms(), scratch: c.histograms(),
		tallies: make([]tally, sources), ends: make([]int, sources),
	}
	if len(others) > 0 {
		for _, o := range append([]Other{nil}, others...) {
			all.clients = append(all.clients, &peer{Other: o, total: newHistograms(c.longest())})
		}
	}
	return all
}

// take merges the intervals handed over and returns them together, valid
// until the next call.
func (c *collector) take() Histograms {
	c.scratch.reset()
	for i, r := range c.lanes {
		iv := r.full.Swap(nil)
		if iv == nil {
			continue
		}
		c.scratch.add(iv.Histograms)
		c.tallies[i], c.ends[i] = iv.tally, iv.to
		iv.reset()
		r.spare.Store(iv)
	}
	c.gather()
	c.total.merge(c.scratch)
	return c.scratch
}

// last takes the rest when every lane has ended.
func (c *collector) last() Histograms {
	h := c.take()
	end := 0
	for i, r := range c.lanes {
		h.add(r.cur.Histograms)
		c.total.add(r.cur.Histograms)
		if c.clients != nil {
			c.clients[0].total.add(r.cur.Histograms)
		}
		c.tallies[i], end = r.tally, max(end, min(r.now+1, len(r.rows)))
	}
	for _, o := range c.clients {
		end = max(end, len(o.rows))
	}
	for i := range c.ends { // one may have drained for longer than another
		c.ends[i] = end
	}
	return h
}

// writes returns the total latency and service time without the reads, valid until the next call.
func (c *collector) writes(service, readService *Histogram) (_, _ *Histogram) {
	if c.ofWrites[0] == nil {
		c.ofWrites = [2]*Histogram{service.Clone(), service.Clone()}
	}
	hdr.Subtract(c.ofWrites[0], c.total.Latency, c.total.reads)
	hdr.Subtract(c.ofWrites[1], service, readService)
	return c.ofWrites[0], c.ofWrites[1]
}

// seconds returns the rows that all lanes have completed since the last call, with the
// percentiles of what was taken with them: several seconds share theirs where the
// reporter came late.
func (c *collector) seconds(taken *Histogram, warmup time.Duration) []record.Second {
	p50, p99 := us(taken.ValueAtQuantile(50)), us(taken.ValueAtQuantile(99))
	from := len(c.rows)
	for s := from; s < slices.Min(c.ends); s++ {
		sum := c.row(s)
		out := record.Second{
			Second: s, Phase: c.phase(s, warmup),
			Offered: sum.offered, Sent: sum.sent, OK: sum.ok, Failed: sum.failed,
			Lost: sum.lost, Dropped: sum.dropped, InFlight: sum.inflight,
			MaxUS: us(sum.max), LagMaxUS: us(sum.lagMax),
		}
		if sum.ok > 0 {
			out.MeanUS = us(sum.sum) / float64(sum.ok)
			out.P50US, out.P99US = p50, p99
		}
		c.rows = append(c.rows, out)
	}
	return c.rows[from:]
}

// row of second s, of all lanes and clients.
func (c *collector) row(s int) (sum row) {
	add := func(x row) {
		sum.offered += x.offered
		sum.sent += x.sent
		sum.ok += x.ok
		sum.failed += x.failed
		sum.lost += x.lost
		sum.dropped += x.dropped
		sum.sum += x.sum
		sum.inflight += x.inflight
		sum.max = max(sum.max, x.max)
		sum.lagMax = max(sum.lagMax, x.lagMax)
	}
	for _, r := range c.lanes {
		add(r.rows[s])
	}
	for _, o := range c.clients {
		if s < len(o.rows) {
			add(o.rows[s])
		}
	}
	return sum
}

// phase of the second that begins at s.
func (c *collector) phase(s int, warmup time.Duration) string {
	at := int64(s) * second
	switch {
	case at < warmup.Nanoseconds():
		return "warmup"
	case at < (warmup + c.cfg.Measure).Nanoseconds():
		return "measure"
	}
	return "drain"
}

// sum of all tallies.
func (c *collector) sum() tally {
	all := slices.Clone(c.tallies[:len(c.lanes)])
	for i := 1; i < len(c.clients); i++ {
		all = append(all, c.tallyOf(i))
	}
	return sum(all)
}

func sum(tallies []tally) (t tally) {
	for i, x := range tallies {
		for w := range t.windows {
			t.windows[w] = t.windows[w].Plus(x.windows[w])
		}
		t.ackedReads += x.ackedReads
		t.unservedReads += x.unservedReads
		t.missedReads += x.missedReads
		t.droppedByKind[Write] += x.droppedByKind[Write]
		t.droppedByKind[Read] += x.droppedByKind[Read]
		for n, s := range x.served {
			t.served[n].reads += s.reads
			t.served[n].latencyUS += s.latencyUS
		}
		for n, count := range x.unservedSizes {
			t.unservedSizes[n] += count
		}
		for n, count := range x.verbs.numbers() {
			*t.verbs.numbers()[n] += *count
		}
		t.groups.merge(x.groups)
		t.backlog += x.backlog
		t.carriedOver += x.carriedOver
		t.waits.merge(&x.waits)
		t.latencyMax = max(t.latencyMax, x.latencyMax)
		t.serviceMax = max(t.serviceMax, x.serviceMax)
		t.lagMax = max(t.lagMax, x.lagMax)
		t.away.total = max(t.away.total, x.away.total)
		t.away.longest = max(t.away.longest, x.away.longest)
		t.away.held += x.away.held
		t.away.due += x.away.due
		t.backpressure += x.backpressure
		t.waited += x.waited
		t.outOfRange += x.outOfRange
		t.violations += x.violations
		// Nobody was answered while no lane was.
		if i == 0 {
			t.silentFrom, t.silentTo = x.silentFrom, x.silentTo
		}
		t.silentFrom = max(t.silentFrom, x.silentFrom)
		t.silentTo = max(t.silentFrom, min(t.silentTo, x.silentTo))
		t.events = append(t.events, x.events...)
		t.eventsLeftOff += x.eventsLeftOff
		for _, e := range x.errors.used() {
			t.errors.add(e)
		}
	}
	slices.SortStableFunc(t.events, func(a, b record.Event) int { return cmp.Compare(a.AtS, b.AtS) })
	return t
}

func us(ns int64) float64 { return float64(ns) / 1e3 }
