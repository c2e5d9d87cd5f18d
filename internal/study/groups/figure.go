package groups

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/record"
)

// Figure is a key in the JSON, a column of a table, and a panel of the chart. All three follow from its place in allFigures.
type Figure struct {
	table.Figure
	// Part is the run that measures it.
	Part Part
	// question has it in its table. It is nil for a figure that only the JSON has.
	question *Question
	// title is that of its panel, with the unit of its format. Without one, it has no panel.
	title string
}

// allFigures are in the order of the columns and of the panels.
var allFigures = []Figure{
	IdleCPU,
	{Part: Idle, question: idleGroups, title: "idle: memory per node, MiB", Figure: table.Figure{
		Key: "idle_memory_bytes", Heading: "MiB", Unit: table.Bytes, Format: scaled(1.0 / (1 << 20)), Better: table.Lower,
		Of: table.PerRun(perNode(func(n record.Node, _ float64) float64 { return float64(n.Cost.MemoryBytes) })),
	}},
	{Part: Idle, question: idleGroups, Figure: table.Figure{
		Key: "idle_threads", Heading: "threads", Unit: table.Count, Better: table.Lower,
		Of: table.PerRun(perNode(func(n record.Node, _ float64) float64 { return float64(n.Cost.Threads) })),
	}},
	{Part: Idle, question: idleGroups, Figure: table.Figure{
		Key: "idle_files", Heading: "files", Unit: table.Count, Better: table.Lower,
		Of: table.PerRun(perNode(func(n record.Node, _ float64) float64 { return float64(n.Cost.Files) })),
	}},
	{Part: Idle, question: idleGroups, title: "idle: packets per second and node", Figure: table.Figure{
		Key: "idle_packets_per_s", Heading: "packets/s", Unit: table.PerSecond, Format: perSecond, Better: table.Lower, Of: table.PerRun(idlePackets),
	}},

	{Part: Active, question: activeGroups, title: "active: p99, ms", Figure: table.Figure{
		Key: "active_p99_us", Heading: "p99 ms", Unit: table.Microseconds, Format: scaled(1e-3), Better: table.Lower, Of: table.PerRun(latency(results.All, 99)),
	}},
	// A load with both has figures for its writes and for its reads, each against its own floor.
	{Part: Active, question: writesAndReads, title: "active: p99 of the writes, ms", Figure: table.Figure{
		Key: "active_write_p99_us", Heading: "write p99 ms", Unit: table.Microseconds, Format: scaled(1e-3), Better: table.Lower,
		Of: table.PerRun(ofMix(latency(results.Writes, 99))),
	}},
	{Part: Active, question: writesAndReads, Figure: table.Figure{
		Key: "active_write_p50_floors", Heading: "write p50/floor", Unit: table.Ratio, Format: twoDigits, Better: table.Lower,
		Of: table.PerRun(ofMix(overFloor(results.Writes))),
	}},
	{Part: Active, question: writesAndReads, title: "active: p99 of the reads, ms", Figure: table.Figure{
		Key: "active_read_p99_us", Heading: "read p99 ms", Unit: table.Microseconds, Format: scaled(1e-3), Better: table.Lower,
		Of: table.PerRun(ofMix(latency(results.Reads, 99))),
	}},
	{Part: Active, question: writesAndReads, Figure: table.Figure{
		Key: "active_read_p50_floors", Heading: "read p50/floor", Unit: table.Ratio, Format: twoDigits, Better: table.Lower,
		Of: table.PerRun(ofMix(overFloor(results.Reads))),
	}},
	{Part: Active, question: activeGroups, title: "active: CPU of all nodes per request, us", Figure: table.Figure{
		Key: "active_cpu_us", Heading: "CPU us", Unit: table.Microseconds, Format: twoDigits, Better: table.Lower, Of: table.PerRun(cpuPerRequest),
	}},
	{Part: Active, question: activeGroups, title: "active: syncs of all nodes per request", Figure: table.Figure{
		Key: "active_syncs", Heading: "syncs", Unit: table.Ratio, Format: twoDigits, Better: table.Lower,
		Of: table.PerRun(func(r *record.Run) (results.Sample, bool) { return positive(r.PerRequest().Syncs) }),
	}},
	Throughput,

	{Part: Failover, question: failoverAndRestart, Figure: table.Figure{
		Key: "outage_median_s", Heading: "median s", Unit: table.Seconds, Format: twoDigits, Better: table.Lower,
		Of: table.PerRun(outage(func(g *record.GroupOutages) float64 { return g.MedianS }, true)),
	}},
	LongestOutage,
	// The probe only samples the other groups, so their longest outage has two bounds. The table has the upper one.
	{Part: Failover, question: failoverAndRestart, Figure: table.Figure{
		Key: "others_at_most_s", Heading: "others s", Unit: table.Seconds, Format: table.Format{Notation: table.RoundedUp, Decimals: 2}, Better: table.Lower,
		Of: table.PerRun(bounded(results.AtMost, func(g *record.GroupOutages) float64 { return g.OthersAtMostS })),
	}},
	{Part: Failover, Figure: table.Figure{
		Key: "others_longest_s", Unit: table.Seconds, Format: twoDigits, Better: table.Lower,
		Of: table.PerRun(bounded(results.AtLeast, func(g *record.GroupOutages) float64 { return g.OthersS })),
	}},
	{Part: Failover, question: failoverAndRestart, Figure: table.Figure{
		Key: "others_elections", Heading: "elections", Unit: table.Count, Better: table.Lower,
		Of: table.PerRun(outage(func(g *record.GroupOutages) float64 { return float64(g.OtherElections) }, false)),
	}},
	{Part: Failover, question: failoverAndRestart, Figure: table.Figure{
		Key: "restart_one_s", Heading: "one node s", Unit: table.Seconds, Format: twoDigits, Better: table.Lower, Of: table.PerRun(caughtUp),
	}},
	RestartAll,
}

