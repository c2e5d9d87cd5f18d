// Package compare is the strategy of raftrig compare: for each product, the latency at a light
// and at a moderate load, and the throughput ceiling.
//
// The search for the ceiling, which package results implements, raises the number of outstanding
// requests until a step gains less than 10%, or saturates the CPU, the client or a link with a p50
// of three times the floor. With DISK, it ends only when two steps together gain less than 10%,
// because larger batches can use the disk better. If 256 requests already overwhelm the cluster or
// a link, it steps down through 64, 16, 4 and 1 until two loads are served and the lower gains less
// than 10%.
package compare

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/loadgen"
)

// Kinds of runs. A ceiling run's kind ends in its number of outstanding requests.
const (
	light    = "light"
	moderate = "moderate"
	ceiling  = "ceiling"
)

// Parts are what a Strategy can measure.
var Parts = []string{light, moderate, ceiling}

// DefaultRate is that of the moderate load.
const DefaultRate = figures.ModerateRate

// Strategy measures each product on one fresh cluster.
type Strategy struct {
	*study.Grid
	// Rate is the moderate load. The light load is a tenth of it.
	Rate int64
	// Only selects Parts; nil selects all.
	Only []string
	// Window is that of the latency runs. A ceiling run has half of it.
	Window time.Duration
	// Repeats is the number of latency runs at each load.
	Repeats int

	quick    *quick.Note
	subjects []*study.Subject
}

// cells returns a product's latency runs, and the next step of its search for the ceiling.
func (y *Strategy) cells(s *study.Subject) (cells []study.Cell) {
	add := func(cell study.Cell, window time.Duration) {
		cell.Name, cell.Progress = cell.Kind, s.Name+" "+cell.Kind+" "
		cell.Load.Warmup.Set(time.Second)
		cell.Load.Measure.Set(window)
		cells = append(cells, cell)
	}
	rates := map[string]int64{light: max(1, y.Rate/10), moderate: y.Rate}
	for _, kind := range results.Where([]string{light, moderate}, y.measures) {
		load := spec.OpenLoop(rates[kind])
		load.Arrival.Set(loadgen.Poisson) // uniform arrivals could lock phase with the product's batches
		for i := range y.Repeats {
			add(study.Cell{Kind: kind, Load: load, Repeat: i > 0, OwnTime: true}, y.Window)
		}
	}
	steps := results.Where(s.Results, func(r study.Result) bool { return r.Kind != light && r.Kind != moderate })
	if threads := searchOf(steps).Next(); y.measures(ceiling) && threads > 0 {
		further := max(0, len(results.Loads)-len(steps)-1) // the search may end sooner
		add(study.Cell{Kind: fmt.Sprint(ceiling, "-", threads), Load: spec.ClosedLoop(threads), Further: further}, y.Window/2)
	}
	return cells
}

func (y *Strategy) measures(part string) bool { return y.Only == nil || slices.Contains(y.Only, part) }

// searchOf returns the steps of a subject's closed-loop runs.
func searchOf(runs []study.Result) results.Search {
	return results.Map(study.Records(runs), results.StepOf)
}

// Progress implements study.Strategy.
func (y *Strategy) Progress(last *study.Result) string {
	if last == nil {
		n, left := len(y.subjects), y.subjects[0].TimeLeft()
		return fmt.Sprintf("products: %d, about %v each, %v in all\n", n, (left / time.Duration(n)).Round(time.Second), left)
	}
	m := measurementOf(*last)
	load := strings.Replace(last.Kind, ceiling+"-", "closed loop of ", 1)
	return fmt.Sprintf("%s %s: %s req/s, p50 %s, %s\n", last.Subject.Name, load, figures.Rate(m.Throughput), milliseconds(m.P50US), last.Row.Verdict)
}
