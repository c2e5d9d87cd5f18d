package study

import (
	"raftrig/internal/analysis/swept"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/sweep/ladder"
)

// Brief is a run within the JSON result of a command that makes several. Its record has the rest.
type Brief struct {
	Mode     string  `json:"mode"`
	Rate     int64   `json:"rate,omitempty"`
	Threads  int     `json:"threads,omitempty"`
	Achieved float64 `json:"achieved"`
	// A percentile is null if the run had too few requests for it.
	P50US   results.Optional `json:"p50_us"`
	P99US   results.Optional `json:"p99_us"`
	Bounds  string           `json:"bounds,omitempty"`
	Dropped int64            `json:"dropped"`
	SLO     string           `json:"slo,omitempty"`
	Valid   bool             `json:"valid"`
	Cold    bool             `json:"cold,omitempty"`
	Reasons []string         `json:"reasons,omitempty"`
	Record  string           `json:"record"`
	Version string           `json:"version,omitempty"`
	Voters  int              `json:"voters,omitempty"`
	// These leave out the unacknowledged requests, and are absent if there were none.
	ServedP50US float64 `json:"served_p50_us,omitempty"`
	ServedP99US float64 `json:"served_p99_us,omitempty"`
	// Further has the figures of table.Further.
	Further table.Values `json:"further,omitempty"`
}

// BriefOf summarizes a run.
func BriefOf(row ladder.Row) Brief {
	b := Brief{
		Mode: row.Mode, Rate: row.Offered, Threads: row.Threads, Achieved: row.Achieved,
		P50US: results.Optional(row.P50US), P99US: results.Optional(row.P99US),
		Bounds: row.Bounds, Dropped: row.Dropped, SLO: row.SLO, Valid: row.Invalid() == nil, Cold: row.Cold(), Reasons: row.Invalid(), Record: row.Record,
		Version: row.Settings["version"], Voters: votersOf(row.Settings), ServedP50US: row.ServedP50US, ServedP99US: row.ServedP99US,
		Further: swept.MeasureFurther(row),
	}
	if row.Line > 0 { // a CSV file names it from its own folder
		b.Record = row.RecordPath()
	}
	return b
}

// Briefs summarizes a subject's runs, in order.
func (s *Subject) Briefs() []Brief {
	all := []Brief{}
	for _, r := range s.Results {
		all = append(all, BriefOf(r.Row))
	}
	return all
}
