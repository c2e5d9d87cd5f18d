package diagnosis

import (
	"slices"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

const ms = 1e-3

// fixture is a record of 10 s that tests edit. It starts as a healthy cluster across zones, led by node 1.
type fixture struct{ *record.Run }

var everyNode = []int{1, 2, 3}

func newFixture() fixture {
	f := fixture{&record.Run{
		Product: "etcd", MeasuredS: 10, Observed: new(record.Observed), Knobs: record.Knobs{Mode: "open", Size: 64, Lanes: 1},
		Cluster: record.Cluster{Durable: record.Synced, LeaderBefore: 1, LeaderAfter: 1, TermBefore: 2, TermAfter: 2, Nodes: []record.Node{{ID: 1, Addr: "a"}, {ID: 2, Addr: "b"}, {ID: 3, Addr: "c"}}},
		Hosts:   []record.HostShare{{Members: []int{0, 1, 2, 3}, Cores: 4, Idle: 0.7}},
	}}
	f.serve(1000, 6*ms)
	f.disks(2*ms, everyNode...)
	f.trips(ms, ms, ms)
	f.set(signals.Up, level(1), everyNode...)
	f.set(signals.Cores, level(4), everyNode...)
	f.set(signals.CPUTime, rising(0.2), everyNode...)
	f.set(signals.RunQueueTime, rising(0.01), everyNode...)
	f.set(signals.ReplyTime, level(ms), everyNode...)
	f.set(signals.ElectionTimeout, level(1), everyNode...)
	f.links(signals.SentBytes, rising(1e6))
	f.links(signals.InFlightBytes, level(50e3))
	f.clientTrips(1e-6)
	f.set(signals.Leads, level(1), 1)
	f.set(signals.Leads, level(0), 2, 3)
	f.set(signals.HasLeader, level(1), everyNode...)
	f.set(signals.StartTime, level(100), everyNode...)
	for _, name := range []string{signals.NoSpace, signals.Corrupt, signals.FailedWrites, signals.Paused, signals.Throttled} {
		f.set(name, level(0), everyNode...)
	}
	f.Started = time.Unix(1000, 0)
	return f
}

// edited returns the record of a scenario in which every source could be read.
func edited(edit func(fixture)) *record.Run {
	f := newFixture()
	if edit(f); f.Observed != nil {
		f.Observed.Unsupported = slices.DeleteFunc(slices.Clone(signals.Optional), func(name string) bool {
			return slices.ContainsFunc(f.Observed.Signals, func(s record.Signal) bool { return s.Name == name })
		})
	}
	return f.Run
}

func (f fixture) clientTrips(trip float64) {
	for _, n := range everyNode {
		f.signal(signals.MinRTT, 0, n, level(trip))
	}
}

// reachesOnly makes a watch in which the other nodes never answer.
func (f fixture) reachesOnly(nodes ...int) {
	f.watch()
	for _, n := range everyNode {
		if !slices.Contains(nodes, n) {
			f.Observed.Signals = slices.DeleteFunc(f.Observed.Signals, func(s record.Signal) bool { return s.Node == n || s.Peer == n })
			f.set(signals.Up, level(0), n)
		}
	}
	if !slices.Contains(nodes, 1) {
		f.Cluster.LeaderBefore, f.Cluster.LeaderAfter = 0, 0
	}
}

func (f fixture) idle() {
	for _, name := range []string{signals.Syncs, signals.Applied, signals.Revision} {
		f.set(name, level(7), everyNode...)
	}
}

// timed makes a watch of a leader that times its writes.
func (f fixture) timed(latency float64) {
	f.watch()
	f.set(signals.Writes, level(0), 2, 3)
	f.set(signals.WriteTime, level(0), 2, 3)
	f.set(signals.Writes, rising(1000), 1)
	f.set(signals.WriteTime, rising(1000*latency), 1)
}

type curve func(at float64) float64

func level(x float64) curve  { return func(float64) float64 { return x } }
func rising(x float64) curve { return func(at float64) float64 { return x * at } }

// during is x from one time to another, inclusive.
func during(from, to, x, otherwise float64) curve {
	return func(at float64) float64 {
		if at >= from && at <= to {
			return x
		}
		return otherwise
	}
}

// spent is a counter of seconds that runs for a while.
func spent(from, length float64) curve {
	return func(at float64) float64 { return max(0, min(at-from, length)) }
}

func (f fixture) signal(name string, node, peer int, c curve) {
	s := record.Signal{Name: name, Node: node, Peer: peer}
	for at := 0.0; at <= f.MeasuredS; at++ {
		s.AtS, s.Values = append(s.AtS, at), append(s.Values, c(at))
	}
	replaced := func(o record.Signal) bool { return o.Name == name && o.Node == node && o.Peer == peer }
	f.Observed.Signals = append(slices.DeleteFunc(f.Observed.Signals, replaced), s)
}

func (f fixture) set(name string, c curve, nodes ...int) {
	for _, n := range nodes {
		f.signal(name, n, 0, c)
	}
}

func (f fixture) links(name string, c curve) {
	f.signal(name, 1, 2, c)
	f.signal(name, 1, 3, c)
}

func (f fixture) without(names ...string) {
	f.Observed.Signals = slices.DeleteFunc(f.Observed.Signals, func(s record.Signal) bool { return slices.Contains(names, s.Name) })
}

func (f fixture) serve(rate, latency float64) {
	us, n := 1e6*latency, int64(rate*f.MeasuredS)
	f.Measured, f.Series = record.Counters{Offered: n, OK: n}, nil
	f.Latency = record.Distribution{Count: n, MeanUS: us, MaxUS: 2 * us, Percentiles: []record.Percentile{{Rank: 50, US: us}, {Rank: 99, US: 1.5 * us}}}
	for s := range int(f.MeasuredS) {
		f.Series = append(f.Series, record.Second{Second: s, Phase: "measure", OK: int64(rate), P50US: us, MeanUS: us, MaxUS: 2 * us})
	}
	f.set(signals.Applied, rising(rate), everyNode...)
	f.set(signals.Revision, rising(rate), everyNode...)
}

func (f fixture) read(node int, latency float64) {
	d := record.Distribution{Count: 100, Percentiles: []record.Percentile{{Rank: 50, US: 1e6 * latency}}}
	f.Readers = append(f.Readers, record.Reader{Node: node, Latency: &d})
}

func (f fixture) p99(latency float64) {
	f.Latency.Percentiles[1].US, f.Latency.MaxUS = 1e6*latency, max(f.Latency.MaxUS, 1e6*latency)
}

// hiccup is a stall as the client sees it.
func (f fixture) hiccup(second int, length float64) {
	f.Series[second].MaxUS, f.Latency.MaxUS, f.Silence = 1e6*length, 1e6*length, record.Silence{AtS: float64(second), S: length}
}

// disks are always busy, as under group commit.
func (f fixture) disks(sync float64, nodes ...int) {
	f.set(signals.Syncs, rising(1/sync), nodes...)
	f.set(signals.SyncTime, rising(1), nodes...)
	f.set(signals.SyncLongest, level(1.25*sync), nodes...)
	f.set(signals.SyncShortest, level(0.75*sync), nodes...)
}

func (f fixture) longSync(node int, at, length float64) {
	f.set(signals.SyncLongest, during(at, at, length, 2*ms), node)
}

func (f fixture) trips(oneTwo, oneThree, twoThree float64) {
	for _, name := range []string{signals.MinRTT, signals.RTT} {
		f.signal(name, 1, 2, level(oneTwo))
		f.signal(name, 1, 3, level(oneThree))
		f.signal(name, 2, 3, level(twoThree))
	}
}

func (f fixture) far() { f.trips(60*ms, 60*ms, 60*ms); f.serve(1000, 65*ms) }

func (f fixture) backlogged() {
	f.far()
	f.serve(900, 1)
	f.links(signals.UnsentBytes, level(500e3))
	f.links(signals.ResentBytes, rising(2e3))
}

// clientBacklog queues data on the client's connection to the leader, which has that round trip when idle.
func (f fixture) clientBacklog(rtt float64) {
	f.serve(900, 1)
	f.clientTrips(rtt)
	f.signal(signals.RTT, 0, 1, level(50*ms))
	f.signal(signals.SentBytes, 0, 1, rising(1e6))
	f.signal(signals.UnsentBytes, 0, 1, level(500e3))
	f.signal(signals.InFlightBytes, 0, 1, level(50e3))
}

func (f fixture) closed(threads int) { f.Knobs.Mode, f.Knobs.Threads = "closed", threads }

func (f fixture) existing() {
	f.Cluster.Foreign, f.Cluster.Durable, f.Hosts = true, "", nil
	f.without(signals.RunQueueTime, signals.InFlightBytes, signals.RTT, signals.SyncShortest)
}

func (f fixture) watch() {
	f.existing()
	f.Knobs, f.Measured, f.Latency, f.Series = record.Knobs{}, record.Counters{}, record.Distribution{}, nil
}

// elect makes node 2 the leader at 5 s. Node 1 claims its old term for a little longer.
func (f fixture) elect() {
	f.Cluster.LeaderAfter, f.Cluster.TermAfter = 2, 3
	f.set(signals.Leads, during(0, 6, 1, 0), 1)
	f.set(signals.Term, during(0, 6, 2, 3), 1)
	f.set(signals.Leads, during(0, 4, 0, 1), 2)
	f.set(signals.Term, during(0, 4, 2, 3), 2)
}

// part sets the signal of a request type, a stream or the like.
func (f fixture) part(name, of string, c curve, nodes ...int) {
	for _, n := range nodes {
		f.signal(name, n, -1, c)
		s := &f.Observed.Signals[len(f.Observed.Signals)-1]
		s.Peer, s.Of = 0, of
	}
}
