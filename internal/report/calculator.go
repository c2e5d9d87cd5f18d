package report

import (
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/emulation/conditions"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
)

// calculator is raftrig predict on the page. predict.js evaluates the fits.
type calculator struct {
	Predictions
	Classes [][]calculatorFit
	// Start is the point at which it opens, which is that of the command.
	Start struct{ RTTMS, SyncMS, Rate float64 }
}

// calculatorFit is a row of its table.
type calculatorFit struct {
	Fit
	Class  rank.Class `json:"-"`
	Colour string     `json:"-"`
}

// newCalculator returns nil if the published figures have no fits.
func newCalculator(o Options) (*calculator, error) {
	if o.Published == "" {
		return nil, nil
	}
	p, err := o.Features.Predictions(o.Published)
	if err != nil || len(p.Fits) == 0 {
		return nil, err
	}
	preset := conditions.Presets[slices.Index(conditions.PresetNames(), openingPreset)]
	c := &calculator{Predictions: p}
	c.Start.RTTMS, c.Start.SyncMS, c.Start.Rate = float64(preset.RTT)/1e6, float64(preset.Sync)/1e6, figures.ModerateRate
	rows := results.Map(p.Fits, func(f Fit) calculatorFit {
		colour, _ := chart.Look(f.Product)
		f.Version = shortVersion(f.Version)
		return calculatorFit{f, rank.Class{Frontend: f.Frontend}, colour}
	})
	c.Classes = rank.Tables(rows, func(f calculatorFit) rank.Class { return f.Class })
	return c, nil
}
