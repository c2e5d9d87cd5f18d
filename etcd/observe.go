package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/loadgen"
)

const (
	// pageWait is how long a reading waits for a metrics page. The next one takes a slower page.
	pageWait = 300 * time.Millisecond
	// A page costs its server milliseconds and 150 kB, which would show in a benchmark's p99 and in its
	// costs per request. Unless its syncs take slowSync, raftrig's own cluster is scraped only this
	// often, and when the term changes. A usual window therefore lies between two pages.
	benchmarkEvery = time.Minute
	slowSync       = 5 * time.Millisecond // where they become a cause, and above those of CONDITIONS
	// pageStagger separates the members' pages. Written at once, they would delay every quorum.
	pageStagger = 25 * time.Millisecond
)

// observation is what Observe knows of a node.
type observation struct {
	member         member // as it last answered
	reply          time.Duration
	page, previous *page
	scraped        time.Time
	fresh, failed  bool  // the page, in the current reading
	blocked        bool  // its last status request, or the login before it, timed out
	err            error // its first failure, so that one problem gives one line
}

// Observe implements loadgen.Observation.Observe.
func (s *system) Observe(ctx context.Context) (samples []signals.Sample, missing []string) {
	members := make([]member, len(s.addrs))
	nodes := s.askNodes(func(node int) (n loadgen.NodeStatus, err error) {
		o, m := &s.observed[node-1], &members[node-1]
		o.fresh, o.failed = false, false
		collect := s.requestPageIfBlocked(node)
		*m, o.reply, err = s.timedMember(loadgen.Polling(ctx), node)
		if o.blocked = errors.Is(err, context.DeadlineExceeded); err == nil {
			s.observePage(ctx, node, *m)
			o.member = *m
		} else {
			collect()
		}
		return loadgen.NodeStatus{Node: node}, err
	})
	rejectStrangers(members, nodes)
	samples = make([]signals.Sample, 0, len(nodes)*(100+3*len(nodes)))
	answered := s.observedMembers()
	var unread []string
	var why error
	for i, n := range nodes {
		samples = s.appendStatus(samples, n)
		switch o := &s.observed[i]; {
		case n.Err != nil:
			missing = append(missing, fmt.Sprintf("node %d (%s): it did not answer every request", n.Node, n.Addr))
			if o.fresh && o.blocked {
				samples = append(samples, signals.Sample{Name: signals.HasLeader, Node: n.Node, Value: o.page.hasLeader})
				samples = o.page.appendSamples(samples, o.previous, n.Node, answered)
			}
		case o.failed:
			unread, why = append(unread, strconv.Itoa(n.Node)), cmp.Or(why, o.err)
		default:
			if o.fresh {
				samples = o.page.appendSamples(samples, o.previous, n.Node, answered)
			}
			if signals.IsClosing(ctx) && o.previous == nil {
				missing = append(missing, fmt.Sprintf("the counters of node %d (%v): they need two metrics pages, so raise MEASURE", n.Node, errPending))
			}
		}
	}
	if why != nil {
		missing = append(missing, s.unreadMetrics(unread, why))
	}
	return samples, missing
}

// requestPageIfBlocked requests the metrics of a node whose status did not come in the last reading,
// and returns a function that takes them if they have arrived. From 3.6, a defragmentation or hung
// storage blocks the status, and only the metrics tell such a member from one that is down.
func (s *system) requestPageIfBlocked(node int) (collect func()) {
	o := &s.observed[node-1]
	if !o.blocked {
		return func() {}
	}
	id, began := o.member.member, time.Now()
	scrapers := s.scrapersOf(node, id)
	if id == 0 { // its ID is unknown, so only its own client port is known to have its page
		own := s.clientSite(node).url
		scrapers = slices.DeleteFunc(slices.Clone(scrapers), func(x *scraper) bool { return x.url != own })
	}
	for _, x := range scrapers {
		x.refresh(reuse{times: 2})
	}
	return func() {
		for _, x := range scrapers {
			if p, err := x.result(cmp.Or(id, x.lastMember()), began); err == nil {
				o.take(p)
			}
		}
	}
}

// lastMember returns whose page arrived last, or 0.
func (x *scraper) lastMember() uint64 {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.page == nil {
		return 0
	}
	return x.page.member
}

func (o *observation) take(p *page) {
	if !o.fresh && p != o.page {
		o.page, o.previous, o.scraped, o.fresh = p, o.page, time.Now(), true
	}
}

// observePage reads a node's metrics if they are due. m is its current status.
func (s *system) observePage(ctx context.Context, node int, m member) {
	o, r := &s.observed[node-1], reuse{age: 100 * time.Millisecond, times: 2}
	closing := signals.IsClosing(ctx)
	benchmark := !s.discovered && !signals.IsPassive(ctx) && !s.knownAs(m.member).status.Foreign
	turn := time.Duration(node-1) * pageStagger
	bounded, cancel := context.WithTimeout(ctx, turn+pageWait)
	defer cancel()
	switch {
	case closing:
		r = reuse{}
		bounded, cancel = halfOf(ctx)
		defer cancel()
	case benchmark && m.term == o.member.term && time.Since(o.scraped) < benchmarkEvery && !o.page.syncsSlowly():
		return
	default:
		time.Sleep(turn)
	}
	switch p, err := s.metrics(bounded, node, m.member, r); {
	case err == nil:
		o.take(p)
	case !errors.Is(err, errPending) || closing && o.previous == nil:
		o.failed, o.err = true, cmp.Or(o.err, err)
	}
}

func (p *page) syncsSlowly() bool {
	return p.values[signals.SyncTime] > p.values[signals.Syncs]*slowSync.Seconds()
}

func (s *system) appendStatus(samples []signals.Sample, n loadgen.NodeStatus) []signals.Sample {
	add := func(name string, value float64) {
		samples = append(samples, signals.Sample{Name: name, Node: n.Node, Value: value})
	}
	o := &s.observed[n.Node-1]
	if o.reply > 0 {
		add(signals.ReplyTime, o.reply.Seconds())
	}
	if n.Err != nil {
		add(signals.Up, 0)
		return samples
	}
	m := o.member
	add(signals.Up, 1)
	add(signals.Leads, signals.OneIf(m.leader == m.member))
	add(signals.HasLeader, signals.OneIf(m.leader != 0))
	add(signals.NoSpace, signals.OneIf(m.full))
	add(signals.Corrupt, signals.OneIf(m.corrupt))
	add(signals.Revision, float64(m.revision))
	add(signals.Term, float64(m.term))
	add(signals.Committed, float64(m.committed))
	add(signals.Applied, float64(m.applied))
	add(signals.StateBytes, float64(m.size))
	add(signals.LiveBytes, float64(m.inUse))
	if quota := int64(m.quota); quota > 0 { // a negative one is none
		add(signals.QuotaBytes, float64(quota))
	} else if o.page != nil && o.page.quota > 0 {
		add(signals.QuotaBytes, o.page.quota)
	}
	if timeout := s.knownAs(m.member).electionTimeout; timeout > 0 {
		add(signals.ElectionTimeout, timeout.Seconds())
	}
	return samples
}

// observedMembers returns the members that have answered, by ID.
func (s *system) observedMembers() map[uint64]nodePage {
	members := make(map[uint64]nodePage, len(s.observed))
	for i, o := range s.observed {
		members[o.member.member] = nodePage{i + 1, o.page}
	}
	return members
}