// figuresWith returns allFigures, and among those of the active groups the further figures of runs with such an SLO.
func figuresWith(slo []results.SLOPercentile) []Figure {
	further := results.Map(table.WithoutP50AndP99(table.Further(slo)), func(f table.Figure) Figure {
		f.Key = "active_" + f.Key
		return Figure{Figure: f, Part: Active, question: activeGroups, title: "active: " + f.Heading}
	})
	ceiling := slices.IndexFunc(allFigures, func(f Figure) bool { return f.Part == Ceiling })
	return slices.Concat(allFigures[:ceiling], further, allFigures[ceiling:])
}

// These are the headline figures, which the answer and the published chart name.
var (
	// IdleCPU is the mean of the nodes, without the work that an idle run's few writes cause with APPLY.
	IdleCPU = Figure{Part: Idle, question: idleGroups, title: "idle: CPU per node, % of a core", Figure: table.Figure{
		Key: "idle_cores", Heading: "idle CPU %", Unit: table.Cores, Format: scaled(100), Better: table.Lower,
		Of: table.PerRun(perNode(func(n record.Node, spanS float64) float64 { return (n.Cost.CPUS - n.Apply.CPUS) / spanS })),
	}}
	// Throughput is the ceiling.
	Throughput = Figure{Part: Ceiling, question: activeGroups, title: "ceiling, requests/s", Figure: table.Figure{
		Key: "ceiling_per_s", Heading: "ceiling", Unit: table.PerSecond, Format: perSecond, Better: table.Higher,
		Of: table.PerRun(func(r *record.Run) (results.Sample, bool) { return positive(r.Throughput()) }),
	}}
	// LongestOutage is that of the dead node's groups.
	LongestOutage = Figure{Part: Failover, question: failoverAndRestart, title: "a node dies: longest outage of its groups, s", Figure: table.Figure{
		Key: "outage_longest_s", Heading: "longest s", Unit: table.Seconds, Format: twoDigits, Better: table.Lower,
		Of: table.PerRun(outage(func(g *record.GroupOutages) float64 { return g.LongestS }, true)),
	}}
	// RestartAll is the time until every group has caught up on every node.
	RestartAll = Figure{Part: Restart, question: failoverAndRestart, title: "restart of all nodes until every group has caught up, s", Figure: table.Figure{
		Key: "restart_all_s", Heading: "all nodes s", Unit: table.Seconds, Format: twoDigits, Better: table.Lower, Of: table.PerRun(caughtUp),
	}}
)

var (
	twoDigits = table.Format{Notation: table.TwoDigits}
	perSecond = table.Format{Notation: table.SmallRate}
)

// scaled prints a multiple of a value with two significant digits, or without a fraction.
func scaled(times float64) table.Format { return table.Format{Notation: table.TwoDigits, Times: times} }

