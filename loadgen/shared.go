package loadgen

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"raftrig/internal/hdr"
	"raftrig/record"
)

// Other is another client of a run that several share, as the first one has it.
type Other interface {
	// Take gives what it has handed over since the last call, in order. more is false when
	// nothing will come any more. The rig takes the parts over, and reuses their histograms.
	Take() (parts []*Part, more bool)
	// Stop ends its sending, and with abort its drain as well. It may be called at any time.
	Stop(abort bool)
	// Result waits for its end, and is what a client tells only then: its Run.Rig, how long it
	// drained, Samples, History, Endings and Aways. An error says why it did not come to its end.
	Result() (*Result, error)
}

// Part is what a client of several has recorded since it handed over the one before.
type Part struct {
	Histograms
	tally   tally
	rows    []row // seconds that no longer change
	decoded bool  // its histograms are its own
}

// spareParts have been merged. Each has over a megabyte of histograms, and one arrives from
// every client every second.
var spareParts sync.Pool

func (c Config) emptyPart() *Part {
	if p, ok := spareParts.Get().(*Part); ok && p.Latency.HighestTrackableValue() == c.longest() && p.breakdown.fits(c) {
		p.reset()
		return &Part{Histograms: p.Histograms, decoded: true}
	}
	return &Part{Histograms: c.histograms(), decoded: true}
}

// numbers of a tally that are sums and maxima, for Part's encoding.
func (t *tally) numbers() []*int64 {
	all := []*int64{
		&t.ackedReads, &t.unservedReads, &t.missedReads, &t.backlog, &t.carriedOver, &t.droppedByKind[Write], &t.droppedByKind[Read],
		&t.latencyMax, &t.serviceMax, &t.lagMax,
		&t.away.total, &t.away.longest, &t.away.held, &t.away.due,
		&t.silentFrom, &t.silentTo, &t.backpressure, &t.waited, &t.outOfRange, &t.violations, &t.eventsLeftOff,
	}
	for w := range t.windows {
		c := &t.windows[w]
		all = append(all, &c.Offered, &c.OK, &c.Failed, &c.Unanswered, &c.NoReply, &c.Lost, &c.DroppedCap, &c.DroppedNoLeader)
	}
	for i := range t.served {
		all = append(all, &t.served[i].reads, &t.served[i].latencyUS)
	}
	for i := range t.unservedSizes {
		all = append(all, &t.unservedSizes[i])
	}
	return t.waits.appendNumbers(slices.Concat(all, t.verbs.numbers(), t.groups.numbers()))
}

func (r *row) numbers() []*int64 {
	return []*int64{&r.offered, &r.sent, &r.ok, &r.failed, &r.lost, &r.dropped, &r.sum, &r.max, &r.lagMax, &r.inflight}
}

func (h Histograms) all() []*Histogram {
	return append([]*Histogram{h.Latency, h.Service, h.Lag, h.reads, h.readService}, h.breakdown.histograms()...)
}

// Append the part to b, as Config.Part reads it.
func (p *Part) Append(b []byte) []byte {
	for _, n := range p.tally.numbers() {
		b = binary.AppendVarint(b, *n)
	}
	b = binary.AppendUvarint(b, uint64(len(p.rows)))
	for i := range p.rows {
		for _, n := range p.rows[i].numbers() {
			b = binary.AppendVarint(b, *n)
		}
	}
	for _, h := range p.all() {
		b = appendHistogram(b, h)
	}
	texts, _ := json.Marshal(partTexts{p.tally.events, p.tally.errors.used()}) // they are words and finite numbers
	return append(b, texts...)
}

// partTexts end a Part's encoding, as JSON.
type partTexts struct {
	Events []record.Event
	Errors []record.RequestError
}

// appendHistogram writes how many buckets are not empty, and for each how many empty ones
// precede it and its count.
func appendHistogram(b []byte, h *Histogram) []byte {
	var used, next int64
	for range hdr.Buckets(h) {
		used++
	}
	b = binary.AppendUvarint(b, uint64(used))
	for x := range hdr.Buckets(h) {
		b, next = binary.AppendUvarint(binary.AppendUvarint(b, uint64(x.Index-next)), uint64(x.Count)), x.Index+1
	}
	return b
}

