package sweep

import (
	"slices"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/curves"
	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// productResult is one product's sweep in JSON.
type productResult struct {
	Product string        `json:"product"`
	CSV     string        `json:"csv"`
	Runs    []study.Brief `json:"runs"`
	// Zone is null with fewer than two rates.
	Zone *zone.Zone `json:"zone"`
	// Change is null if no rate is decided.
	Change *explain.Knee `json:"change"`
}

func resultOf(s *study.Subject, w curves.Sweep, csv string) productResult {
	r := productResult{Product: s.Product, CSV: csv, Runs: s.Briefs(), Change: w.Change()}
	if w.File = csv; len(w.Points) > 1 {
		r.Zone = &w.Zone
	}
	return r
}

// setOf judges the runs of subjects, each of which was to make that many.
func setOf(name, windowOption string, planned int, subjects ...*study.Subject) curves.Set {
	var all []ladder.Ladder
	for _, s := range subjects {
		all = append(all, ladder.Ladder{Product: s.Product, Rows: study.Rows(s.Results)})
	}
	limits := zone.DefaultLimits()
	limits.WindowOption = windowOption
	set := curves.Of(name, limits, all...)
	set.Planned = planned
	return set.WithRecords(func(row ladder.Row) *record.Run { return subjectOf(subjects, row.Product).RecordOf(row) })
}

func subjectOf(subjects []*study.Subject, product string) *study.Subject {
	return subjects[slices.IndexFunc(subjects, func(s *study.Subject) bool { return s.Results != nil && s.Results[0].Row.Product == product })]
}
