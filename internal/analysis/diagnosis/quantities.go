package diagnosis

import (
	"math"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// The values of Change.Unit.
const inSeconds, inBytes, inCores, asShare, asCount = "s", "bytes", "cores", "share", "count"

// quantity is something that can change when latency does.
type quantity struct {
	name string
	// topic is shared by quantities that move together. Only the first that changed is reported.
	topic string
	of    measure
	unit  string
	// least is the difference that is worth a mention. Empirical.
	least float64
	is    traits
}

// measure returns NaN for what was not observed.
type measure func(sample) float64

type traits int

const (
	proportional traits = 1 << iota // expected to grow with the load
	capacity                        // a share of a resource, which also counts when it becomes saturated
	onlyWhenFull                    // follows the latency, so only its saturation counts
	accumulates                     // over the runs of a sweep, so it says nothing about their rates
	eitherWay                       // a decrease counts too
)

// sample is one side of a comparison: a part of a window, or a whole run.
type sample struct {
	signals evidence.Focus
	members evidence.Members
	leader  int
	hosts   []record.HostShare
	// served is in requests per second. writeShare and capped are as in evidence.Load.
	served, writeShare, capped float64
	// throughput and totals are known only for a whole run.
	throughput float64
	totals     evidence.Totals
}

func sampleOf(e evidence.Evidence, p evidence.Period) sample {
	e = e.At(p, e.Leader)
	s := sample{signals: e.Focus, members: e.Members, leader: e.Leader, hosts: e.Hosts.All, writeShare: e.Load.WriteShare, capped: e.Load.Capped}
	if e.Load.Watch {
		s.served = e.Focus.Node(signals.Applied, e.Leader).Rate()
		return s
	}
	seconds := e.Latency.Seconds.ServedIn(p)
	for _, second := range seconds {
		s.served += second.OK
	}
	s.served = ratio(s.served, float64(len(seconds)))
	return s
}

var quantities = []quantity{
	{"writes/s", "", onLeader(signals.Applied, evidence.Series.Rate), asCount, evidence.FewEntries, proportional},
	{"sync time", "disk", leaderTime(signals.SyncTime, signals.Syncs), inSeconds, 0.0005, 0},
	{"longest sync", "disk", onAnyVoter(signals.SyncLongest, evidence.Series.Max), inSeconds, 0.005, 0},
	{"writes per sync", "disk", sample.writesPerSync, asCount, 0.5, proportional | eitherWay},
	{"state sync time", "", leaderTime(signals.StateTime, signals.StateSyncs), inSeconds, 0.001, 0},
	{"apply time", "", leaderTime(signals.ApplyTime, signals.Applies), inSeconds, 0.0001, 0},
	{"snapshot time", "snapshots", leaderTime(signals.SnapshotTime, signals.Snapshots), inSeconds, 0.01, 0},
	{"snapshots/s", "snapshots", onAnyVoter(signals.Snapshots, evidence.Series.Rate), asCount, 0.05, proportional},
	{"round trip", "", toQuorum(signals.RTT), inSeconds, 0.005, 0},
	{"unsent data", "", toQuorum(signals.UnsentBytes), inBytes, 16e3, 0},
	{"TCP retransmissions", "", sample.retransmittedShare, asShare, 0.001, 0},
	{"dropped UDP datagrams/s", "", onAnyVoter(signals.DroppedDatagrams, evidence.Series.Rate), asCount, 1, 0},
	{"leader's bytes sent per request", "traffic", perServed(sample.leaderTraffic), inBytes, 8, 0},
	{"leader's packets per request", "traffic", perServed(func(s sample) float64 { return positive(s.totals.SentPackets) }), asCount, 0.01, 0},
	{"leader CPU", "cpu", onLeader(signals.CPUTime, evidence.Series.Rate), inCores, 0.1, proportional},
	{"leader CPU per request", "cpu", perServed(onLeader(signals.CPUTime, evidence.Series.Rate)), inSeconds, 1e-6, 0},
	{"use of the leader's cores", "cpu", sample.leaderCoreUse, asShare, 0.05, capacity | onlyWhenFull},
	{"host CPU", "", onAnyHost(func(h record.HostShare) float64 { return 1 - h.Idle }), asShare, 0.05, proportional | capacity},
	{"CPU steal", "", onAnyHost(func(h record.HostShare) float64 { return h.Stolen }), asShare, 0.02, 0},
	{"CPU of other processes", "", onAnyHost(othersShare), asShare, 0.05, 0},
	{"run-queue wait per second", "", onAnyVoter(signals.RunQueueTime, evidence.Series.Rate), inSeconds, 0.05, proportional},
	{"CPU throttling", "", onAnyVoter(signals.Throttled, evidence.Series.Rate), asShare, 0.02, 0},
	{"paused time", "pauses", onLeader(signals.Paused, evidence.Series.Rate), asShare, 0.02, 0},
	{"longest pause", "pauses", onAnyVoter(signals.PauseLongest, evidence.Series.Max), inSeconds, 0.005, 0},
	{"longest garbage collection pause", "pauses", onAnyVoter(signals.CollectionLongest, evidence.Series.Max), inSeconds, 0.005, 0},
	{"JIT compilation", "", func(s sample) float64 { return orNaN(s.totals.Compiling) }, asShare, 0.02, 0},
	{"state size", "", onLeader(signals.StateBytes, evidence.Series.Median), inBytes, 1e6, accumulates},
	{"leader memory", "", onLeader(signals.MemoryBytes, evidence.Series.Median), inBytes, 16e6, accumulates},
	{"pending proposals", "", onLeader(signals.Pending, evidence.Series.Median), asCount, evidence.FewEntries, proportional},
	{"p99 of schedule lag", "", func(s sample) float64 { return orNaN(s.totals.LagP99) }, inSeconds, 0.0005, 0},
	{"use of MAX_INFLIGHT", "", func(s sample) float64 { return s.totals.InFlightUse }, asShare, 0.05, capacity | onlyWhenFull},
	{"requests dropped at MAX_INFLIGHT", "", func(s sample) float64 { return s.capped }, asShare, 0.001, 0},
}

var (
	medianStages = stageQuantities("p50", func(t evidence.Totals) map[string]float64 { return t.MedianStages })
	tailStages   = stageQuantities("p99", func(t evidence.Totals) map[string]float64 { return t.TailStages })
)

// stageQuantities has a quantity for each stage of the writes near a percentile.
func stageQuantities(figure string, times func(evidence.Totals) map[string]float64) []quantity {
	const least = 0.0001

	return results.Map(record.StageNames[:], func(name string) quantity {
		return quantity{name: figure + "'s " + name + " stage", unit: inSeconds, least: least, of: func(s sample) float64 {
			time, ok := times(s.totals)[name]
			return observedIf(ok, time)
		}}
	})
}

func observedIf(ok bool, x float64) float64 {
	if !ok {
		return math.NaN()
	}
	return x
}

func positive(x float64) float64 { return observedIf(x > 0, x) }

func orNaN(x *float64) float64 {
	if x == nil {
		return math.NaN()
	}
	return *x
}

// highest ignores what was not observed.
func highest(values []float64) float64 {
	values = results.Where(values, func(x float64) bool { return !math.IsNaN(x) })
	return observedIf(len(values) > 0, results.Quantile(values, 1))
}

func (s sample) onNode(name string, node int, figure func(evidence.Series) float64) float64 {
	series := s.signals.Node(name, node)
	return observedIf(series.Known(), figure(series))
}

func onLeader(name string, figure func(evidence.Series) float64) measure {
	return func(s sample) float64 { return s.onNode(name, s.leader, figure) }
}

func onAnyVoter(name string, figure func(evidence.Series) float64) measure {
	return func(s sample) float64 {
		return highest(results.Map(s.members.Voters, func(n int) float64 { return s.onNode(name, n, figure) }))
	}
}

func onAnyHost(share func(record.HostShare) float64) measure {
	return func(s sample) float64 {
		return highest(results.Map(s.hosts, func(h record.HostShare) float64 { return observedIf(h.Cores > 0, share(h)) }))
	}
}

func othersShare(h record.HostShare) float64 { return observedIf(!h.Blind, h.Others) }

// leaderTime is the mean time of some work on the leader.
func leaderTime(timer, counter string) measure {
	return func(s sample) float64 {
		return observedIf(s.signals.Node(timer, s.leader).Known(), s.signals.MeanTime(timer, counter, s.leader))
	}
}

// toQuorum is the median of a gauge on the connection that completes the leader's best quorum.
func toQuorum(name string) measure {
	return func(s sample) float64 {
		median := func(peer int) float64 { return s.signals.Link(name, s.leader, peer).Median() }
		return observedIf(!math.IsNaN(s.toFollowers(name)), s.members.QuorumTime(median))
	}
}

// perServed divides a rate by the requests per second.
func perServed(rate measure) measure {
	return func(s sample) float64 { return rate(s) / positive(s.served) }
}

// toFollowers is the rate of a counter over all of the leader's connections to voters.
func (s sample) toFollowers(name string) float64 {
	sum, known := 0.0, false
	for _, n := range s.members.Voters {
		if series := s.signals.Link(name, s.leader, n); series.Known() {
			sum, known = sum+series.Rate(), true
		}
	}
	return observedIf(known, sum)
}

func (s sample) leaderTraffic() float64 {
	if sent := s.toFollowers(signals.SentBytes); sent > 0 {
		return sent
	}
	return positive(s.totals.SentBytes)
}

func (s sample) retransmittedShare() float64 {
	return s.toFollowers(signals.ResentBytes) / positive(s.toFollowers(signals.SentBytes))
}

func (s sample) leaderCoreUse() float64 {
	return positive(s.signals.Node(signals.CPUTime, s.leader).Rate()) / positive(s.signals.Node(signals.Cores, s.leader).Median())
}

func (s sample) writesPerSync() float64 {
	return positive(s.served*s.writeShare) / positive(s.signals.Node(signals.Syncs, s.leader).Rate())
}