var errPart = errors.New("malformed results from a client of this run")

// mostCounted bounds each number of a part, so that sums of them do not overflow.
const mostCounted = math.MaxInt64 >> 8

// Part reads what Part.Append has written in a run of the same Config. It may come from
// anywhere: no more is made of it than a run of that length can have.
func (c Config) Part(b []byte) (*Part, error) {
	p, ok := c.emptyPart(), true
	carriedOver := &p.tally.carriedOver // the only one that may be below 0
	next := func() uint64 {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			ok, b = false, nil
			return 0
		}
		b = b[n:]
		return v
	}
	take := func(numbers []*int64) {
		for _, n := range numbers {
			v := next()
			*n = int64(v>>1) ^ -int64(v&1)
			ok = ok && (*n >= 0 || n == carriedOver) && max(*n, -*n) <= mostCounted
		}
	}
	take(p.tally.numbers())
	for _, w := range p.tally.windows {
		ok = ok && w.OK+w.Failed+w.Unanswered+w.Dropped() <= w.Offered
	}
	rows := next()
	if ok = ok && rows <= uint64(c.seconds()); !ok {
		return nil, errPart
	}
	p.rows = make([]row, rows)
	for i := range p.rows {
		take(p.rows[i].numbers())
	}
	for _, h := range p.all() {
		layout, at := hdr.LayoutOf(h), uint64(0)
		for used := next(); used > 0 && ok; used-- {
			gap, n := next(), next()
			ok = ok && n > 0 && max(gap, n, uint64(h.TotalCount())) <= mostCounted && h.RecordValues(layout.Lowest(at+gap), int64(n)) == nil
			at += gap + 1
		}
	}
	var texts partTexts
	if !ok || json.Unmarshal(b, &texts) != nil || len(texts.Events) > maxEvents*MaxLanes || len(texts.Errors) > len(p.tally.errors) {
		return nil, errPart
	}
	p.tally.events = texts.Events
	for _, e := range texts.Errors {
		if e.Count <= 0 || e.Count > mostCounted {
			return nil, errPart
		}
		p.tally.errors.add(e)
	}
	return p, nil
}

// peer is what the collector has of one of several clients.
type peer struct {
	Other // nil for this one
	total Histograms
	rows  []row
	over  bool
	err   error
}

// gather what the other clients have handed over, beside what the lanes have.
func (c *collector) gather() {
	for i, o := range c.clients {
		if o.Other == nil {
			o.total.merge(c.scratch)
			continue
		}
		if o.over {
			continue
		}
		parts, more := o.Take()
		for _, p := range parts {
			c.scratch.merge(p.Histograms)
			o.total.merge(p.Histograms)
			o.rows = append(o.rows, p.rows...)
			c.tallies[len(c.lanes)+i-1], c.ends[len(c.lanes)+i-1] = p.tally, len(o.rows)
			if p.decoded {
				spareParts.Put(p)
			}
		}
		if !more {
			o.over = true
			c.ends[len(c.lanes)+i-1] = math.MaxInt
		}
	}
}

// part is what this client hands over: h has just been taken, with the last seconds.
func (c *collector) part(h Histograms, seconds int) *Part {
	p := &Part{Histograms: h, tally: c.sum()}
	for s := len(c.rows) - seconds; s < len(c.rows); s++ {
		p.rows = append(p.rows, c.row(s))
	}
	return p
}

// tallyOf one client: this one has a tally for each lane.
func (c *collector) tallyOf(i int) tally {
	if i == 0 {
		return sum(c.tallies[:len(c.lanes)])
	}
	t := c.tallies[len(c.lanes)+i-1]
	if c.clients[i].err != nil {
		m := t.windows[measure]
		t.unservedReads += c.cfg.readsAmong(m.Offered - m.OK - m.Failed - m.Unanswered - m.Dropped())
		settle(&t.windows[warmup])
		settle(&t.windows[measure])
		t.silentFrom, t.silentTo = 0, math.MaxInt64 // it hears no answers
	}
	return t
}

