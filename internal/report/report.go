// Package report renders runs as a self-contained HTML page: the products side by side under
// each set of conditions, predictions, and the runs behind them. It writes one file, or a site
// with a page per run. Host names and addresses are removed unless they are asked for.
//
// docs/report.md has the rules for places and ties.
package report

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/system/owned"
	"raftrig/internal/text/plural"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Report is made of runs by New. What is exported is the pages'.
type Report struct {
	// Groups of runs that may share a chart, and those that others have measured.
	Groups, Elsewhere []*group
	Runs              []*run
	// Rates are the confirmed rates, and Filters the selectors that choose among them.
	Rates   []*rateRow
	Filters []*filter
	// Rankings has the same rates, in tables of rows that may be compared.
	Rankings []ranking
	// Searches are the results of tune.
	Searches []tuned
	// Notes name the files that could not be read.
	Notes []string
	// Comparison has the tables at the top of the page, and Calculator the predictions. Either may be nil.
	Comparison *comparison
	Calculator *calculator
	// interrupted returns an error once the report's context is done.
	interrupted func() error
}

// axes that several charts have in common.
type axes struct{ rates, latencies chart.Scale }

// Open reads files and folders. Once ctx is done, it and the methods that write the report
// return ctx's error before the next file.
func Open(ctx context.Context, paths []string, o Options) (*Report, error) {
	r := &Report{interrupted: ctx.Err}
	for _, path := range o.Distributions {
		if _, _, err := ladder.ReadRecord(path); err != nil {
			return nil, err
		}
	}
	if o.Published != "" {
		if _, err := os.ReadDir(o.Published); err != nil {
			return nil, &ladder.InputError{File: o.Published, Text: "cannot be read: expected a folder of figures"}
		}
	}
	seen := map[string]bool{}
	r.Runs, r.Notes = read(ctx, publishedPaths(o.Published), seen)
	for _, one := range r.Runs {
		one.Published = true
	}
	runs, notes := read(ctx, slices.Concat(paths, o.Distributions), seen)
	r.Runs, r.Notes = append(r.Runs, runs...), append(r.Notes, notes...)
	r.Searches, notes = readSearches(paths, o.Private)
	r.Notes = append(r.Notes, notes...)
	for _, one := range r.Runs {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		o.apply(one)
		if one.Rec != nil {
			one.Rec = explain.Current(one.Rec)
		}
		if one.Rec != nil && !o.Private {
			rec, err := one.Rec.Public()
			if err != nil {
				return nil, fmt.Errorf("%s: %w", one.File, err)
			}
			row := ladder.FromRun(rec)
			row.File, row.Record = one.File, one.Record
			one.Rec, one.Row = rec, row
		}
		one.markModified()
		one.Apart = apart(one)
		one.Colour, one.marker = chart.Look(one.Product)
	}
	slices.SortStableFunc(r.Runs, func(a, b *run) int {
		if a.Judged() != b.Judged() {
			return map[bool]int{true: -1, false: 1}[a.Judged()]
		}
		return cmp.Or(cmp.Compare(b.Started, a.Started), cmp.Compare(a.Product, b.Product), cmp.Compare(a.Offered, b.Offered))
	})
	numberRuns(r.Runs)
	ids := map[string]int{}
	for _, one := range r.Runs {
		if one.Rec != nil {
			id := fileName(one.Product + " " + record.FileName(one.Rec))
			if ids[id]++; ids[id] > 1 {
				id += "-" + strconv.Itoa(ids[id])
			}
			one.ID = id
		}
	}
	index := 0
	for _, g := range grouped(r.Runs) {
		for _, s := range g.series {
			s.Index = index
			index++
		}
		if g.Elsewhere {
			r.Elsewhere = append(r.Elsewhere, g)
		} else {
			r.Groups = append(r.Groups, g)
		}
	}
	for _, g := range r.Groups {
		together([]*group{g})
	}
	together(r.Elsewhere)
	labelSources(r.Groups)
	nameSetups(r.Groups)
	r.Rates = r.confirmedRates()
	r.newFilters()
	r.applyFilters()
	r.Rankings = rankings(r.Rates)
	r.Comparison = r.compare()
	var err error
	if r.Calculator, err = newCalculator(o.Published); err != nil {
		r.Notes = append(r.Notes, err.Error())
	}
	return r, ctx.Err()
}

// together gives groups the same axes.
func together(groups []*group) {
	var rates, latencies []float64
	for _, g := range groups {
		for _, s := range g.series {
			for _, one := range s.runs {
				rates = append(rates, float64(one.Offered))
				if bound := one.bound(); bound > 0 {
					latencies = append(latencies, bound)
				}
				if !one.endedEarly() {
					latencies = append(latencies, one.P50US, one.P99US)
				}
			}
		}
	}
	for _, g := range groups {
		g.axes = axes{chart.Around(rates), chart.Around(latencies)}
	}
}

// Carriers are the groups with something to say of an SLO.
func (r *Report) Carriers() []*group {
	return slices.DeleteFunc(slices.Clone(r.Groups), func(g *group) bool { return len(g.series) == 0 })
}

