package etcd

import (
	"cmp"
	"math"

	"raftrig/internal/results/signals"
)

// nodePage is a member's node number, with its latest page if there is one.
type nodePage struct {
	node int
	page *page
}

// appendSamples turns a node's page into signals. previous is its page of the last reading, or nil.
// members has the cluster by member ID.
func (p *page) appendSamples(samples []signals.Sample, previous *page, node int, members map[uint64]nodePage) []signals.Sample {
	s := sampler{samples: samples, node: node, now: p, was: cmp.Or(previous, new(page)), first: previous == nil}
	for name, value := range p.values {
		s.add(name, value)
	}
	s.add(signals.SnapshotsReceived, p.installed)
	s.addRequests()
	s.addExecutions()
	s.addStalls()
	s.addPeers(members)
	return s.samples
}

type sampler struct {
	samples  []signals.Sample
	node     int
	now, was *page
	first    bool // was is empty
}

func (s *sampler) add(name string, value float64) { s.addCounter(name, "", value, false) }

// addCounter reports a series that etcd creates at its first event. unused says that the previous page had none.
func (s *sampler) addCounter(name, of string, value float64, unused bool) {
	s.samples = append(s.samples, signals.Sample{Name: name, Node: s.node, Of: of, Value: value, New: unused && !s.first})
}

func (s *sampler) addLongest(name, of string, value float64) {
	if !s.first {
		s.addCounter(name, of, value, false)
	}
}

// addTiming reports the count and the sum of a timing that has been used.
func (s *sampler) addTiming(count, sum, of string, now, was timing) {
	if now.count > 0 {
		s.addCounter(count, of, now.count, was.count == 0)
		s.addCounter(sum, of, now.seconds, was.count == 0)
	}
}

func (s *sampler) addCounts(name string, now, was byType) {
	for kind, t := range now {
		s.addCounter(name, kind, t.count, was[kind] == nil)
	}
}

// timed returns the clients' requests, or nil if the server times none.
func (p *page) timed() byType {
	if p.timesRequests {
		return p.requests
	}
	return p.calls
}

func (s *sampler) addRequests() {
	s.addCounts(signals.FailedRequests, s.now.failed, s.was.failed)
	s.addCounts(signals.RejectedRequests, s.now.rejected, s.was.rejected)
	s.add(signals.FailedWrites, s.now.failedWrites)
	writes, longest := s.now.writes, 0.0
	for kind, t := range s.now.timed() {
		if t.count == 0 {
			continue
		}
		was := s.was.timed().of(kind)
		took := t.buckets.longestSince(was.buckets)
		s.addTiming(signals.Requests, signals.RequestTime, kind, *t, was)
		s.addLongest(signals.RequestLongest, kind, took)
		if isWrite(kind) {
			if longest = max(longest, took); !s.now.timesRequests {
				writes.count, writes.seconds = writes.count+t.count, writes.seconds+t.seconds
			}
		}
	}
	s.add(signals.Writes, writes.count) // none if the release times none
	s.add(signals.WriteTime, writes.seconds)
	if s.now.timesRequests || s.now.calls != nil {
		s.addLongest(signals.WriteLongest, "", longest)
	} else {
		s.addCounts(signals.Requests, s.now.handled, s.was.handled)
	}
}

func (s *sampler) addExecutions() {
	var all, allBefore timing
	var longest float64
	for kind, t := range s.now.applies {
		was := s.was.applies.of(kind)
		all.count, all.seconds, allBefore.count = all.count+t.count, all.seconds+t.seconds, allBefore.count+was.count
		longest = max(longest, t.buckets.longestSince(was.buckets))
		if kind != "Range" && isFromClient([]byte(kind)) { // reads bypass the log, and follow below
			s.addTiming(signals.Executions, signals.ExecutionTime, kind, *t, was)
		}
	}
	if s.addTiming(signals.Applies, signals.ApplyTime, "", all, allBefore); all.count > 0 {
		s.addLongest(signals.ApplyLongest, "", longest)
	}
	ranges, was := s.now.ranges, s.was.ranges
	if ranges.count == 0 {
		s.add(signals.Reads, s.now.handled.of("Range").count)
		return
	}
	s.addTiming(signals.Reads, signals.ReadTime, "", ranges, was)
	s.addTiming(signals.Executions, signals.ExecutionTime, "Range", ranges, was)
	s.addLongest(signals.ReadLongest, "", ranges.buckets.longestSince(was.buckets))
}

func (s *sampler) addStalls() {
	now, was := s.now, s.was
	if now.syncs != nil {
		s.add(signals.StalledSyncs, now.syncs.countFrom(1))
		s.addLongest(signals.SyncLongest, "", now.syncs.longestSince(was.syncs))
	}
	if now.commits != nil {
		s.addLongest(signals.StateSyncLongest, "", now.commits.longestSince(was.commits))
	}
	if now.batchesMS != nil {
		s.addLongest(signals.CompactionPause, "", now.batchesMS.longestSince(was.batchesMS)/1e3)
	}
	if paused, ok := now.values[signals.Paused]; ok {
		var longest float64
		if count := now.collections - was.collections; count >= 1 { // one took at least the mean
			longest = max(0, paused-was.values[signals.Paused]) / count
		}
		if now.collection > was.collection {
			longest = max(longest, now.collection)
		}
		s.addLongest(signals.CollectionLongest, "", longest)
	}
}

func (s *sampler) addPeers(members map[uint64]nodePage) {
	for id, to := range s.now.peers {
		other, ok := members[id]
		if !ok {
			continue
		}
		add := func(name string, value float64) {
			s.samples = append(s.samples, signals.Sample{Name: name, Node: s.node, Peer: other.node, Value: value})
		}
		add(signals.SentBytes, to.sent)
		add(signals.SendFailures, to.failures)
		trip := to.roundTrip()
		if other.page != nil { // a busy member overestimates its own
			trip = min(trip, other.page.peers[s.now.member].roundTrip())
		}
		if !math.IsInf(trip, 1) {
			add(signals.MinRTT, trip)
		}
	}
}
