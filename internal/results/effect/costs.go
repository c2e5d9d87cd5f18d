package effect

import (
	"math"
	"strconv"

	"raftrig/sweep/ladder"
	"raftrig/sweep/stats"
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

func perWrite(r ladder.Row, perRequest float64) float64 {
	if text := r.Settings["reads"]; text != "" {
		reads, _ := strconv.ParseFloat(text, 64)
		return perRequest / positive(1-reads)
	}
	return perRequest
}

// Costs are what the servers use. Lower is better.
var Costs = []stats.Metric{
	{Name: "leader CPU us/request", Of: leaderCPU},
	{Name: "follower CPU us/request", Of: followerCPU},
	{Name: "syncs/write", Of: func(r ladder.Row) float64 { return r.SyncsPerWrite }},
	{Name: "disk B/write", Of: func(r ladder.Row) float64 { return perWrite(r, r.DiskB) }},
	{Name: "network B/write", Of: func(r ladder.Row) float64 { return perWrite(r, r.NodesB) }},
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
	return cost{stats.Metric{Name: name, Of: over(to)}, []measure{of, over(third)}}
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