// settle counts what is outstanding as unanswered: no reply came, as far as is known.
func settle(w *record.Counters) {
	open := w.Offered - w.OK - w.Failed - w.Unanswered - w.Dropped()
	w.Unanswered += open
	w.NoReply += open
}

// records of the clients, as far as the rig knows them.
func (c *collector) records(pace Pace) (all []record.Client) {
	for i, o := range c.clients {
		t := c.tallyOf(i)
		m := t.windows[measure]
		x := record.Client{
			Number: i + 1, Measured: m, Pace: pace.String(),
			Latency: record.NewDistribution(o.total.Latency, t.latencyMax, max(0, m.Offered-m.OK), 0),
			Lag:     record.NewDistribution(o.total.Lag, t.lagMax, 0, 0),
			Rig: record.Rig{
				LaneCPUShare: 1, AwayS: float64(t.away.total) / 1e9, AwayLongestS: float64(t.away.longest) / 1e9,
				Backpressure: t.backpressure, Waited: t.waited,
			},
		}
		x.Latency.Histogram, x.Lag.Histogram = "", ""
		if o.err != nil {
			x.Err = o.err.Error()
		}
		all = append(all, x)
	}
	return all
}

// join what the others tell at their end with what this client has.
func (r *Rig) join(res *Result) {
	run := &res.Run
	if len(run.Clients) == 0 {
		return
	}
	own := &run.Clients[0].Rig // has what is counted already
	own.CPUShare, own.CPUUSPerRequest, own.LaneCPUShare = run.Rig.CPUShare, run.Rig.CPUUSPerRequest, run.Rig.LaneCPUShare
	own.LaneBusyShare, own.BusiestLaneShare = run.Rig.LaneBusyShare, run.Rig.BusiestLaneShare
	own.GCPauses, own.GCPauseMaxUS, own.GCPauseTotalUS = run.Rig.GCPauses, run.Rig.GCPauseMaxUS, run.Rig.GCPauseTotalUS
	for i, o := range r.coll.clients {
		if o.Other == nil {
			continue
		}
		end, err := o.Result()
		if err != nil {
			res.History = nil // it has not all that was written
			continue
		}
		theirs, all := end.Run.Rig, &run.Rig
		run.Clients[i].Rig = theirs
		run.DrainedS = max(run.DrainedS, end.Run.DrainedS)
		all.CPUShare += theirs.CPUShare
		all.LaneCPUShare = min(all.LaneCPUShare, theirs.LaneCPUShare)
		all.LaneBusyShare = min(all.LaneBusyShare, theirs.LaneBusyShare)
		all.BusiestLaneShare = max(all.BusiestLaneShare, theirs.BusiestLaneShare)
		all.GCPauses += theirs.GCPauses
		all.GCPauseTotalUS += theirs.GCPauseTotalUS
		all.GCPauseMaxUS = max(all.GCPauseMaxUS, theirs.GCPauseMaxUS)
		res.Aways = append(res.Aways, end.Aways...)
		res.Endings = append(res.Endings, end.Endings...)
		res.Samples.Merge(end.Samples)
		res.History = both(res.History, end.History)
	}
	inOrder(res.Endings)
	if done := run.Measured.OK + run.Measured.Failed; done > 0 {
		run.Rig.CPUUSPerRequest = 1e6 * run.Rig.CPUShare * run.MeasuredS / float64(done)
	}
}

// lost says which clients did not come to their end, and ends the run where one found a
// fault.
func (r *Rig) lost() {
	for _, o := range r.coll.clients {
		if o.Other == nil || !o.over || o.err != nil {
			continue
		}
		end, err := o.Result()
		switch o.err = err; {
		case err != nil:
		case end.Run.Rig.Misconfigured:
			r.halt.fail(r.clock.Now(), Usagef("%s", end.Run.Rig.Fault))
		case end.Run.Rig.Fault != "":
			r.halt.fail(r.clock.Now(), errors.New(end.Run.Rig.Fault))
		case end.Run.Rig.Interrupted && r.halt.stop.Load() == never:
			o.err = fmt.Errorf("was aborted after %.1f s", end.Run.Rig.InterruptedAtS)
		}
	}
}
