package predict

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/text/textfile"
	"raftrig/record"
)

// Fit is the model of one product. A part for which there were no runs is nil.
type Fit struct {
	Product  string   `json:"product"`
	Workload Workload `json:"workload"`
	Setup    Setup    `json:"setup"`
	P50      *Latency `json:"p50,omitempty"`
	P99      *Latency `json:"p99,omitempty"`
	Ceiling  *Ceiling `json:"ceiling,omitempty"`
	// Cold means that its runs were measured before JIT compilation had settled.
	Cold bool `json:"cold,omitempty"`
	// Declined says why [Current] has removed the formulas.
	Declined string `json:"declined,omitempty"`
	// Used counts the runs behind it, and Ignored the others by reason.
	Used    int            `json:"used"`
	Ignored map[string]int `json:"ignored,omitempty"`
	// Files names the records of the used runs. It is not stored.
	Files []string `json:"-"`
	// Builds are the commits of raftrig that measured them.
	Builds []string `json:"builds,omitempty"`
	// Accuracy includes the held-out runs, and LeftOut has its largest errors without them.
	Accuracy Accuracy `json:"accuracy,omitempty"`
	LeftOut  Errors   `json:"left_out"`
	// HeldOut and EC2 compare the fit with runs that had no part in it.
	HeldOut []Check `json:"held_out,omitempty"`
	EC2     []Check `json:"ec2,omitempty"`
}

// Latency is the formula of one percentile.
type Latency struct {
	Formula Formula `json:"formula"`
	Range   Range   `json:"range"`
	// Residual is the largest relative error at a fitted point.
	Residual float64 `json:"residual"`
}

// at is 0 without a formula.
func (l *Latency) at(p Point) float64 {
	if l == nil {
		return 0
	}
	return significant(l.Formula.at(p), 4)
}

// knee is the share of the ceiling above which queues decide the latency.
const knee = 0.7

// windows are the values of Formula.Window that a fit tries.
var windows = []float64{1, 4, 16, 64}

// Fit fits each product to its runs with the commonest workload.
func (rs *Runs) Fit() (fits []*Fit) {
	var w Workload
	if rs.all != nil {
		w = commonest(rs.all, func(r run) Workload { return r.workload })
	}
	for _, product := range rs.products() {
		runs, ignored := rs.of(product, w, Setup{})
		f := fitRuns(runs)
		f.Product, f.Workload, f.Ignored, f.Accuracy = product, w, ignored, accuracyOf(f, runs)
		f.LeftOut = f.Accuracy.worst()
		for _, r := range runs {
			f.Setup = r.setup
			switch {
			case !r.valid:
				f.Ignored["INVALID"]++
			case f.pastKnee(r.Point):
				f.Ignored["near the ceiling"]++
			default:
				f.Used, f.Files, f.Cold = f.Used+1, append(f.Files, r.file), r.cold
				if r.build != "" && !slices.Contains(f.Builds, r.build) {
					f.Builds = append(f.Builds, r.build)
				}
			}
		}
		fits = append(fits, f)
	}
	return fits
}

func (f *Fit) pastKnee(p Point) bool {
	if f.Ceiling == nil {
		return false
	}
	ceiling, limit := f.Ceiling.at(p)
	return limit != byUnknown && p.Rate > knee*ceiling
}

func fitRuns(runs []run) *Fit {
	f := &Fit{Ceiling: fitCeiling(runs)}
	runs = results.Where(runs, func(r run) bool { return !f.pastKnee(r.Point) })
	medians := observe(runs, func(r run) float64 { return r.p50MS })
	if medians == nil {
		return f
	}
	// No write is faster than the floor, whatever the runs leave undetermined.
	var floor Formula
	if runs[0].workload.Nodes > 1 {
		floor.RTTs = 1
	}
	if runs[0].workload.Durable == record.Synced {
		floor.Syncs = 1
	}
	var p50 Formula
	least := math.Inf(1)
	for _, window := range windows {
		if g, cost := regress(medians, floor, terms(medians, Formula{BusySyncs: 1}, Formula{BusyRTTs: 1, Window: window})...); cost < least-tie {
			p50, least = g, cost
		}
	}
	f.P50 = latency(p50, medians)
	if tails := observe(runs, func(r run) float64 { return r.p99MS }); tails != nil {
		p99, _ := regress(tails, p50, terms(tails)...)
		f.P99 = latency(p99, tails)
	}
	return f
}

// terms are the candidates for a latency. The one that grows without bound requires three
// rates, because with two it can stand in for any other effect of the load.
func terms(all []observation, more ...Formula) []Formula {
	candidates := append([]Formula{{Syncs: 1}, {FixedMS: 1}, {RTTs: 1}}, more...)
	if rates := rank.GroupBy(all, func(o observation) float64 { return o.Rate }); len(rates) >= 3 {
		candidates = append(candidates, Formula{LoadMS: 1})
	}
	return candidates
}

// observe returns the median of the repeats at each point that has the figure.
func observe(runs []run, figure func(run) float64) (all []observation) {
	for _, repeats := range groups(runs, func(r run) Point { return r.Point }) {
		if ms := results.MedianOf(repeats, figure); ms > 0 {
			all = append(all, observation{Point: repeats[0].Point, ms: ms})
		}
	}
	return all
}

func latency(f Formula, all []observation) *Latency {
	l := &Latency{Formula: f, Range: rangeOf(all)}
	for _, o := range all {
		l.Residual = max(l.Residual, math.Round(1e3*math.Abs(f.at(o.Point)/o.ms-1))/1e3)
	}
	return l
}

// File is where raftrig's own fits are, below the folder of figures.
const File = "conditions/fits.jsonl"

// Unpublished returns a sentence that names the built-in products without one of the published
// fits, or nil.
func Unpublished(fits []*Fit) []string {
	names := catalog.Names(func(p catalog.Product) bool {
		return !slices.ContainsFunc(fits, func(f *Fit) bool { return f.Product == p.Name })
	})
	if len(names) == 0 {
		return nil
	}
	return []string{"There is no published fit for " + strings.Join(names, ", ") + "."}
}

// Encode returns the content of File: one fit per line.
func Encode(fits []*Fit) ([]byte, error) {
	var b bytes.Buffer
	for _, f := range fits {
		if err := json.NewEncoder(&b).Encode(f); err != nil {
			return nil, err
		}
	}
	return b.Bytes(), nil
}

// Load reads a file that Encode has made.
func Load(path string) (fits []*Fit, err error) {
	text, err := textfile.Read(path, 16<<20)
	for i, line := range slices.Collect(bytes.Lines(text)) {
		f := new(Fit)
		if err := json.Unmarshal(line, f); err != nil {
			return nil, fmt.Errorf("%s:%d: %w: make table writes it again", path, i+1, err)
		}
		fits = append(fits, f)
	}
	return fits, err
}
