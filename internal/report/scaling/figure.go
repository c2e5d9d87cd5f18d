package scaling

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/results"
	"raftrig/record"
)

// Figure is one column of the tables, and one panel of a chart.
type Figure struct {
	// Key names it in JSON, with its unit.
	Key  string
	Part Part
	// header heads its column, and title its panel. Both name the unit of format.
	header, title string
	format        func(float64) string
	of            func(*record.Run) (Sample, bool)
}

// The figures of an idle run are the means of the nodes, without the work that its few writes cause with APPLY.
var (
	IdleCPU = Figure{"idle_cores", Idle, "idle CPU %", "idle: CPU per node, % of a core", scaled(100),
		perNode(func(n record.Node, spanS float64) float64 { return (n.Cost.CPUS - n.Apply.CPUS) / spanS })}
	memory = Figure{"idle_memory_bytes", Idle, "MiB", "idle: memory per node, MiB", scaled(1.0 / (1 << 20)),
		perNode(func(n record.Node, _ float64) float64 { return float64(n.Cost.MemoryBytes) })}
	threads = Figure{"idle_threads", Idle, "threads", "idle: threads per node", whole,
		perNode(func(n record.Node, _ float64) float64 { return float64(n.Cost.Threads) })}
	files = Figure{"idle_files", Idle, "files", "idle: open files per node", whole,
		perNode(func(n record.Node, _ float64) float64 { return float64(n.Cost.Files) })}
	packets = Figure{"idle_packets_per_s", Idle, "packets/s", "idle: packets per second and node", rate, idlePackets}

	p99 = Figure{"active_p99_us", Active, "p99 ms", "active: p99, ms", scaled(1e-3), activeP99(results.All)}
	// A load with both has figures for its writes and for its reads, each against its own floor.
	writeP99 = Figure{"active_write_p99_us", Active, "write p99 ms", "active: p99 of the writes, ms", scaled(1e-3), ofMix(activeP99(results.Writes))}
	writeP50 = Figure{"active_write_p50_floors", Active, "write p50/floor", "active: p50 of the writes over their floor", scaled(1), ofMix(overFloor(results.Writes))}
	readP99  = Figure{"active_read_p99_us", Active, "read p99 ms", "active: p99 of the reads, ms", scaled(1e-3), ofMix(activeP99(results.Reads))}
	readP50  = Figure{"active_read_p50_floors", Active, "read p50/floor", "active: p50 of the reads over their floor", scaled(1), ofMix(overFloor(results.Reads))}

	cpu   = Figure{"active_cpu_us", Active, "CPU us", "active: CPU of all nodes per request, us", scaled(1), cpuPerRequest}
	syncs = Figure{"active_syncs", Active, "syncs", "active: syncs of all nodes per request", scaled(1),
		func(r *record.Run) (Sample, bool) { return positive(r.PerRequest().Syncs) }}
	// Throughput is the ceiling.
	Throughput = Figure{"ceiling_per_s", Ceiling, "ceiling", "ceiling, requests/s", rate,
		func(r *record.Run) (Sample, bool) { return positive(r.Throughput()) }}

	medianOutage = Figure{"outage_median_s", Failover, "median s", "a node dies: median outage of its groups, s", scaled(1),
		outage(func(g *record.GroupOutages) float64 { return g.MedianS }, true)}
	// LongestOutage is that of the dead node's groups.
	LongestOutage = Figure{"outage_longest_s", Failover, "longest s", "a node dies: longest outage of its groups, s", scaled(1),
		outage(func(g *record.GroupOutages) float64 { return g.LongestS }, true)}
	// The probe only samples the other groups, so their longest outage has two bounds. The table has the upper one.
	othersSeen = Figure{"others_longest_s", Failover, "others seen s", "a node dies: longest outage seen in the other groups, s", scaled(1),
		bounded(results.AtLeast, func(g *record.GroupOutages) float64 { return g.OthersS })}
	othersOutage = Figure{"others_at_most_s", Failover, "others s", "a node dies: upper bound of the other groups' outages, s", roundedUp,
		bounded(results.AtMost, func(g *record.GroupOutages) float64 { return g.OthersAtMostS })}
	otherElections = Figure{"others_elections", Failover, "elections", "a node dies: elections in the other groups", whole,
		outage(func(g *record.GroupOutages) float64 { return float64(g.OtherElections) }, false)}
	restartOne = Figure{"restart_one_s", Failover, "one node s", "restart of one node until every group has caught up, s", scaled(1), caughtUp}
	// RestartAll is the time until every group has caught up on every node.
	RestartAll = Figure{"restart_all_s", Restart, "all nodes s", "restart of all nodes until every group has caught up, s", scaled(1), caughtUp}

	idleFigures  = []Figure{IdleCPU, memory, threads, files, packets}
	loadFigures  = []Figure{p99, cpu, syncs, Throughput}
	mixFigures   = []Figure{writeP99, writeP50, readP99, readP50}
	faultFigures = []Figure{medianOutage, LongestOutage, othersOutage, otherElections, restartOne, RestartAll}
	// Figures lists them all.
	Figures = slices.Concat(idleFigures, loadFigures, mixFigures, faultFigures, []Figure{othersSeen})
)

