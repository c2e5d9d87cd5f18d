package report

import (
	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/record"
)

// Features supplies what only a feature can compute. Package study/pagedata implements it.
type Features interface {
	// Results reads those of the files that have one of saved.Suffixes. A file that cannot be read is a problem,
	// and does not hold up the others. Unless private is set, the results name no host.
	Results(files []string, private bool) (_ []saved.Result, problems []error)
	// ReviewRate judges the open-loop runs of one build and one SLO, which are in the order in which they ran.
	ReviewRate(runs []*record.Run) results.RateReview
	// Predictions reads the fits in a folder of published figures, which may have none.
	Predictions(dir string) (Predictions, error)
}

// Predictions are the formulas with which the page estimates latencies and ceilings.
type Predictions struct {
	Fits []Fit
	// Runs counts those behind the fits, and Workload describes them.
	Runs     int
	Workload string
	Notes    []string
}

// Fit is that of one product. The page passes it to web/predict.js as JSON, and does not read its formulas.
type Fit struct {
	Product  string `json:"product"`
	P50      any    `json:"p50"`
	P99      any    `json:"p99"`
	Ceiling  any    `json:"ceiling"`
	Accuracy any    `json:"accuracy"`

	Version, Frontend string `json:"-"`
}
