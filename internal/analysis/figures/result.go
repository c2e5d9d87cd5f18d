// Package figures stores the results that a comparison measured for publication, and
// formats them as tables. A folder of figures has a file PRODUCT.json per product, and the
// records behind it in a folder PRODUCT.
package figures

import (
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
)

// The parts that choose measures. Each succeeds or fails, and is kept, on its own.
const (
	PartThroughput      = "throughput"
	PartCrashes         = "crashes"
	PartRate            = "rate"
	PartCurve           = "curve"
	PartLong            = "long"
	PartStockThroughput = "stock-throughput"
	PartStockCrashes    = "stock-crashes"
)

// Result is one product's results, as choose prints them in JSON.
type Result struct {
	Product string     `json:"product"`
	Class   rank.Class `json:"class,omitzero"`
	RateResult
	CrashResult
	ThroughputResult
	// StockCrashes and StockThroughput were measured with PROFILE=stock.
	StockCrashes    CrashResult      `json:"stock_crashes,omitzero"`
	StockThroughput ThroughputResult `json:"stock_throughput,omitzero"`
	Version         string           `json:"version"`
	Voters          int              `json:"voters,omitempty"`
	// Runs is the number of runs of all kinds.
	Runs int `json:"runs"`
	// Cold is set if a run was measured before its JIT compilers had settled.
	Cold bool `json:"cold,omitempty"`
	// Broken describes a safety violation, which voids every other result.
	Broken string `json:"broken,omitempty"`
	// Error says why a part could not be measured.
	Error string `json:"error,omitempty"`
}

// RateResult is the outcome of the search for the maximum rate within the SLO.
type RateResult struct {
	// Rate is the confirmed rate in requests per second, or 0; Unconfirmed then says why.
	Rate        float64            `json:"rate"`
	Confirmed   *results.Confirmed `json:"confirmed,omitempty"`
	Unconfirmed string             `json:"unconfirmed,omitempty"`
	// Candidate is the search's estimate, and Part its range over four periods of the
	// search. Met and Missed count the search's runs.
	Candidate float64    `json:"candidate"`
	Part      [2]float64 `json:"rate_in_parts"`
	Met       int        `json:"met"`
	Missed    int        `json:"missed"`
	// Forgotten counts the runs that the host disturbed; Disturbed is set if they are
	// more than a third.
	Forgotten int  `json:"forgotten"`
	Disturbed bool `json:"disturbed"`
	// Above lists the products that are significantly slower.
	Above []string `json:"carries_more_than"`
	// RemoteLeader is set if a confirmation run had its leader outside the client's zone.
	RemoteLeader bool `json:"remote_leader,omitempty"`
	// Closed and Closed100 are single short closed-loop runs in both client shapes.
	Closed    ClosedRuns `json:"closed,omitzero"`
	Closed100 ClosedRuns `json:"closed_100_conns,omitzero"`
	HalfResult
	Durable string `json:"durable"`
	Log     string `json:"log"`
}

// HalfResult describes the run at half the confirmed rate; 0 means unknown.
type HalfResult struct {
	HalfP50US   results.Optional `json:"half_p50_us"`
	HalfP99US   results.Optional `json:"half_p99_us"`
	HalfBound   results.Bound    `json:"half_bound,omitempty"`
	HalfInvalid bool             `json:"half_invalid,omitempty"`
	// CPU of the leader and the mean of the followers in cores, and the largest resident
	// memory of a node.
	LeaderCores results.Optional `json:"half_leader_cores"`
	OtherCores  results.Optional `json:"half_other_cores"`
	MemoryBytes int64            `json:"half_memory_bytes"`
}

// CrashResult holds the failover times of one profile.
type CrashResult struct {
	// Outages and Elected are the failover and election times after leader crashes, in
	// seconds, each in ascending order. They come from INVALID runs only if no run was
	// VALID, and OutagesInvalid is then set.
	Outages        []float64 `json:"outages_s"`
	Elected        []float64 `json:"elected_s,omitempty"`
	OutagesInvalid bool      `json:"outages_invalid,omitempty"`
	// OutageOpen is set if service had not resumed when the observation of a crash ended.
	OutageOpen bool `json:"outage_open,omitempty"`
	// CrashSynced is set if the log was synced although written was asked for first.
	CrashSynced bool `json:"crash_synced,omitempty"`
	// Crash says why a crash has no figures.
	Crash string `json:"crash,omitempty"`
	// CrashUnsupported is set if the reason is that the product cannot run with these settings.
	CrashUnsupported bool `json:"crash_unsupported,omitempty"`
}

// Outage returns the stored failover time.
func (r CrashResult) Outage() results.Value {
	return results.Value{Samples: r.Outages, Bound: results.AtLeast.If(r.OutageOpen)}
}

// Failover has the median and the range of the outages, and the median election time.
func (r CrashResult) Failover() table.Cell {
	outage := table.Failover.In(table.Format{Decimals: 1, Marks: table.Unmarked}).With(r.Outage())
	outage.Invalid = r.OutagesInvalid
	cell := append(table.Cell{outage}.Then(" s ("), outage.Range("..")...)
	if r.OutageOpen {
		cell = cell.Then(" or more")
	}
	if len(r.Elected) > 0 {
		cell = append(cell.Then("; election "), table.Election.Samples(r.Elected))
	}
	if r.CrashSynced {
		cell = cell.Then("; synced")
	}
	if r.OutagesInvalid {
		cell = cell.Then("; INVALID")
	}
	return cell.Then(")")
}

// ShortRate formats a rate with two significant digits.
func ShortRate(rate float64) string { return table.Format{Notation: table.ShortRate}.Number(rate) }