// scaled formats a multiple of a value with two significant digits, or without a fraction.
func scaled(by float64) func(float64) string {
	return func(v float64) string {
		if v *= by; v >= 9.95 {
			return whole(v)
		}
		rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.2g", v), 64)
		return strconv.FormatFloat(rounded, 'f', -1, 64)
	}
}

// roundedUp keeps an upper bound one.
func roundedUp(v float64) string { return strconv.FormatFloat(math.Ceil(100*v)/100, 'f', -1, 64) }

func whole(v float64) string { return fmt.Sprintf("%.0f", v) }

func rate(v float64) string {
	if v < 1000 {
		return scaled(1)(v)
	}
	return figures.Rate(v)
}

func positive(v float64) (Sample, bool) { return Sample{Value: v}, v > 0 }

func perNode(of func(n record.Node, spanS float64) float64) func(*record.Run) (Sample, bool) {
	return func(r *record.Run) (Sample, bool) {
		var sum float64
		for _, n := range r.Cluster.Nodes {
			if n.Cost == nil || r.MeasuredS == 0 {
				return Sample{}, false
			}
			sum += of(n, r.CostSpanS(n.ID))
		}
		return positive(sum / float64(max(1, len(r.Cluster.Nodes))))
	}
}

func idlePackets(r *record.Run) (Sample, bool) {
	if e := r.Emulation; e != nil && e.Seconds > 0 {
		return positive(float64(e.Packets) / e.Seconds / float64(len(r.Cluster.Nodes)))
	}
	return perNode(func(n record.Node, spanS float64) float64 { return float64(n.Cost.SentPackets) / spanS })(r)
}

func activeP99(q results.Requests) func(*record.Run) (Sample, bool) {
	return func(r *record.Run) (Sample, bool) {
		v := q.Latency(99, r)
		return Sample{Value: v.Median(), Bound: v.Bound}, v.Known()
	}
}

func overFloor(q results.Requests) func(*record.Run) (Sample, bool) {
	return func(r *record.Run) (Sample, bool) {
		t := q.Timing(r)
		if t.P50US == 0 || t.FloorUS == 0 {
			return Sample{}, false
		}
		return Sample{Value: t.P50US / t.FloorUS, Bound: t.P50Bound}, true
	}
}

// ofMix limits a figure to loads that have writes and reads.
func ofMix(of func(*record.Run) (Sample, bool)) func(*record.Run) (Sample, bool) {
	return func(r *record.Run) (Sample, bool) {
		s, known := of(r)
		return s, known && results.Mixed(r.Knobs.Reads)
	}
}

func cpuPerRequest(r *record.Run) (Sample, bool) {
	busiest, other, _, known := r.Cost()
	return Sample{Value: busiest + other*float64(len(r.Cluster.Nodes)-1)}, known
}

// step returns the first fault of a run, if its figures count.
func step(r *record.Run) (record.Fault, bool) {
	if len(r.Faults) == 0 || r.Faults[0].Err != "" {
		return record.Fault{}, false
	}
	return r.Faults[0], true
}

// outage reads a figure of the groups. With one group, only those of the dead node's groups exist.
func outage(of func(*record.GroupOutages) float64, ofDeadNode bool) func(*record.Run) (Sample, bool) {
	return func(r *record.Run) (Sample, bool) {
		f, known := step(r)
		if f.Groups == nil {
			return Sample{Value: f.OutageS, Bound: results.AtLeast.If(f.OutageOpen && f.ElectedS == nil)}, known && ofDeadNode
		}
		return Sample{Value: of(f.Groups), Bound: results.AtLeast.If(f.Groups.Unserved > 0)}, known
	}
}

// bounded reads a bound of the groups' outages, which is unknown if it is 0.
func bounded(bound results.Bound, of func(*record.GroupOutages) float64) func(*record.Run) (Sample, bool) {
	return func(r *record.Run) (Sample, bool) {
		s, known := outage(of, false)(r)
		return Sample{Value: s.Value, Bound: bound}, known && s.Value > 0
	}
}

// caughtUp is a lower bound if the nodes had not caught up when the run ended.
func caughtUp(r *record.Run) (Sample, bool) {
	switch f, known := step(r); {
	case !known || f.UndoneAtS == nil:
		return Sample{}, false
	case f.CaughtUpS == nil:
		return Sample{Value: r.Knobs.WarmupS + r.MeasuredS - f.UndoneAtS[0], Bound: results.AtLeast}, true
	default:
		return Sample{Value: *f.CaughtUpS}, true
	}
}
