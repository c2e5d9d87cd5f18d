package table

import (
	"fmt"

	"raftrig/internal/results"
	"raftrig/record"
)

// These are the figures that several results have. A result gives them its own heading and format with
// [Figure.Named] and [Figure.In], and declares the figures that only it has.
var (
	// P50 and P99 are the latencies of all requests.
	P50 = Percentile(results.All, 50)
	P99 = Percentile(results.All, 99)

	// Throughput is that at the runs' load.
	Throughput = Figure{Key: "throughput_per_s", Heading: "throughput", Unit: PerSecond, Better: Higher, Of: results.Throughput}
	// Ceiling is the highest throughput of closed-loop runs.
	Ceiling = Figure{
		Key: "ceiling_per_s", Heading: "ceiling", Unit: PerSecond, Format: Format{Notation: Rate, Suffix: "/s"}, Better: Higher,
		Of: func(runs ...*record.Run) results.Value { return results.CeilingOf(runs, results.StepOf).Value },
	}
	// ConfirmedRate is the highest rate at which repeated runs met an SLO.
	ConfirmedRate = Figure{Key: "confirmed_per_s", Heading: "confirmed rate", Unit: PerSecond, Format: Format{Notation: ExactRate}, Better: Higher}
	// FailedRate is the lowest rate at which a run missed it.
	FailedRate = Figure{Key: "lowest_failed_per_s", Heading: "failed at", Unit: PerSecond, Format: Format{Notation: ExactRate}, Better: Higher}

	// LeaderCPU is the CPU time per request.
	LeaderCPU = Figure{Key: "leader_cpu_us", Heading: "leader CPU", Unit: Microseconds, Format: Format{Decimals: 1}, Better: Lower, Of: results.LeaderCPU}
	// FollowerCPU is the mean of the other nodes.
	FollowerCPU = Figure{Key: "follower_cpu_us", Heading: "follower CPU", Unit: Microseconds, Format: Format{Decimals: 1}, Better: Lower, Of: results.FollowerCPU}

	// Failover is the time without service after a leader crash.
	Failover = Figure{
		Key: "failover_s", Heading: "failover", Unit: Seconds, Format: Format{Decimals: 1, Suffix: " s"}, Better: Lower,
		Of: func(runs ...*record.Run) results.Value { return results.Failover(runs...).Value },
	}
	// Election is the part of it until a leader was elected.
	Election = Figure{
		Key: "election_s", Heading: "election", Unit: Seconds, Format: Failover.Format, Better: Lower,
		Of: func(runs ...*record.Run) results.Value { return results.Failover(runs...).Election },
	}
)

// Milliseconds is the format of latencies in a table whose heading or legend has the unit.
var Milliseconds = Format{Notation: ThreeDigits, Per: 1e3}

// Percentile is the latency of some requests at a rank, such as 99.
func Percentile(q results.Requests, rank float64) Figure {
	key, heading := fmt.Sprintf("p%g_us", rank), fmt.Sprintf("p%g", rank)
	if q != results.All {
		key, heading = fmt.Sprintf("%s_%s", q, key), fmt.Sprintf("%s %s", q, heading)
	}
	return Figure{
		Key: key, Heading: heading, Unit: Microseconds, Format: Format{Notation: Latency, Marks: Relations}, Better: Lower,
		Of: func(runs ...*record.Run) results.Value { return q.Latency(rank, runs...) },
	}
}

var floorMultiple = Figure{Key: "p50_floors", Unit: Ratio, Format: Format{Decimals: 2, Marks: Unmarked}, Better: Lower}

// OverFloor returns p50 as a multiple of its floor in parentheses, to follow the latency. It is empty unless both are known.
func OverFloor(p50 results.Value) Cell {
	if !p50.Known() || p50.FloorUS == 0 {
		return nil
	}
	return Cell{Text(" ("), floorMultiple.Number(p50.Median() / p50.FloorUS).Bounded(p50.Bound).From(p50.Runs...), Text(")")}
}
