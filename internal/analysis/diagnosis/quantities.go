package diagnosis

import (
	"math"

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
	// least is the difference that is worth a mention.
	least float64
	is    traits
}

// measure returns NaN for what was not observed.
type measure func(*view) float64

type traits int

const (
	proportional traits = 1 << iota // expected to grow with the load
	capacity                        // a share of a resource, which also counts when it becomes saturated
	onlyWhenFull                    // follows the latency, so only its saturation counts
	accumulates                     // over the runs of a sweep, so it says nothing about their rates
	eitherWay                       // a decrease counts too
)

// totals are figures of a whole run that no signal has.
type totals struct {
	// stages are by figure and name.
	stages map[[2]string]float64
	// inFlight is the highest use of MAX_INFLIGHT, and compiling the JIT compiler's share of the window.
	inFlight, lateSends, compiling float64
	// sentBytes and sentPackets are the leader's, per second.
	sentBytes, sentPackets float64
}

var quantities = []quantity{
	{"writes/s", "", onLeader(signals.Applied, series.rate), asCount, fewEntries, proportional},
	{"sync time", "disk", leaderTime(signals.SyncTime, signals.Syncs), inSeconds, 0.0005, 0},
	{"longest sync", "disk", onAnyVoter(signals.SyncLongest, series.peak), inSeconds, 0.005, 0},
	{"writes per sync", "disk", (*view).writesPerSync, asCount, 0.5, proportional | eitherWay},
	{"state sync time", "", leaderTime(signals.StateTime, signals.StateSyncs), inSeconds, 0.001, 0},
	{"apply time", "", leaderTime(signals.ApplyTime, signals.Applies), inSeconds, 0.0001, 0},
	{"snapshot time", "snapshots", leaderTime(signals.SnapshotTime, signals.Snapshots), inSeconds, 0.01, 0},
	{"snapshots/s", "snapshots", onAnyVoter(signals.Snapshots, series.rate), asCount, 0.05, proportional},
	{"round trip", "", toQuorum(signals.RTT), inSeconds, 0.005, 0},
	{"unsent data", "", toQuorum(signals.UnsentBytes), inBytes, 16e3, 0},
	{"TCP retransmissions", "", (*view).retransmittedShare, asShare, 0.001, 0},
	{"dropped UDP datagrams/s", "", onAnyVoter(signals.DroppedDatagrams, series.rate), asCount, 1, 0},
	{"leader's bytes sent per request", "traffic", perServed((*view).leaderTraffic), inBytes, 8, 0},
	{"leader's packets per request", "traffic", perServed(func(v *view) float64 { return positive(v.totals.sentPackets) }), asCount, 0.01, 0},
	{"leader CPU", "cpu", onLeader(signals.CPUTime, series.rate), inCores, 0.1, proportional},
	{"leader CPU per request", "cpu", perServed(onLeader(signals.CPUTime, series.rate)), inSeconds, 1e-6, 0},
	{"use of the leader's cores", "cpu", (*view).leaderCoreUse, asShare, 0.05, capacity | onlyWhenFull},
	{"host CPU", "", onAnyHost(func(h record.HostShare) float64 { return 1 - h.Idle }), asShare, 0.05, proportional | capacity},
	{"CPU steal", "", onAnyHost(func(h record.HostShare) float64 { return h.Stolen }), asShare, 0.02, 0},
	{"CPU of other processes", "", onAnyHost(othersShare), asShare, 0.05, 0},
	{"run-queue wait per second", "", onAnyVoter(signals.RunQueueTime, series.rate), inSeconds, 0.05, proportional},
	{"CPU throttling", "", onAnyVoter(signals.Throttled, series.rate), asShare, 0.02, 0},
	{"paused time", "pauses", onLeader(signals.Paused, series.rate), asShare, 0.02, 0},
	{"longest pause", "pauses", onAnyVoter(signals.PauseLongest, series.peak), inSeconds, 0.005, 0},
	{"longest garbage collection pause", "pauses", onAnyVoter(signals.CollectionLongest, series.peak), inSeconds, 0.005, 0},
	{"JIT compilation", "", func(v *view) float64 { return v.totals.compiling }, asShare, 0.02, 0},
	{"state size", "", onLeader(signals.StateBytes, series.median), inBytes, 1e6, accumulates},
	{"leader memory", "", onLeader(signals.MemoryBytes, series.median), inBytes, 16e6, accumulates},
	{"pending proposals", "", onLeader(signals.Pending, series.median), asCount, fewEntries, proportional},
	{"p99 of schedule lag", "", func(v *view) float64 { return v.totals.lateSends }, inSeconds, 0.0005, 0},
	{"use of MAX_INFLIGHT", "", func(v *view) float64 { return v.totals.inFlight }, asShare, 0.05, capacity | onlyWhenFull},
	{"requests dropped at MAX_INFLIGHT", "", func(v *view) float64 { return v.capped }, asShare, 0.001, 0},
}

