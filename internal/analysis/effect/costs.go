package effect

import (
	"math"
	"strconv"

	"raftrig/internal/analysis/stats"
	"raftrig/internal/results/table"
	"raftrig/sweep/ladder"
)

type measure = func(ladder.Row) float64

func leaderCPU(r ladder.Row) float64   { return positive(r.LeaderCPUUS) }
func followerCPU(r ladder.Row) float64 { return positive(r.OtherCPUUS) }
func clientCPU(r ladder.Row) float64   { return positive(r.ClientCPUUS) }

func positive(v float64) float64 {
	if v > 0 {
		return v
	}
	return math.NaN()
}

func diskBytes(r ladder.Row) float64    { return r.DiskB }
func networkBytes(r ladder.Row) float64 { return r.NodesB }

func syncsPerRequest(r ladder.Row) float64 {
	reads, _ := strconv.ParseFloat(r.Settings["reads"], 64)
	return r.SyncsPerWrite * (1 - reads)
}

// withReads limits a measure to the runs with reads, or to those without. The cost of a write
// is unknown among reads.
func withReads(reads bool, of measure) measure {
	return func(r ladder.Row) float64 {
		if (r.Settings["reads"] != "") != reads {
			return math.NaN()
		}
		return of(r)
	}
}

// Costs are what the servers use. Lower is better.
var Costs = []stats.Metric{
	{Name: "leader CPU us/request", Unit: table.Microseconds, Of: leaderCPU},
	{Name: "follower CPU us/request", Unit: table.Microseconds, Of: followerCPU},
	{Name: "syncs/write", Unit: table.Count, Of: withReads(false, func(r ladder.Row) float64 { return r.SyncsPerWrite })},
	{Name: "disk B/write", Unit: table.Bytes, Of: withReads(false, diskBytes)},
	{Name: "network B/write", Unit: table.Bytes, Of: withReads(false, networkBytes)},
	{Name: "syncs/request", Unit: table.Count, Of: withReads(true, syncsPerRequest)},
	{Name: "disk B/request", Unit: table.Bytes, Of: withReads(true, diskBytes)},
	{Name: "network B/request", Unit: table.Bytes, Of: withReads(true, networkBytes)},
}

// cost is a tested metric.
type cost struct {
	stats.Metric
	// checks are set for a ratio: other measures of its numerator, without its denominator.
	checks []measure
}

// relativeCPU divides one process's CPU time by another's in the same run, which cancels the
// speed of a host that they share.
func relativeCPU(name string, of, to, third measure) cost {
	over := func(denominator measure) measure {
		return func(r ladder.Row) float64 { return of(r) / denominator(r) }
	}
	return cost{stats.Metric{Name: name, Unit: table.Ratio, Of: over(to)}, []measure{of, over(third)}}
}

func testedCosts() (all []cost) {
	for _, m := range Costs {
		all = append(all, cost{Metric: m})
	}
	return append(all,
		relativeCPU("leader/follower CPU", leaderCPU, followerCPU, clientCPU),
		relativeCPU("leader/client CPU", leaderCPU, clientCPU, followerCPU),
		relativeCPU("follower/client CPU", followerCPU, clientCPU, leaderCPU))
}
