// Package tuning has the result of tune, as it is printed, stored and shown on the report page.
package tuning

import (
	"encoding/json"
	"fmt"
	"time"

	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/text/textfile"
)

// The Goal of a closed loop, and of an open loop with leader crashes. That of another open loop is a
// percentile, such as p99.
const (
	Throughput = "throughput"
	Failover   = "failover"
)

// The Goal of a search that minimizes a cost.
const (
	CPU  = "CPU time"
	Disk = "disk bytes"
)

// Outcomes of a search.
const (
	// Better settings were confirmed.
	Better = "better"
	// None were.
	None = "none"
	// Uncompared means that no candidate but the starting point could be measured.
	Uncompared = "uncompared"
	// Overloaded means that the starting point did not serve the load, and no candidate was confirmed to.
	Overloaded = "overloaded"
	// Rejected settings were faster, but did not pass the leader crash.
	Rejected = "rejected"
)

// Result is that of one search.
type Result struct {
	Product string    `json:"product"`
	Version string    `json:"version,omitempty"`
	Started time.Time `json:"started"`
	// Options state the load and the starting point, as the user gave them.
	Options []string `json:"options"`
	Goal    string   `json:"goal"`
	Outcome string   `json:"outcome"`

	// The following are set only with a confirmed gain.
	Changes []Change `json:"changes,omitempty"`
	Gain    *Figure  `json:"gain,omitempty"`
	Costs   []Figure `json:"costs,omitempty"`
	Crash   *Crash   `json:"crash,omitempty"`
	// Relieves is set if the starting point did not serve the load. The goal's figure may then be worse.
	Relieves bool `json:"relieves,omitempty"`
	// Unproven says what the gain lacks to be relied on.
	Unproven string `json:"unproven,omitempty"`
	// Command runs the load with the changes. It is empty if they were rejected.
	Command string `json:"command,omitempty"`

	// Detectable is the change of the goal, in percent, that a search without a gain would have found.
	Detectable float64 `json:"detectable,omitempty"`
	// Race has every candidate by its number of changes, so the starting point comes first.
	Race []Candidate `json:"race"`
	// Runs are those of the race, and Pairs those of the confirmation.
	Runs    int         `json:"runs"`
	Pairs   int         `json:"pairs"`
	TookS   float64     `json:"took_s"`
	Notes   []string    `json:"notes,omitempty"`
	Records string      `json:"records"`
	Quick   *quick.Note `json:"quick,omitempty"`
}

// Change is a setting with its new value.
type Change struct {
	Setting string `json:"setting"`
	// From is the starting value, and Library the change in the library's own terms. Either may be unknown.
	From    string `json:"from,omitempty"`
	Library string `json:"library,omitempty"`
	// Declared is set if the product declares this value.
	Declared bool `json:"declared"`
}

// Figure compares the winner with the starting point, on runs that the race has not seen.
type Figure struct {
	Name string `json:"name"`
	// Start and Winner are medians, and Percent is estimated from the pairs.
	Start   float64 `json:"start"`
	Winner  float64 `json:"winner"`
	Percent float64 `json:"percent"`
	// StartBound and WinnerBound are set if the median of a further figure is only a bound.
	StartBound  results.Bound `json:"start_bound,omitempty"`
	WinnerBound results.Bound `json:"winner_bound,omitempty"`
	// Interval bounds Percent with a confidence of at least 95%. It is absent with too few pairs.
	Interval *[2]float64 `json:"interval,omitempty"`
}

// Crash is the result of killing the winner's leader. Safety and Recovery are passed, failed or not checked.
type Crash struct {
	Safety   string  `json:"safety"`
	Recovery string  `json:"recovery"`
	OutageS  float64 `json:"outage_s,omitempty"`
	// SafetySummary is as in proof.Checks.Summary. Safety leaves out what the product offers no way to check.
	SafetySummary string `json:"safety_summary,omitempty"`
	// Reason explains a check that did not pass.
	Reason string `json:"reason,omitempty"`
}

// Candidate is a combination of changes with its runs in the race.
type Candidate struct {
	Changes []string `json:"changes"`
	// Figures are the goal's, in its Unit, of the runs that served the load.
	Figures []float64 `json:"figures"`
	// Overloaded counts the other runs.
	Overloaded int `json:"overloaded,omitempty"`
	// Failure says why it was skipped.
	Failure string `json:"failure,omitempty"`
}

// Unit returns that of a goal.
func Unit(goal string) string {
	switch goal {
	case Throughput:
		return "req/s"
	case CPU:
		return "us/request"
	case Disk:
		return "B/B"
	}
	return "ms"
}

// maxBytes is far above any result.
const maxBytes = 4 << 20

// Read reads a result that is stored in a file with saved.TuningSuffix.
func Read(path string) (*Result, error) {
	data, err := textfile.Read(path, maxBytes)
	if err != nil {
		return nil, err
	}
	r := new(Result)
	if json.Unmarshal(data, r) != nil || r.Product == "" || len(r.Race) == 0 {
		return nil, fmt.Errorf("%s: not a result of tune: remove it, or run tune again", path)
	}
	return r, nil
}
