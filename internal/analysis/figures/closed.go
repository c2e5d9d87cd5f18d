package figures

import (
	"cmp"
	"fmt"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// ClosedRuns holds closed-loop runs with 100 outstanding requests and equal settings.
type ClosedRuns struct {
	// Rates are the throughputs of the VALID runs, in requests per second. INVALID runs
	// count only if there is no other.
	Rates   []float64 `json:"rates"`
	Invalid []float64 `json:"invalid,omitempty"`
	Conns   int       `json:"conns,omitempty"`
	// Bound is that of Rates.
	Bound results.Bound `json:"bound,omitempty"`
	// LeaderUS and FollowerUS are the CPU time per request in each VALID run.
	LeaderUS   []float64 `json:"leader_cpu_us,omitempty"`
	FollowerUS []float64 `json:"follower_cpu_us,omitempty"`
	// RemoteLeader is set if a run had its leader outside the client's zone.
	RemoteLeader bool `json:"remote_leader,omitempty"`
	// Unsupported says why the product cannot run with these settings.
	Unsupported string `json:"unsupported,omitempty"`
}

// Add counts a finished run.
func (a *ClosedRuns) Add(run *record.Run) {
	a.Conns, a.RemoteLeader = run.Connections(), a.RemoteLeader || run.Cluster.RemoteLeader() != nil
	if !run.Verdict.Valid {
		a.Invalid = append(a.Invalid, run.Throughput())
		return
	}
	a.Rates, a.Bound = append(a.Rates, run.Throughput()), cmp.Or(a.Bound, results.Throughput(run).Bound)
	a.LeaderUS, a.FollowerUS = append(a.LeaderUS, results.LeaderCPU(run).Samples...), append(a.FollowerUS, results.FollowerCPU(run).Samples...)
}

// MinClosedRuns is the number of VALID closed-loop runs per cell of a throughput table.
const MinClosedRuns = 3

// RemoteLeaderNote follows a figure that includes a round trip between zones.
const RemoteLeaderNote = ", leader in another zone"

// Runs returns the number of runs, VALID or not.
func (a ClosedRuns) Runs() int { return len(a.Rates) + len(a.Invalid) }

// throughput is that of closed-loop runs, as it is published.
var throughput = table.Throughput.In(table.Format{Notation: table.ShortRate})

// Cell has the median throughput and its range.
func (a ClosedRuns) Cell() table.Cell {
	rates, note := a.Rates, ""
	if len(rates) == 0 {
		rates, note = a.Invalid, ", INVALID"
	} else if len(rates) < MinClosedRuns && len(a.Invalid) > 0 {
		note = fmt.Sprintf(", %d of %d runs VALID", len(rates), a.Runs())
	}
	if a.RemoteLeader {
		note += RemoteLeaderNote
	}
	v := throughput.Samples(rates).Bounded(a.Bound)
	v.Invalid = len(a.Rates) == 0
	switch {
	case a.Unsupported != "":
		return table.Plain("n/a")
	case len(rates) == 0:
		return table.Unknown()
	case len(rates) == 1:
		return table.Cell{v}.Then("/s" + note)
	}
	return append(table.Cell{v}.Then("/s ("), v.Range("..")...).Then(note + ")")
}

func (a ClosedRuns) String() string { return a.Cell().String() }

// CPU has the median CPU time per request of the leader and of a follower.
func (a ClosedRuns) CPU() table.Cell {
	if len(a.LeaderUS) == 0 {
		return table.Unknown()
	}
	follower := table.FollowerCPU.Samples(a.FollowerUS)
	if !follower.Known() { // a single node
		follower = table.FollowerCPU.Number(0)
	}
	return table.Cell{table.LeaderCPU.Samples(a.LeaderUS), table.Text(", "), follower, table.Text(" us")}
}

// Describe formats everything in a phrase.
func (a ClosedRuns) Describe() string {
	text := a.String()
	if a.Conns > 0 {
		text += " on " + plural.Count(a.Conns, "connection")
	}
	if len(a.LeaderUS) > 0 {
		text += "; CPU per request (leader, follower) " + a.CPU().String()
	}
	if a.Unsupported != "" {
		text += ": " + a.Unsupported
	}
	return text
}

// ThroughputResult holds one profile's closed-loop runs, with the log in memory and with
// fsync, on the client's usual connections and on one connection per request.
type ThroughputResult struct {
	Memory    ClosedRuns `json:"memory,omitzero"`
	Synced    ClosedRuns `json:"synced,omitzero"`
	Memory100 ClosedRuns `json:"memory_100_conns,omitzero"`
	Synced100 ClosedRuns `json:"synced_100_conns,omitzero"`
}

// Of returns the runs with a durability, on the usual connections or spread over 100.
func (t *ThroughputResult) Of(durable string, spread bool) *ClosedRuns {
	switch synced := durable == record.Synced; {
	case synced && spread:
		return &t.Synced100
	case synced:
		return &t.Synced
	case spread:
		return &t.Memory100
	}
	return &t.Memory
}
