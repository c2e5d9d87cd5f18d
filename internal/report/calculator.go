package report

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/predict"
	"raftrig/internal/emulation/conditions"
	"raftrig/internal/report/chart"
	"raftrig/internal/results/rank"
)

// calculator is raftrig predict on the page. predict.js evaluates the fits.
type calculator struct {
	Classes [][]calculatorFit
	// Start is the point at which it opens, which is that of the command.
	Start predict.Point
	// Runs counts those behind the fits, and Workload describes them.
	Runs     int
	Workload predict.Workload
	Notes    []string
}

// calculatorFit is what the page needs of a predict.Fit.
type calculatorFit struct {
	Product  string           `json:"product"`
	P50      *predict.Latency `json:"p50"`
	P99      *predict.Latency `json:"p99"`
	Ceiling  *predict.Ceiling `json:"ceiling"`
	Accuracy predict.Accuracy `json:"accuracy"`

	Class           rank.Class `json:"-"`
	Version, Colour string     `json:"-"`
}

// newCalculator reads the fits in a folder of figures. It returns nil if there are none.
func newCalculator(dir string) (*calculator, error) {
	if dir == "" {
		return nil, nil
	}
	fits, err := predict.Load(filepath.Join(dir, predict.File))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	fits = predict.Current(fits, predict.Pinned)
	notes := predict.Unpublished(fits)
	for _, f := range fits {
		if f.Declined != "" {
			notes = append(notes, "There is no fit for "+f.Product+": "+f.Declined+".")
		}
	}
	if fits = slices.DeleteFunc(fits, func(f *predict.Fit) bool { return f.Used == 0 }); err != nil || len(fits) == 0 {
		return nil, err
	}
	preset := conditions.Presets[slices.Index(conditions.PresetNames(), openingPreset)]
	c := &calculator{
		Start:    predict.Point{RTTMS: float64(preset.RTT) / 1e6, SyncMS: float64(preset.Sync) / 1e6, Rate: figures.ModerateRate},
		Workload: fits[0].Workload, Notes: notes,
	}
	var all []calculatorFit
	var builds []string
	for _, f := range fits {
		colour, _ := chart.Look(f.Product)
		c.Runs, builds = c.Runs+f.Used, append(builds, f.Builds...)
		all = append(all, calculatorFit{
			Product: f.Product, P50: f.P50, P99: f.P99, Ceiling: f.Ceiling, Class: rank.Class{Frontend: f.Setup.Frontend},
			Version: shortVersion(f.Setup.Version), Colour: colour, Accuracy: f.Accuracy,
		})
	}
	if builds != nil {
		c.Notes = append(c.Notes, "The runs were measured"+figures.ByBuilds(builds...)+".")
	}
	c.Classes = rank.Tables(all, func(f calculatorFit) rank.Class { return f.Class })
	return c, nil
}
