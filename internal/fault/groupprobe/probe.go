// Package groupprobe writes to the Raft groups of a fault run, and measures each group's outage.
//
// The load cannot do that: at 500 requests per second, each of 1,000 groups gets one every 2 s. The
// probe also writes to each group that rarely while it is served, but repeats a write within 100 ms if it has
// failed or its group's leader has changed. A fault step makes it ask the groups that the step's nodes lead at once.
//
// The groups that the load leaves idle get no writes until a fault is in force, and none once steady state
// has returned. A write would end their quiescence, and so change how they fail over.
//
// A write that is only slow is not repeated early, because that load would keep a busy cluster from recovering.
package groupprobe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/liveness"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
	"raftrig/record/requests"
)

const (
	// Retry is the time between two writes to a group that is not served, and so the resolution of an outage.
	Retry = 100 * time.Millisecond
	// spacing is the mean time between any two writes while all groups are served, unless a group's
	// period would then be outside Retry to longestPeriod.
	spacing       = 2 * time.Millisecond
	longestPeriod = 4 * time.Second
	tick          = 10 * time.Millisecond
	// slotsPerGroup bounds a group's outstanding writes. With all of them taken, an attempt counts as failed.
	slotsPerGroup = 32
	// The keys and the write numbers lie beyond those of the load and of the safety check's probe.
	keyOffset    = 1 << 16
	numberOffset = 1 << 31
	size         = 64
	// drain is how long Close waits for outstanding writes.
	drain = 2 * Retry
)

// Probe is safe for concurrent use.
type Probe struct {
	client loadgen.Client
	router loadgen.GroupRouter // nil if the client cannot tell who leads
	period time.Duration
	origin time.Time
	stop   context.CancelFunc
	done   sync.WaitGroup

	mu      sync.Mutex
	groups  []group
	slots   []slot
	free    []uint32
	numbers *requests.Blocks
	// What the safety check must know of the writes.
	acked, unknown requests.Set
	sent           int
	ended          time.Duration

	active int             // the groups from this one on are idle
	rests  []liveness.Span // when those were left alone; the last one may last Forever
}

type group struct {
	key         uint64
	writes      []liveness.Write // in the order in which they ended
	outstanding int
	next        time.Duration // when the next write is due
	lastSent    time.Duration
	sentTo      int // the node at which the last write is outstanding, if the client tells
	// waiting is when the first write since the last acknowledged one was due, if unserved is set.
	waiting  time.Duration
	unserved bool
	owed     bool // it is idle, and has not been written to since the last fault began
}

type slot struct {
	group  int
	number uint64
	sent   time.Duration
}

// New connects to the cluster of a run with this Config.
func New(sys loadgen.System, c loadgen.Config) (_ *Probe, err error) {
	p := &Probe{
		period: min(max(Retry, spacing*time.Duration(c.Groups)), longestPeriod), stop: func() {},
		groups: make([]group, c.Groups), slots: make([]slot, c.Groups*slotsPerGroup), numbers: requests.NewBlocks(c.Groups, c.First+numberOffset, 0),
	}
	p.active, p.rests = cmp.Or(c.ActiveGroups, c.Groups), []liveness.Span{{To: liveness.Forever}}
	for i := range p.groups {
		key := uint64(c.Keys + keyOffset + int64(i))
		p.groups[loadgen.GroupOf(key, c.Groups)] = group{key: key, next: p.period * time.Duration(i) / time.Duration(c.Groups)}
	}
	for id := range uint32(len(p.slots)) {
		p.free = append(p.free, id)
	}
	w := loadgen.Wiring{
		Lanes: 1, Slots: len(p.slots), Size: min(c.Size, size), Consistency: c.Consistency, Foreign: c.Foreign, Clock: loadgen.NewSystemClock(),
		Complete: p.completed, Event: func(record.Event) {}, Fail: func(error) {}, // the lanes report what is wrong with the client
	}
	if c.Keys > 0 {
		w.Keys = c.Keys + keyOffset + int64(c.Groups)
	}
	if p.client, err = sys.Dial(w); err != nil {
		return nil, fmt.Errorf("probe of the groups: %w", err)
	}
	can, err := loadgen.ClientCapabilitiesOf(p.client)
	if err != nil {
		_ = p.client.Close()
		return nil, err
	}
	p.router = can.GroupRouter
	for began := time.Now(); !p.client.Ready(); p.client.Wait(w.Clock.Now() + int64(tick)) {
		if time.Since(began) > cluster.ChangeTimeout {
			_ = p.client.Close()
			return nil, fmt.Errorf("probe of the groups: not all of them have a leader after %v: see the servers' logs", cluster.ChangeTimeout)
		}
	}
	return p, nil
}

// Start begins to write. All times count from origin, the run's first instant.
func (p *Probe) Start(origin time.Time) {
	ctx, stop := context.WithCancel(context.Background())
	p.origin, p.stop = origin, stop
	p.done.Go(func() {
		ticker := time.NewTicker(tick)
		defer ticker.Stop()
		for ctx.Err() == nil {
			<-ticker.C
			p.step(true)
		}
		for end := time.Now().Add(drain); p.step(false) && time.Now().Before(end); {
			<-ticker.C
		}
	})
}

