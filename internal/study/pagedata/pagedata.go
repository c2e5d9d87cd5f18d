// Package pagedata gives the report page what only a feature can compute, as data. The page therefore
// imports no feature.
//
// A new command needs nothing here: its saved result has its tables and charts.
package pagedata

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/predict"
	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/report"
	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/record"
)

// Features implements report.Features.
type Features struct{}

var _ report.Features = Features{}

// Results implements report.Features.
func (Features) Results(files []string, private bool) (all []saved.Result, problems []error) {
	for _, path := range withSuffix(files, saved.Suffix) {
		r, err := saved.Read(path)
		if err != nil {
			problems = append(problems, err)
			continue
		}
		all = append(all, upgrade(*r))
	}
	for _, path := range withSuffix(files, saved.TuningSuffix) {
		search, err := readTuning(path, private)
		if err != nil {
			problems = append(problems, err)
			continue
		}
		i := slices.IndexFunc(all, func(r saved.Result) bool { return r.Command == "tune" && r.Started.Equal(search.Started) })
		if i < 0 {
			i, all = len(all), append(all, search.alone())
		}
		search.addTo(&all[i])
	}
	return all, problems
}

func withSuffix(files []string, suffix string) []string {
	found := results.Where(files, func(path string) bool { return filepath.Ext(path) == suffix })
	return slices.Compact(slices.Sorted(slices.Values(found)))
}

// ReviewRate implements report.Features.
func (Features) ReviewRate(runs []*record.Run) results.RateReview { return ratesearch.Review(runs) }

// Predictions implements report.Features.
func (Features) Predictions(dir string) (report.Predictions, error) {
	fits, err := predict.Load(filepath.Join(dir, predict.File))
	if errors.Is(err, fs.ErrNotExist) {
		return report.Predictions{}, nil
	} else if err != nil {
		return report.Predictions{}, err
	}
	fits = predict.Current(fits, predict.Pinned)
	p := report.Predictions{Notes: predict.Unpublished(fits)}
	var builds []string
	for _, f := range fits {
		if f.Declined != "" {
			p.Notes = append(p.Notes, "There is no fit for "+f.Product+": "+f.Declined+".")
		}
		if f.Used == 0 {
			continue
		}
		p.Runs, p.Workload, builds = p.Runs+f.Used, cmp.Or(p.Workload, f.Workload.String()), append(builds, f.Builds...)
		p.Fits = append(p.Fits, report.Fit{
			Product: f.Product, Version: f.Setup.Version, Frontend: f.Setup.Frontend, P50: f.P50, P99: f.P99, Ceiling: f.Ceiling, Accuracy: f.Accuracy,
		})
	}
	if builds != nil {
		p.Notes = append(p.Notes, "The runs were measured"+figures.ByBuilds(builds...)+".")
	}
	return p, nil
}
