package evidence

import (
	"cmp"
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// Workload is the work of one kind that a node did for its clients, and that was heavy enough to
// slow other requests.
type Workload struct {
	Kind Kind
	// Periods has the intervals in which it was heavy, by node.
	Periods map[int][]Period

	// typical has its figures on each node that has periods.
	typical map[int]Work
}

// Work has the figures of a workload on one node. Each kind sets only those that describe it.
type Work struct {
	// Duration is the time that the figures cover.
	Duration float64
	// Count is of the workload's own requests or leases, and Writes of all that the cluster accepted.
	Count, Writes float64
	// TimeEach is the time per request, or for CPUHeavyType the CPU time.
	TimeEach float64
	// Bytes are those sent for reads or received for writes.
	Bytes, BytesPerWrite              float64
	Watchers, LaggingWatchers, Events float64
	// Type names a type of request.
	Type string
}

// Typical returns its figures on that one of some nodes where it was heavy for the longest.
func (w Workload) Typical(nodes []int) Work {
	return w.typical[slices.MaxFunc(nodes, func(a, b int) int { return len(w.Periods[a]) - len(w.Periods[b]) })]
}

// Workloads has one entry for each kind of workload, with the most specific evidence first.
type Workloads []Workload

// Of returns the workload of a kind.
func (all Workloads) Of(kind Kind) Workload {
	return all[slices.IndexFunc(all, func(w Workload) bool { return w.Kind == kind })]
}

// workMeter measures workloads. Each of its measures returns the work of a node within a period, and whether it was heavy.
//
// All thresholds in this file are empirical. They are in units per second unless their names say otherwise.
type workMeter struct {
	signals       *Signals
	parts         Parts
	nodes         []int
	replication   Replication
	cpus          CPUs
	disks         Disks
	interruptions Interruptions
	load          Load
	// timesWrites means that a latency of writes is known.
	timesWrites bool
}

func (m workMeter) workloads() Workloads {
	return Workloads{
		m.workload(LaggingWatcher, m.laggingWatchers),
		m.workload(WatchFanOut, m.fanOut),
		m.workload(ExpensiveReads, m.expensiveReads),
		m.workload(LeaseExpiry, m.expiringLeases),
		m.workload(LargeValues, m.largeValues),
		m.workload(SlowType, m.slowType),
		m.workload(CPUHeavyType, m.cpuHeavyType),
		m.workload(ReadFlood, m.readFlood),
	}
}

func (m workMeter) workload(kind Kind, measure func(node int, p Period) (Work, bool)) Workload {
	w := Workload{Kind: kind, Periods: map[int][]Period{}, typical: map[int]Work{}}
	for _, n := range m.nodes {
		periods := results.Where(m.signals.Intervals(), func(p Period) bool {
			_, heavy := measure(n, p)
			return heavy
		})
		if len(periods) == 0 {
			continue
		}
		// The figures cover all of that time, unless the work paused too often to be heavy on average.
		work, heavy := measure(n, Period{periods[0].From, periods[len(periods)-1].To})
		if !heavy {
			work, _ = measure(n, periods[len(periods)/2])
		}
		w.Periods[n], w.typical[n] = periods, work
	}
	return w
}

// strained reports whether a node's core or state machine was full. A mere count of its work is no evidence without that.
func (m workMeter) strained(node int, p Period) bool {
	return m.signals.Increase(signals.CPUTime, node, p) >= Saturation*p.Length() || m.cpus.Denied(node) ||
		m.signals.Increase(signals.ApplyTime, node, p) >= SignificantShare*p.Length() || m.signals.Increase(signals.SlowApplies, node, p) > 0
}

func (m workMeter) bytesPerWrite(p Period) float64 {
	received := 0.0
	for _, n := range m.nodes {
		received += m.signals.Increase(signals.ClientReceivedBytes, n, p)
	}
	return ratio(received, m.replication.Written(p))
}

// watchWork has the figures of a node's watchers.
func (m workMeter) watchWork(node int, p Period) Work {
	return Work{
		Watchers:        m.signals.Node(signals.Watchers, node).Within(p).Max(),
		LaggingWatchers: m.signals.Node(signals.SlowWatchers, node).Within(p).Max(),
		Events:          m.signals.Increase(signals.WatchEvents, node, p),
		Writes:          m.replication.Written(p),
	}
}

func (m workMeter) laggingWatchers(node int, p Period) (Work, bool) {
	const (
		// Every new watch from a past revision lags for a moment. It counts at once only with so many events.
		catchUpEvents = 1000
		// If sending each write to each watcher explains this share of the events, and manyLagging
		// watchers lag, they do so because of their number.
		fanOutShare, manyLagging = 0.5, 10
	)
	lagging := m.signals.Node(signals.SlowWatchers, node)
	if lagging.At(p.To) < roundsToOne {
		return Work{}, false
	}
	w := m.watchWork(node, p)
	justBegun := lagging.At(p.From) < roundsToOne && w.Events < catchUpEvents*p.Length()
	_, fansOut := m.fanOut(node, p)
	byNumber := fansOut && m.signals.Node(signals.Watchers, node).At(p.To)*w.Writes >= fanOutShare*w.Events && lagging.At(p.To) >= manyLagging
	return w, !justBegun && !byNumber
}

func (m workMeter) fanOut(node int, p Period) (Work, bool) {
	const manyEvents, manyEventsPerWrite = 5000, 20

	events := m.signals.Increase(signals.WatchEvents, node, p)
	if events < max(manyEvents*p.Length(), manyEventsPerWrite*m.replication.Written(p)) || !m.strained(node, p) {
		return Work{}, false
	}
	return m.watchWork(node, p), true
}

// expensiveReads finds reads that return many bytes, or that take long for a reason of their own.
func (m workMeter) expensiveReads(node int, p Period) (Work, bool) {
	const manyBytes, manyBytesPerRead = 5e6, 200e3

	reads := m.signals.Increase(signals.Reads, node, p)
	if reads < roundsToOne {
		return Work{}, false
	}
	eventBytes := m.signals.Increase(signals.WatchEvents, node, p) * m.bytesPerWrite(p)
	sent := m.signals.Increase(signals.ClientSentBytes, node, p) - eventBytes
	large := sent >= manyBytes*p.Length() && sent >= manyBytesPerRead*reads
	w := Work{Count: reads, Bytes: max(0, sent), TimeEach: m.signals.Increase(signals.ReadTime, node, p) / reads}
	return w, large || m.readsTakeLong(node, p, reads)
}

// readsTakeLong reports whether reads fill much of a node's time or one is very long, although
// nothing made them wait: neither the CPU, nor the disk, nor an interruption.
func (m workMeter) readsTakeLong(node int, p Period, reads float64) bool {
	const busyShare = 0.3

	if m.cpus.Denied(node) && m.cpus.Used(node) < mostlyAsleep {
		return false
	}
	// A long commit of the database is no excuse, because a long read can cause it.
	waitedFor := func(least float64, families ...Kind) bool {
		return slices.ContainsFunc(m.interruptions, func(i Interruption) bool {
			return i.Node == node && i.Overlaps(p) && i.Lasted >= least && i.Kind != LongCommit && slices.Contains(families, i.Kind.family())
		})
	}
	diskWait := OutlierFactor * max(m.disks.SyncTime(node), m.disks.DatabaseCommitTime(node))
	total, longest := m.signals.Increase(signals.ReadTime, node, p), m.signals.longestIn(signals.ReadLongest, node, p)
	busy := total >= busyShare*p.Length() && total >= SlowStep*reads && total/reads > diskWait &&
		!waitedFor(Stall, LongSync, Defragmentation, CompactionPause)
	oneIsLong := longest >= max(LongStall, diskWait) &&
		!waitedFor(longest/MatchFactor, LongSync, Defragmentation, CompactionPause, ProcessPause)
	return busy || oneIsLong
}

func (m workMeter) expiringLeases(node int, p Period) (Work, bool) {
	const manyLeases = 100

	expired := m.signals.Increase(signals.ExpiredLeases, node, p)
	return Work{Count: expired, Duration: p.Length()}, expired >= manyLeases*p.Length() && m.strained(node, p)
}

func (m workMeter) largeValues(node int, p Period) (Work, bool) {
	const (
		manyBytes, manyBytesPerWrite = 2e6, 20e3
		// If a run itself sends more than ownShare of the bytes, they are what was asked for. Its
		// writes also look larger while they queue.
		ownShare = 0.5
	)
	received := m.signals.Increase(signals.ClientReceivedBytes, node, p)
	if received < manyBytes*p.Length() {
		return Work{}, false
	}
	w := Work{Bytes: received, BytesPerWrite: m.bytesPerWrite(p), Duration: p.Length()}
	ownLoad := m.load.Offered*m.load.MeanSize > ownShare*(received/p.Length())
	return w, w.BytesPerWrite >= manyBytesPerWrite && !ownLoad && m.strained(node, p)
}

// slowType prefers the state machine's timing of each type. A request's whole time may have been
// spent waiting, so that counts only if the CPU was busy too.
func (m workMeter) slowType(node int, p Period) (Work, bool) {
	const busyCores = 0.5

	if w, ok := m.slowTypeBy(signals.Executions, signals.ExecutionTime, node, p); ok {
		return w, true
	}
	if m.signals.Increase(signals.CPUTime, node, p) < busyCores*p.Length() {
		return Work{}, false
	}
	return m.slowTypeBy(signals.Requests, signals.RequestTime, node, p)
}

// slowTypeBy finds a type of request that takes much of a node's time, and far more per request
// than the commonest type, which waits for the same locks and disks.
func (m workMeter) slowTypeBy(counter, timer string, node int, p Period) (Work, bool) {
	const busyShare, slowerFactor = 0.2, 10

	type usage struct {
		name        string
		count, time float64
	}
	var used []usage
	var commonest usage
	for _, part := range m.parts.bySignal[counter] {
		count := part.IncreaseIn(p)
		if part.Node != node || count < roundsToOne {
			continue
		}
		u := usage{part.Name, count, m.parts.Of(part, timer).IncreaseIn(p)}
		used = append(used, u)
		if u.count > commonest.count {
			commonest = u
		}
	}
	for _, u := range used {
		each := u.time / u.count
		if u.time >= busyShare*p.Length() && each >= max(SlowStep, slowerFactor*ratio(commonest.time, commonest.count)) {
			return Work{Type: u.name, Count: u.count, TimeEach: each}, true
		}
	}
	return Work{}, false
}

// cpuHeavyType gives the CPU time that a node uses beyond the other members to its requests that
// neither read nor write, such as logins, if its reads and writes are too few to account for it. The
// latency of those requests shows nothing, because all requests wait for the same cores.
func (m workMeter) cpuHeavyType(node int, p Period) (Work, bool) {
	const (
		cpuPerAccess           = 0.001 // more CPU time than an ordinary read or write takes
		minRequests, busyCores = 3, 0.3
	)
	types := results.Where(m.parts.bySignal[signals.Requests], func(t Part) bool { return t.Node == node && t.IncreaseIn(p) > 0 })
	peers := results.Where(m.nodes, func(n int) bool { return n != node && m.signals.Node(signals.CPUTime, n).Known() })
	if len(types) == 0 || len(peers) == 0 || !m.timesWrites {
		return Work{}, false
	}
	reads := m.signals.Increase(signals.Reads, node, p)
	others := -m.signals.Increase(signals.Writes, node, p) - reads
	for _, t := range types {
		others += t.IncreaseIn(p)
	}
	cpuTime := func(n int) float64 { return m.signals.Increase(signals.CPUTime, n, p) }
	surplus := cpuTime(node) - slices.Max(results.Map(peers, cpuTime))
	unaccounted := surplus - cpuPerAccess*(m.replication.Written(p)+reads)
	if others < minRequests*p.Length() || unaccounted < max(busyCores*p.Length(), SlowStep*others) {
		return Work{}, false
	}
	// The servers do not say which types read or write, so the suspect is the one whose count fits best.
	misfit := func(t Part) float64 { return math.Abs(t.IncreaseIn(p) - others) }
	suspect := slices.MinFunc(types, func(a, b Part) int { return cmp.Compare(misfit(a), misfit(b)) })
	return Work{Type: suspect.Name, Count: suspect.IncreaseIn(p), TimeEach: surplus / others}, true
}

// readFlood does not apply to a run that reads, because those reads are what was asked for.
func (m workMeter) readFlood(node int, p Period) (Work, bool) {
	const manyReads, manyReadsPerWrite = 2000, 10

	w := Work{Count: m.signals.Increase(signals.Reads, node, p), Writes: m.replication.Written(p), Duration: p.Length()}
	return w, m.load.WriteShare >= 1 && w.Count >= max(manyReads*p.Length(), manyReadsPerWrite*w.Writes) && m.strained(node, p)
}
