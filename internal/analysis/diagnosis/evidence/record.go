package evidence

import (
	"cmp"
	"maps"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// Only this file reads a record. It takes nothing that was merely requested, such as the emulated
// conditions, and nothing that was concluded, such as the verdict.

// minDuration keeps the window of a record without one from being a divisor of 0.
const minDuration = 1e-3

// Read returns what was observed in a run or a watch. It accepts records of every release.
func Read(r *record.Run) Observations {
	c := r.Cluster
	o := Observations{
		Load: readLoad(r), setup: readSetup(r), events: readEvents(r), voters: c.Voters(),
		before: Term{0, c.LeaderBefore, float64(c.TermBefore)},
		after:  Term{r.MeasuredS, c.LeaderAfter, float64(c.TermAfter)},
		hosts:  r.Hosts, coldJIT: r.Cold(), idleSyncs: readIdleSyncs(r),
		synced:      c.Durable != record.Memory && c.Durable != record.Written,
		allRequests: percentilesOf(r.Latency),
	}
	o.signals, o.parts = readSignals(r)
	if !o.Load.Watch {
		o.latency, o.client = readLatency(r, o.Load), readClient(r)
	}
	o.latency.duration, o.latency.interval = o.signals.duration, o.signals.interval
	o.client.duration, o.client.slowestRequest = o.signals.duration, o.latency.Max
	for _, n := range c.All() {
		o.nodes = append(o.nodes, n.ID)
		if c.Existing() && n.Addr == "" {
			o.unaddressed = append(o.unaddressed, n.ID)
		}
	}
	if r.Grouped() && len(o.voters) > 0 { // every node leads some groups, so any stands for the leader
		o.before, o.after = Term{Leader: o.voters[0]}, Term{SeenAt: r.MeasuredS, Leader: o.voters[0]}
		if r.Groups != nil && len(r.Faults) == 0 { // faults are meant to cause elections
			o.groupChanges = r.Groups.Elections
		}
	}
	return o
}

func readSetup(r *record.Run) Setup {
	s := Setup{
		Product: r.Product, Existing: r.Cluster.Existing(), ExactMaxima: r.Frontend() == record.Common, Settings: map[string]string{},
		RaftGroups: r.Knobs.Groups, ApplyCost: r.Cluster.Apply().Seconds(), BusiestGroupShare: limit.BusiestGroupShare(r.Knobs),
	}
	for _, n := range r.Cluster.All() {
		for name, value := range n.Settings {
			s.Settings[name] = cmp.Or(s.Settings[name], value)
		}
	}
	if r.Observed != nil {
		s.WindowWrites, s.WindowSettings = float64(r.Observed.WindowWrites), r.Observed.WindowSettings
	}
	if r.Emulation != nil {
		s.EmulatedDisks = slices.ContainsFunc(r.Emulation.Syncs, func(s record.NodeSyncs) bool { return s.Count > 0 })
	}
	return s
}

func readSignals(r *record.Run) (*Signals, Parts) {
	all := &Signals{
		duration: max(r.MeasuredS, minDuration), interval: pollInterval, began: float64(r.Started.Unix()),
		series: map[key]Series{}, before: map[key]float64{},
	}
	parts := Parts{map[string][]Part{}}
	if o := r.Observed; o != nil {
		all.missing, all.unsupported = o.Missing, o.Unsupported
		all.interval, all.scraped = max(pollInterval, o.IntervalS), o.IntervalS > 0
		for _, s := range o.Signals {
			if len(s.AtS) != len(s.Values) || !slices.IsSorted(s.AtS) {
				continue // it is damaged
			}
			series, k := Series{s.AtS, s.Values}, key{s.Name, s.Node, s.Peer}
			if s.Of != "" {
				parts.bySignal[s.Name] = append(parts.bySignal[s.Name], Part{series, s.Node, s.Of})
			} else {
				all.series[k], all.before[k] = series, s.Before
			}
		}
	}
	for k, ends := range readTotals(r) {
		if !all.series[k].Known() {
			all.series[k] = Series{[]float64{0, all.duration}, ends}
		}
	}
	return all, parts
}

// readTotals returns the values at the window's two ends that stand in for a signal that was not read.
func readTotals(r *record.Run) map[key][]float64 {
	// Older records have no other round trips than those that a probe has measured.
	var probed record.Conditions
	if r.Observed == nil && r.Conditions != nil {
		probed.RTTUS = r.Conditions.MeasuredRTTUS
	}
	totals := map[key][]float64{}
	for _, n := range r.Cluster.All() {
		if n.Err != "" {
			totals[key{signals.Up, n.ID, 0}] = []float64{0, 0}
		}
		if n.Cost != nil {
			totals[key{signals.CPUTime, n.ID, 0}] = []float64{0, r.InWindow(n.ID, n.Cost.CPUS)}
		}
		for _, peer := range r.Cluster.Nodes {
			if rtt := cmp.Or(r.Cluster.RoundTripUS(n.ID, peer.ID)/1e6, probed.RTT(n.ID, peer.ID).Seconds()); rtt > 0 {
				totals[key{signals.MinRTT, n.ID, peer.ID}] = []float64{rtt, rtt}
			}
		}
	}
	return totals
}

func readIdleSyncs(r *record.Run) map[int]float64 {
	times := map[int]float64{}
	for _, n := range r.Cluster.All() {
		if n.Disk != nil {
			times[n.ID] = n.Disk.P50US / 1e6
		}
	}
	if r.Emulation != nil {
		for i, s := range r.Emulation.Syncs {
			if s.Count > 0 {
				times[i+1] = s.MeanUS / 1e6
			}
		}
	}
	return times
}

// readEvents leaves out membership events, whose text comes from the script.
func readEvents(r *record.Run) (events Events) {
	for _, e := range r.Events {
		e.AtS -= r.Knobs.WarmupS
		if e.AtS >= 0 && e.Kind != record.Member {
			events.all = append(events.all, e)
		}
	}
	return events
}

func readLoad(r *record.Run) Load {
	k, m := r.Knobs, r.Measured
	l := Load{Aborted: r.Rig.Fault != "", LimitedBy: limit.Of(r)}
	if m.Offered <= 0 && r.BacklogAtStart <= 0 || r.MeasuredS <= 0 {
		l.Watch, l.WriteShare = true, 1
		return l
	}
	offered := float64(max(1, m.Offered))
	l.ClosedLoop, l.Threads, l.Burst = k.Mode == record.ClosedLoop, k.Threads, k.Burst
	l.ReadOnly, l.WriteShare = k.Reads >= 1, 1-k.Reads
	l.MeanSize, l.MaxSize = float64(k.MeanSize()), float64(k.Size)
	l.Offered, l.Rate = offered/r.MeasuredS, r.Throughput()
	l.Unserved, l.Capped = 1-float64(m.OK)/offered, float64(m.DroppedCap)/offered
	l.Outpaced = !l.ClosedLoop && ShareBehind(r) > mostSeconds
	return l
}

const (
	// An open loop is outpaced if more than mostSeconds of its seconds are behind.
	mostSeconds = 0.5
	// A second is behind if more than one in behindOneIn of its requests was not served. Empirical.
	behindOneIn = 200
	// The client's lag is its own unless the servers held back more than one in heldBackOneIn of the requests. Empirical.
	heldBackOneIn = 100
)

// ShareBehind is the share of a window's seconds in which the system answered, but less than it was offered.
func ShareBehind(r *record.Run) float64 {
	seconds := measuredSeconds(r)
	behind := results.Where(seconds, func(s record.Second) bool { return s.OK > 0 && behindOneIn*(s.Offered-s.OK) > s.Offered })
	return ratio(float64(len(behind)), float64(len(seconds)))
}

func measuredSeconds(r *record.Run) []record.Second {
	return results.Where(r.Series, func(s record.Second) bool { return s.Phase == "measure" })
}

func readClient(r *record.Run) Client {
	c := Client{StalledTime: r.Rig.AwayS, LongestStall: r.Rig.AwayLongestS}
	if heldBackOneIn*r.Rig.Waited <= r.Measured.Offered {
		c.MeanLag, c.MedianLag = r.Lag.MeanUS/1e6, percentilesOf(r.Lag).P50
	}
	for _, client := range append([]record.Client{{Rig: r.Rig, Pace: r.Knobs.Pace}}, r.Clients...) {
		if saturation, remedy := limit.SaturatedClient(r, client); saturation != "" {
			c.Saturation, c.Remedy = saturation, remedy
		}
	}
	return c
}

func readLatency(r *record.Run, load Load) Latency {
	d, writes := r.Writes()
	if writes == 0 {
		d = r.Latency
	}
	percentile := func(rank float64) float64 {
		p, _ := d.At(rank)
		return p.US / 1e6
	}
	l := Latency{
		P50: percentile(50), Mean: d.MeanUS / 1e6, Max: d.MaxUS / 1e6,
		FewForP50: results.Withheld(d, 50), FewForP99: results.Withheld(d, 99),
		LongestGap: r.Silence.S, LongestGapAt: r.Silence.AtS - r.Knobs.WarmupS,
		Seconds: readSeconds(r), Types: readTypes(r), Reads: readReads(r),
	}
	// A percentile among the unserved requests says nothing about the served ones.
	l.P99 = min(percentile(99), l.Max)
	if r.Measured.OK <= 0 {
		l.P50, l.Mean, l.P99, l.Max = r.MeasuredS, r.MeasuredS, r.MeasuredS, r.MeasuredS
	} else if load.Unserved > UnservedSkewsMedian {
		l.P50 = l.Mean
	}
	// In an open loop, the part of a gap between replies that no slow or unserved request accounts for is the schedule's.
	if idle := l.LongestGap - max(l.Max, r.Latency.MaxUS/1e6) - load.Unserved*r.MeasuredS; idle > 0 && !load.ClosedLoop {
		l.LongestGap -= idle
		l.LongestGapAt += idle
	}
	l.MedianStages, l.TailStages = readStages(r)
	if objective := r.Objective(); objective != nil {
		l.MissedSLO = objective.Exceeded()
		missed, _ := record.ParseSLO(l.MissedSLO)
		for _, b := range missed.Latencies() {
			l.MissedBound = min(cmp.Or(l.MissedBound, b.Under.Seconds()), b.Under.Seconds())
		}
	}
	return l
}

func readSeconds(r *record.Run) Seconds {
	return results.Map(measuredSeconds(r), func(s record.Second) Second {
		second := Second{
			At: max(0, float64(s.Second)-r.Knobs.WarmupS), OK: float64(s.OK), Failed: float64(s.Failed + s.Lost + s.Dropped),
			P50: s.P50US / 1e6, Mean: s.MeanUS / 1e6, P99: s.P99US / 1e6, Max: s.MaxUS / 1e6,
		}
		if r.Rig.Waited <= 0 { // otherwise a stalled server may have caused each second's longest lag
			second.Lag = s.LagMaxUS / 1e6
		}
		return second
	})
}

func readReads(r *record.Run) map[int]Percentiles {
	reads := map[int]Percentiles{0: percentilesOf(r.Kinds["reads"].Latency)}
	for _, reader := range r.Readers {
		if reader.Latency != nil {
			reads[reader.Node] = percentilesOf(*reader.Latency)
		}
	}
	return reads
}

// readTypes prefers a workload's own operations to the reads, the writes and their sizes.
func readTypes(r *record.Run) (all []RequestType) {
	for _, op := range r.Operations {
		all = append(all, RequestType{Name: op.Name, Percentiles: percentilesOf(op.Latency)})
	}
	if all != nil {
		return all
	}
	for _, name := range slices.Sorted(maps.Keys(r.Kinds)) {
		all = append(all, RequestType{Name: name, Percentiles: percentilesOf(r.Kinds[name].Latency)})
	}
	for _, s := range r.Sizes {
		all = append(all, RequestType{BySize: true, WriteSize: float64(s.Bytes), Percentiles: percentilesOf(s.Latency)})
	}
	return all
}

func readStages(r *record.Run) (median, tail map[string]float64) {
	if r.Stages == nil {
		return nil, nil
	}
	byName := func(stages []record.Stage) map[string]float64 {
		times := map[string]float64{}
		for _, s := range stages {
			times[s.Name] = s.US / 1e6
		}
		return times
	}
	return byName(r.Stages.P50), byName(r.Stages.P99)
}

// Totals are figures of a whole run that no signal has. They serve to compare runs.
type Totals struct {
	// MedianStages and TailStages are as in Latency.
	MedianStages, TailStages map[string]float64
	// InFlightUse is the highest share of MAX_INFLIGHT that was outstanding.
	InFlightUse float64
	// LagP99 is the p99 of the schedule lag, and Compiling the JIT compiler's share of the window. They are nil if unknown.
	LagP99, Compiling *float64
	// SentBytes and SentPackets are the leader's, per second.
	SentBytes, SentPackets float64
}

// ReadTotals returns the totals of a run that a node led.
func ReadTotals(r *record.Run, leader int) (t Totals) {
	t.MedianStages, t.TailStages = readStages(r)
	if lag, ok := r.Lag.Figure(99); ok {
		t.LagP99 = new(lag.US / 1e6)
	}
	if r.JIT != nil {
		t.Compiling = new(r.JIT.BusyShare)
	}
	for _, s := range measuredSeconds(r) {
		t.InFlightUse = max(t.InFlightUse, ratio(float64(s.InFlight), float64(r.Knobs.MaxInflight)))
	}
	if r.Measured.DroppedCap > 0 { // the series has only one instant of each second
		t.InFlightUse = 1
	}
	for _, n := range r.Cluster.All() {
		if n.ID == leader && n.Cost != nil {
			span := r.CostSpanS(n.ID)
			t.SentBytes, t.SentPackets = ratio(float64(n.Cost.SentBytes), span), ratio(float64(n.Cost.SentPackets), span)
		}
	}
	return t
}