// stagesOf returns the stages of "p50" or "p99".
func stagesOf(figure string) []quantity {
	return results.Map(record.StageNames[:], func(name string) quantity {
		return quantity{name: figure + "'s " + name + " stage", unit: inSeconds, least: 0.0001, of: func(v *view) float64 {
			s, ok := v.totals.stages[[2]string{figure, name}]
			return observedIf(ok, s)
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

// highest ignores what was not observed.
func highest(values []float64) float64 {
	values = results.Where(values, func(x float64) bool { return !math.IsNaN(x) })
	return observedIf(len(values) > 0, results.Quantile(values, 1))
}

func onLeader(name string, figure func(series) float64) measure {
	return func(v *view) float64 {
		s := v.of(name, v.leader)
		return observedIf(s.known(), figure(s))
	}
}

func onAnyVoter(name string, figure func(series) float64) measure {
	return func(v *view) float64 {
		return highest(results.Map(v.voters, func(n int) float64 { return observedIf(v.of(name, n).known(), figure(v.of(name, n))) }))
	}
}

func onAnyHost(share func(record.HostShare) float64) measure {
	return func(v *view) float64 {
		return highest(results.Map(v.hosts, func(h record.HostShare) float64 { return observedIf(h.Cores > 0, share(h)) }))
	}
}

func othersShare(h record.HostShare) float64 { return observedIf(!h.Blind, h.Others) }

func leaderTime(time, count string) measure {
	return func(v *view) float64 {
		return observedIf(v.of(time, v.leader).known(), v.timePer(time, count, v.leader))
	}
}

func toQuorum(name string) measure {
	return func(v *view) float64 {
		return observedIf(!math.IsNaN(v.toFollowers(name)), v.quorum(func(peer int) float64 { return v.link(name, v.leader, peer).median() }))
	}
}

// toFollowers is the rate of a counter over all of the leader's connections to voters.
func (v *view) toFollowers(name string) float64 {
	sum, known := 0.0, false
	for _, n := range v.voters {
		if s := v.link(name, v.leader, n); s.known() {
			sum, known = sum+s.rate(), true
		}
	}
	return observedIf(known, sum)
}

func (v *view) leaderTraffic() float64 {
	if sent := v.toFollowers(signals.SentBytes); sent > 0 {
		return sent
	}
	return positive(v.totals.sentBytes)
}

func (v *view) retransmittedShare() float64 {
	return v.toFollowers(signals.ResentBytes) / positive(v.toFollowers(signals.SentBytes))
}

func (v *view) leaderCoreUse() float64 {
	return positive(v.of(signals.CPUTime, v.leader).rate()) / positive(v.of(signals.Cores, v.leader).median())
}

func (v *view) writesPerSync() float64 {
	return positive(v.servedRate()*v.writeShare) / positive(v.of(signals.Syncs, v.leader).rate())
}

// servedRate is the throughput within the focus.
func (v *view) servedRate() float64 {
	if !v.loaded {
		return v.of(signals.Applied, v.leader).rate()
	}
	sum, seconds := 0.0, v.focusedSeconds()
	for _, s := range seconds {
		sum += s.ok
	}
	if v.focus == (period{0, v.window}) || seconds == nil {
		return v.rate
	}
	return sum / float64(len(seconds))
}

func perServed(rate measure) measure {
	return func(v *view) float64 { return rate(v) / positive(v.servedRate()) }
}
