package study

import (
	"maps"
	"slices"

	"raftrig/internal/analysis/zone"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// RecordOf returns the record of one of the subject's runs, which is nil if it was deleted.
func (s *Subject) RecordOf(row ladder.Row) *record.Run {
	return s.Results[slices.IndexFunc(s.Results, func(r Result) bool { return r.Row.Record == row.Record })].Run
}

// Points judges the subject's open-loop runs, rate by rate in ascending order.
func (s *Subject) Points(limits zone.Limits) (points []zone.Point) {
	byRate := map[int64][]ladder.Row{}
	for _, r := range s.Results {
		if r.Row.Mode == record.OpenLoop {
			byRate[r.Row.Offered] = append(byRate[r.Row.Offered], r.Row)
		}
	}
	for _, rate := range slices.Sorted(maps.Keys(byRate)) {
		points = append(points, zone.Judge(rate, byRate[rate], limits))
	}
	return points
}