// sample measures the figure in a run, which may be INVALID.
func (f Figure) sample(r *record.Run) (_ results.Sample, known bool) {
	v := f.Of(r)
	s := results.SampleOf(r, v.Median())
	s.Bound, s.FloorUS = v.Bound, v.FloorUS
	s.Invalid = results.Distinct(r.Verdict.Reasons, func(why record.Reason) string { return why.Code })
	// Recovery from a fault competes for a full host's CPU, so with more of it the product might have been faster.
	if saturated, _ := r.CPULimited(); saturated && r.Script != "" && f.Unit == table.Seconds {
		s.Bound = cmp.Or(s.Bound, results.AtMost)
	}
	return s, v.Known()
}

// sampler returns a figure of one run, and whether the run has it.
type sampler = func(*record.Run) (results.Sample, bool)

func positive(v float64) (results.Sample, bool) { return results.Sample{Value: v}, v > 0 }

// perNode is the mean of the nodes.
func perNode(of func(n record.Node, spanS float64) float64) sampler {
	return func(r *record.Run) (results.Sample, bool) {
		var sum float64
		for _, n := range r.Cluster.Nodes {
			if n.Cost == nil || r.MeasuredS == 0 {
				return results.Sample{}, false
			}
			sum += of(n, r.CostSpanS(n.ID))
		}
		return positive(sum / float64(max(1, len(r.Cluster.Nodes))))
	}
}

func idlePackets(r *record.Run) (results.Sample, bool) {
	if e := r.Emulation; e != nil && e.Seconds > 0 {
		return positive(float64(e.Packets) / e.Seconds / float64(len(r.Cluster.Nodes)))
	}
	return perNode(func(n record.Node, spanS float64) float64 { return float64(n.Cost.SentPackets) / spanS })(r)
}

func latency(q results.Requests, rank float64) sampler {
	return func(r *record.Run) (results.Sample, bool) { return q.Sample(rank, r) }
}

// overFloor is p50 as a multiple of its floor.
func overFloor(q results.Requests) sampler {
	return func(r *record.Run) (results.Sample, bool) {
		p50, known := q.Sample(50, r)
		if !known || p50.FloorUS == 0 {
			return results.Sample{}, false
		}
		return results.Sample{Value: p50.Value / p50.FloorUS, Bound: p50.Bound}, true
	}
}

// ofMix limits a figure to loads that have writes and reads.
func ofMix(of sampler) sampler {
	return func(r *record.Run) (results.Sample, bool) {
		s, known := of(r)
		return s, known && results.Mixed(r.Knobs.Reads)
	}
}

func cpuPerRequest(r *record.Run) (results.Sample, bool) {
	busiest, other, _, known := r.Cost()
	return results.Sample{Value: busiest + other*float64(len(r.Cluster.Nodes)-1)}, known
}

// firstFault returns the first fault of a run, if its figures count.
func firstFault(r *record.Run) (record.Fault, bool) {
	if len(r.Faults) == 0 || r.Faults[0].Err != "" {
		return record.Fault{}, false
	}
	return r.Faults[0], true
}

// outage reads a figure of the groups. With one group, only those of the dead node's groups exist.
func outage(of func(*record.GroupOutages) float64, ofDeadNode bool) sampler {
	return func(r *record.Run) (results.Sample, bool) {
		f, known := firstFault(r)
		if f.Groups == nil {
			return results.Sample{Value: f.OutageS, Bound: results.AtLeast.If(f.OutageOpen && f.ElectedS == nil)}, known && ofDeadNode
		}
		return results.Sample{Value: of(f.Groups), Bound: results.AtLeast.If(f.Groups.Unserved > 0)}, known
	}
}

// bounded reads a bound of the groups' outages, which is unknown if it is 0.
func bounded(bound results.Bound, of func(*record.GroupOutages) float64) sampler {
	return func(r *record.Run) (results.Sample, bool) {
		s, known := outage(of, false)(r)
		return results.Sample{Value: s.Value, Bound: bound}, known && s.Value > 0
	}
}

// caughtUp is a lower bound if the nodes had not caught up when the run ended.
func caughtUp(r *record.Run) (results.Sample, bool) {
	switch f, known := firstFault(r); {
	case !known || f.UndoneAtS == nil:
		return results.Sample{}, false
	case f.CaughtUpS == nil:
		return results.Sample{Value: r.Knobs.WarmupS + r.MeasuredS - f.UndoneAtS[0], Bound: results.AtLeast}, true
	default:
		return results.Sample{Value: *f.CaughtUpS}, true
	}
}