// Apart are the runs that no answer is drawn from.
func (r *Report) Apart() []*run {
	return where(r.Runs, func(one *run) bool { return one.Apart != "" })
}

// Sound counts the runs that are VALID and proven.
func (r *Report) Sound() int {
	return len(where(r.Runs, func(x *run) bool { return x.sound() && x.caveat() == "" }))
}

// Own are the runs that have been judged.
func (r *Report) Own() []*run { return where(r.Runs, (*run).Judged) }

// Products of these, by name.
func (r *Report) Products() []string {
	return results.Map(byProduct(r.Own()), func(runs []*run) string { return runs[0].Product })
}

// Answers by series, for the page's script.
func (r *Report) Answers() any {
	series := map[int][][]answer{}
	for _, g := range slices.Concat(r.Groups, r.Elsewhere) {
		for _, s := range g.series {
			series[s.Index] = s.answers(g.rates)
		}
	}
	return map[string]any{"series": series, "limits": limits}
}

// Ranks that the reader chooses from.
func (r *Report) Ranks() []float64 { return ranks }

// First describes the slider. It starts at the measured SLO if it has a position for that.
func (r *Report) First() map[string]any {
	at := startAt(r.Groups)
	if f := r.Filter(bySLO); f.Selected >= 0 {
		slo, _ := record.ParseSLO(f.Options[f.Selected])
		for _, b := range slo {
			if i := slices.Index(limits, float64(b.Under.Microseconds())); i >= 0 && b.Of == "" && b.Rank == ranks[firstRank] {
				at = i
			}
		}
	}
	return map[string]any{"Rank": firstRank, "Limit": at, "Last": len(limits) - 1, "Text": chart.TickUS(limits[at])}
}

//go:embed page.html
var pageHTML string

//go:embed run.html
var runHTML string

//go:embed page.css
var pageCSS string

//go:embed board.html
var boardHTML string

//go:embed board.css
var boardCSS string

//go:embed page.js
var pageJS string

//go:embed predict.js
var predictJS string

// pages parses the templates on first use, because an installed fleet also contains this package.
var pages = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{
		"css": func() template.CSS { return template.CSS(chart.CSS + pageCSS + boardCSS) },
		"js":  func() template.JS { return template.JS(pageJS + predictJS) },
		// A page may run its own script and use its own styles, and nothing else.
		"policy": func() string {
			sum := sha256.Sum256([]byte(pageJS + predictJS))
			return "default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
		},
		"diagnoses": diagnoses,
		"plural":    plural.Count,
		"rate":      ladder.FormatRate,
		"latency":   func(v results.Value) string { return v.Format(chart.FormatUS) },
		// A bar begins where the axis does.
		"width": func(at float64) float64 { return max(0, at-2) },
	}).Parse(pageHTML + boardHTML + runHTML))
})

func execute(name string, data any) ([]byte, error) {
	var b bytes.Buffer
	if err := pages().ExecuteTemplate(&b, name, data); err != nil {
		return nil, fmt.Errorf("page: %w", err)
	}
	return b.Bytes(), nil
}

// Write the page to a file. Records below its folder are linked.
func (r *Report) Write(path string) error {
	for _, one := range r.Runs {
		one.Link = ""
		if one.Rec == nil || one.archived {
			continue
		}
		if rel, err := filepath.Rel(filepath.Dir(path), one.RecordPath()); err == nil && filepath.IsLocal(rel) {
			one.Link = filepath.ToSlash(rel)
		}
	}
	page, err := execute("page", r)
	if err != nil {
		return err
	}
	return r.writeFile(owned.Page, path, page)
}

// writeFile writes a file atomically, unless the report was interrupted.
func (r *Report) writeFile(kind owned.Kind, path string, data []byte) error {
	if err := r.interrupted(); err != nil {
		return err
	}
	if err := kind.Check(path); err != nil {
		return err
	}
	return record.WriteFile(path, data)
}

// Charts writes the rates against the latencies of each group into dir, which it makes if
// need be, as SVG files. It returns their paths.
func (r *Report) Charts(dir string) ([]string, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	var paths []string
	for _, g := range slices.Concat(r.Groups, r.Elsewhere) {
		if len(g.series) == 0 {
			continue
		}
		path := filepath.Join(dir, fileName(g.Title)+".svg")
		for n := 2; slices.Contains(paths, path); n++ {
			path = filepath.Join(dir, fmt.Sprintf("%s-%d.svg", fileName(g.Title), n))
		}
		if err := r.writeFile(owned.Chart, path, g.latencyChart().File()); err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// fileName of a label: small letters, digits and dashes.
func fileName(label string) string {
	words := strings.FieldsFunc(strings.ToLower(label), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	name := cmp.Or(strings.Join(words, "-"), "run")
	return name[:min(len(name), 80)]
}

// digits writes v with at most n decimals and no zeros at the end.
func digits(v float64, n int) string {
	p := math.Pow10(n)
	return strconv.FormatFloat(math.Round(v*p)/p, 'f', -1, 64)
}
