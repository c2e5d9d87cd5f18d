package results

import (
	"cmp"
	"slices"
	"time"

	"raftrig/internal/results/limit"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

const (
	// FullShare is the share of a resource, such as a host's CPU, from which a run has exhausted it.
	FullShare = 0.8
	// crowdedHost is the share from which a run's processes often wait for each other. The verdict judges other processes.
	crowdedHost = 0.5
	// hops is how many threads a request passes at least, each of which may have to wait for a core.
	hops = 4
	// bucket exceeds the relative width of a histogram's bucket, by which a missed percentile may lie below its bound.
	bucket = 0.01
	// fastestReply is less than any host needs to pass a request and its reply between processes.
	fastestReply = 10 * time.Microsecond
)

// Attribute returns a run's SLO result without the misses that the rig may explain. If no other miss
// remains, the SLO is not decided. The run must have its verdict.
func Attribute(r *record.Run, o record.Objective) record.Objective {
	missed, _ := record.ParseSLO(o.Missed) // it is empty unless the SLO was missed
	var proven, unproven record.SLO
	var confounder record.Confounder
	for _, b := range missed {
		if c := ConfounderOf(r, b); c != "" {
			unproven, confounder = append(unproven, b), cmp.Or(confounder, c)
		} else {
			proven = append(proven, b)
		}
	}
	if unproven == nil {
		return o
	}
	o.Missed, o.Unproven = proven.String(), unproven.String()
	if proven == nil {
		o.Undecided, o.Confounder = true, confounder
	}
	return o
}

// ConfounderOf returns the part of the rig that may explain why a run did not keep a bound, or "".
func ConfounderOf(r *record.Run, b record.Bound) record.Confounder {
	exhausted := Exhausted(r)
	switch {
	case b.Rate > 0 && stallCausedDrops(r) && r.RateOf(b)+float64(r.KindOf(b).Dropped)/r.MeasuredS > float64(b.Rate):
		return record.LateClient
	case b.Rate > 0:
		return exhausted
	case floorOf(r, b.Of) >= b.Under: // no host could meet it
		return ""
	case exhausted != "" && !outageExceeds(r, b):
		return exhausted
	case stallCausedDrops(r) && !missesBesideStall(r, b):
		return record.LateClient
	}
	p, ok := SLOPercentile{b.Of, b.Rank}.at(r)
	underUS := float64(b.Under) / 1e3
	excessUS, clientUS := max(0, p.US-underUS), clientDelayUS(r, p)
	switch {
	case !ok, p.AtLeast, p.US < (1-bucket)*underUS: // requests went unanswered, which no delay explains
		return ""
	case OwnLatencyUS(r, b.Of, p) >= underUS:
		return ""
	case clientUS > excessUS:
		return record.LateClient
	case clientUS+sharedHostDelayUS(r, p) > excessUS:
		return record.SharedHost
	}
	return ""
}

// errorBudget is the share of its requests that a bound of latency allows to be late.
func errorBudget(b record.Bound) float64 { return record.SLO{b}.Share() }

// outageExceeds reports whether one fault's outage alone made more of an open loop's requests late than a bound allows.
func outageExceeds(r *record.Run, b record.Bound) bool {
	lateShare := func(outageS float64) float64 { return max(0, outageS-b.Under.Seconds()) / r.MeasuredS }
	reads := r.Knobs.Reads
	if b.Of != "" { // an operation of a workload counts as a read, whose outage is the shorter one
		reads = 1
	}
	if b.Of == record.OfWrites {
		reads = 0
	}
	return r.Knobs.Mode == record.OpenLoop && r.MeasuredS > 0 && slices.ContainsFunc(r.Faults, func(f record.Fault) bool {
		late := (1-reads)*lateShare(f.OutageS) + reads*lateShare(*cmp.Or(f.ReadOutageS, &f.OutageS))
		return late/float64(max(1, r.Knobs.Groups)) > errorBudget(b) // the outage is that of the worst group
	})
}

// stalledShare is the share of the window in which the client was stalled.
func stalledShare(r *record.Run) float64 { return r.Rig.AwayS / r.MeasuredS }

// stallCausedDrops reports whether the requests that were scheduled during the client's stalls account for
// all drops at the in-flight cap. A client sends them at once when it returns.
func stallCausedDrops(r *record.Run) bool {
	m := r.Measured
	return m.DroppedCap > 0 && r.MeasuredS > 0 && float64(m.DroppedCap) <= stalledShare(r)*float64(m.Offered)
}

// missesBesideStall reports whether a run misses a bound even if the client's stalls affected only its slowest
// requests. They affect those that were scheduled meanwhile, and as many again that waited behind them.
func missesBesideStall(r *record.Run, b record.Bound) bool {
	if m := r.Measured; float64(m.Offered-m.OK-m.DroppedCap) >= errorBudget(b)*float64(m.Offered) {
		return true
	}
	rank := b.Rank - 100*2*stalledShare(r)
	unaffected := Where(r.KindOf(b).Latency.Percentiles, func(p record.Percentile) bool { return p.Rank <= rank })
	if p, ok := (SLOPercentile{b.Of, rank}).at(r); ok {
		unaffected = append(unaffected, p)
	}
	return slices.ContainsFunc(unaffected, func(p record.Percentile) bool { return p.AtLeast || p.US >= float64(b.Under)/1e3 })
}

// OwnLatencyUS is the least that a percentile can be without the rig's share.
func OwnLatencyUS(r *record.Run, of string, p record.Percentile) float64 {
	floorUS := min(p.US, float64(floorOf(r, of))/1e3)
	if Exhausted(r) != "" {
		return floorUS
	}
	own := func(p record.Percentile) float64 { return p.US - clientDelayUS(r, p) - sharedHostDelayUS(r, p) }
	us := max(floorUS, own(p))
	for _, lower := range r.KindOf(record.Bound{Of: of}).Latency.Percentiles { // the rig's share is largest in the tail
		if lower.Rank < p.Rank {
			us = max(us, own(lower))
		}
	}
	return us
}

// Exhausted returns the part of the rig that had no CPU left, or "". The run's throughput is then
// only a lower bound of the product's. A host with a single node is part of the system under test.
func Exhausted(r *record.Run) record.Confounder {
	full := func(h record.HostShare) bool {
		return shared(h) && (FilledByRun(h) || h.Idle < 1-FullShare && h.Run > h.Others)
	}
	switch {
	case limit.ClientBusy(r):
		return record.LateClient
	case slices.ContainsFunc(r.Hosts, full) && limit.Of(r) == limit.ByHost:
		return record.SharedHost
	}
	return ""
}

// FilledByRun reports whether a run's own work has exhausted a host's CPU.
func FilledByRun(h record.HostShare) bool { return h.Run+h.Kernel > FullShare }

// shared reports whether a node had to share a host's CPU with another node or with a client.
func shared(h record.HostShare) bool {
	return h.Cores > 0 && len(h.Members) > 1 && slices.Max(h.Members) > 0
}

// floorOf is the latency that a kind of requests has on any host.
func floorOf(r *record.Run, of string) time.Duration {
	floor := r.Floor()
	if of != record.OfWrites && (of != "" || r.Knobs.Reads > 0) {
		floor = min(floor, r.ReadFloor())
	}
	return max(floor, fastestReply)
}

// clientDelayUS is how much of a percentile the client may have added, by sending late or by stalling.
// Lag under back-pressure is the servers' own.
func clientDelayUS(r *record.Run, p record.Percentile) (us float64) {
	i := slices.IndexFunc(r.Lag.Percentiles, func(lag record.Percentile) bool { return lag.Rank >= p.Rank })
	if i >= 0 && r.Knobs.Mode == record.OpenLoop && r.Rig.Backpressure == 0 && r.Rig.Waited == 0 && r.Measured.DroppedNoLeader == 0 {
		us = r.Lag.Percentiles[i].US
	}
	if p.AtMost {
		us = max(us, r.Rig.AwayLongestS*1e6)
	}
	return us
}

// sharedHostDelayUS is how much of a percentile the nodes may have waited for the cores that they share.
// Such waits cause no overload on a host with CPU to spare.
func sharedHostDelayUS(r *record.Run, p record.Percentile) float64 {
	if overloaded(r) || !slices.ContainsFunc(r.Hosts, shared) {
		return 0
	}
	typicalUS, tailUS, known := coreWaitUS(r, p)
	if !known && slices.ContainsFunc(r.Hosts, func(h record.HostShare) bool { return shared(h) && 1-h.Idle-h.Others-h.Stolen > crowdedHost }) {
		return p.US
	}
	return typicalUS + tailUS
}

// coreWaitUS estimates generously how much of a percentile the nodes waited for a core: what every
// request waited, and what their stalls add. The first is known only from their run-queue times.
func coreWaitUS(r *record.Run, p record.Percentile) (typicalUS, tailUS float64, known bool) {
	var waitsPerS, longestS float64
	for _, s := range cmp.Or(r.Observed, new(record.Observed)).Signals {
		last := min(len(s.AtS), len(s.Values)) - 1
		switch {
		case s.Node <= 0 || s.Of != "" || len(s.Values) == 0:
		case s.Name == signals.StallWait:
			longestS = max(longestS, slices.Max(s.Values))
		case s.Name == signals.RunQueueTime && last > 0 && s.AtS[last] > s.AtS[0]:
			waitsPerS += (s.Values[last] - s.Values[0]) / (s.AtS[last] - s.AtS[0])
			known = true
		}
	}
	tailUS = hops * longestS * 1e6
	// Only for this share of the time was a request outstanding, and all waits may have fallen into it.
	awaited := min(1, r.Throughput()*r.Latency.MeanUS/1e6)
	if !known || awaited <= 0 {
		return 0, tailUS, false
	}
	share := min(1, waitsPerS/awaited)
	median, _ := r.Latency.At(50)
	// By Markov's inequality, the slowest 1% of the requests waited at most 100 times the mean wait.
	tailUS = min(tailUS, share*r.Latency.MeanUS*100/max(0.001, 100-p.Rank))
	return share * median.US, tailUS, true
}

// rigShows reports whether a saturated host or client may account for a third of a percentile, which
// is the share from which the client marks its own delays too.
func rigShows(r *record.Run, p record.Percentile) bool {
	saturated, _ := r.CPULimited()
	if busy := limit.ClientBusy(r); busy || !saturated {
		return busy
	}
	typicalUS, tailUS, known := coreWaitUS(r, p)
	if overloaded(r) { // the typical request waited in the servers' queue, and not for a core
		typicalUS = 0
	}
	return !known || 3*(clientDelayUS(r, p)+typicalUS+tailUS) >= p.US
}