// step reads the replies, sends what is due if it may, and reports whether writes are outstanding.
func (p *Probe) step(sending bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.client.Poll()
	if sending {
		p.ended = time.Since(p.origin)
		for i := range p.groups {
			g := &p.groups[i]
			if wanted := i < p.active || !p.resting() || g.owed || g.unserved; wanted && p.ended >= g.next {
				p.write(i, p.ended)
			}
		}
		p.client.Flush()
	}
	return len(p.free) < len(p.slots)
}

func (p *Probe) write(i int, now time.Duration) {
	g := &p.groups[i]
	if !g.unserved {
		g.waiting, g.unserved = now, true
	}
	g.next, g.owed = now+Retry, false
	leader, leaderless := 0, false
	if p.router != nil {
		leader = p.router.LeaderFor(g.key)
		leaderless = leader == 0
	}
	if leader != 0 && leader == g.sentTo && now < g.lastSent+p.period {
		return
	}
	g.lastSent, g.sentTo = now, 0
	if g.outstanding == slotsPerGroup || !p.client.Ready() || leaderless {
		g.writes = append(g.writes, liveness.Write{Span: liveness.Span{From: now, To: now}})
		return
	}
	id := p.free[len(p.free)-1]
	p.free, p.slots[id] = p.free[:len(p.free)-1], slot{i, p.numbers.Take(i), now}
	g.outstanding++
	g.sentTo = leader
	p.sent++
	if !p.client.Submit(id, loadgen.Operation{Key: g.key, Number: p.slots[id].number}) {
		p.completed(id, loadgen.Completion{Outcome: loadgen.Failed})
	}
}

// completed is called within step or Close.
func (p *Probe) completed(id uint32, how loadgen.Completion) {
	s, now := p.slots[id], time.Since(p.origin)
	g := &p.groups[s.group]
	p.free = append(p.free, id)
	if g.outstanding--; s.sent == g.lastSent {
		g.sentTo = 0
	}
	g.writes = append(g.writes, liveness.Write{Span: liveness.Span{From: s.sent, To: now}, Acknowledged: how.Outcome == loadgen.OK})
	switch how.Outcome {
	case loadgen.OK:
		p.acked.Add(s.number)
		if g.unserved && g.next > 0 {
			g.next = g.lastSent + p.period
		}
		g.unserved = false
	case loadgen.Unknown:
		p.unknown.Add(s.number)
	}
}

func (p *Probe) resting() bool { return p.rests[len(p.rests)-1].To == liveness.Forever }

// Reserved reports whether a group must get no other request now, because it is idle or its outage is
// being measured. A request to a follower could wake the group, and so shorten that outage.
func (p *Probe) Reserved(group int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return group >= p.active && (p.resting() || p.groups[group].owed || p.groups[group].unserved)
}

// Rest leaves the idle groups alone until the next Ask, each as soon as it has been served.
func (p *Probe) Rest() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.resting() {
		p.rests = append(p.rests, liveness.Span{From: time.Since(p.origin), To: liveness.Forever})
	}
}

// Rests returns the periods in which a group was left alone.
func (p *Probe) Rests(group int) []liveness.Span {
	p.mu.Lock()
	defer p.mu.Unlock()
	if group < p.active {
		return nil
	}
	return slices.Clone(p.rests)
}

// Ask writes to groups now, because a fault may have hit them. The idle groups follow within a period.
func (p *Probe) Ask(groups []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := time.Since(p.origin); p.resting() {
		p.rests[len(p.rests)-1].To = now
		for i := p.active; i < len(p.groups); i++ {
			p.groups[i].next, p.groups[i].owed = now+p.period*time.Duration(i)/time.Duration(len(p.groups)), true
		}
	}
	for _, i := range groups {
		p.groups[i].next, p.groups[i].sentTo = 0, 0
	}
}

// Stalled returns a group whose writes have not been acknowledged for so long.
func (p *Probe) Stalled(atLeast time.Duration) (group int, found bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, g := range p.groups {
		if g.unserved && p.ended-g.waiting >= atLeast {
			return i, true
		}
	}
	return 0, false
}

// Writes returns a group's writes so far, in the order in which they ended.
func (p *Probe) Writes(group int) []liveness.Write {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.groups[group].writes
}

// Close stops the probe. Writes that are still outstanding have an unknown outcome.
func (p *Probe) Close() {
	p.stop()
	p.done.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.client != nil {
		_ = p.client.Close()
		p.client = nil
	}
}

// Finish closes the probe, adds its writes to a history unless that is nil, and returns their rate.
func (p *Probe) Finish(h *history.History) (perSecond float64) {
	p.Close()
	if h != nil {
		h.Last = max(h.Last, p.numbers.Last())
		h.Acked.Merge(&p.acked)
		h.Unknown.Merge(&p.unknown)
	}
	return float64(p.sent) / max(p.ended, tick).Seconds()
}
