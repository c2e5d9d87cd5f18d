// Package report renders results as a self-contained HTML page: what the user did, newest first, each run
// behind it, the products side by side, and the published results. It writes one file, or a site with a
// page per run. Host names and addresses are removed unless they are asked for.
//
// It imports no feature. A command's tables and charts reach it as data in a saved result, and [Features]
// supplies what else only a feature can compute.
//
// Go renders every view, and the script in web/ only selects one by the address. docs/report.md has the
// rules for places and ties.
package report

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/report/chart"
	"raftrig/internal/system/owned"
	"raftrig/record"
)

// Report is made by Open. What is exported is the page's.
type Report struct {
	// Runs has the newest first.
	Runs []*run
	// Groups have the runs that may share a chart.
	Groups []*group
	// Entries are what the user did, newest first.
	Entries []*result
	// Rates are the confirmed rates.
	Rates []*rateRow
	// Comparison has the user's products side by side, and Published the published ones. Like the
	// Calculator, each may be nil.
	Comparison, Published *comparison
	Calculator            *calculator
	// Notes name the files that could not be read.
	Notes []string

	options Options
	// interrupted returns an error once the report's context is done.
	interrupted func() error
}

// Open reads files and folders. Once ctx is done, it and the methods that write the report
// return ctx's error before the next file.
func Open(ctx context.Context, paths []string, o Options) (*Report, error) {
	r := &Report{options: o, interrupted: ctx.Err}
	if err := o.check(); err != nil {
		return nil, err
	}
	seen, own := map[string]bool{}, files(slices.Concat(paths, o.Distributions))
	r.Runs, r.Notes = read(ctx, append(publishedFiles(o.Published), files(o.Reference)...), seen)
	for _, one := range r.Runs {
		one.Published = true
	}
	runs, notes := read(ctx, own, seen)
	r.Runs, r.Notes = append(r.Runs, runs...), append(r.Notes, notes...)
	if err := cmp.Or(cmp.Or(inParallel(ctx.Err, r.Runs, o.prepare)...), ctx.Err()); err != nil {
		return nil, err
	}
	slices.SortStableFunc(r.Runs, func(a, b *run) int {
		if a.Judged() != b.Judged() {
			return map[bool]int{true: -1, false: 1}[a.Judged()]
		}
		return cmp.Or(cmp.Compare(b.Started, a.Started), cmp.Compare(a.Product, b.Product), cmp.Compare(a.Offered, b.Offered))
	})
	numberRuns(r.Runs)
	ids := names{}
	for _, one := range where(r.Runs, func(x *run) bool { return x.Rec != nil }) {
		one.ID = ids.unique(one.Product + " " + record.FileName(one.Rec))
	}
	r.Groups = grouped(r.Runs)
	r.Rates = r.confirmedRates()
	r.findResults(paths, own)
	r.Comparison, r.Published = r.compare(false), r.compare(true)
	var err error
	if r.Calculator, err = newCalculator(o); err != nil {
		r.Notes = append(r.Notes, err.Error())
	}
	return r, ctx.Err()
}

// prepare makes a run that has been read fit to show. The tables need only the figures of a published
// one, so its texts wait for [Report.WriteSite].
func (o Options) prepare(one *run) error {
	one.Chosen = o.chooses(one)
	one.Colour, _ = chart.Look(one.Product)
	if one.Rec != nil && !one.Published {
		return o.edit(one)
	}
	one.markModified()
	one.Apart = apart(one)
	return nil
}

// edit replaces a run's record by one with today's advice and, unless that is private, without its hosts.
func (o Options) edit(one *run) error {
	rec, err := explain.Current(one.Rec), error(nil)
	if !o.Private {
		rec, err = rec.Public()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", one.File, err)
	}
	one.Rec, one.Settings = rec, rec.Identity() // the row's only texts that may name a host
	one.markModified()
	one.Apart = apart(one)
	return nil
}

// Write writes the page to a file, with a view of each of the user's runs. Records below its folder are linked.
func (r *Report) Write(path string) error {
	own := where(r.Runs, func(x *run) bool { return !x.Published })
	for _, one := range r.Runs {
		one.Link, one.recordLink = "", ""
	}
	for _, one := range where(own, func(x *run) bool { return x.Rec != nil }) {
		one.Link = "#" + one.ID
		if rel, err := filepath.Rel(filepath.Dir(path), one.RecordPath()); err == nil && filepath.IsLocal(rel) && !one.archived {
			one.recordLink = filepath.ToSlash(rel)
		}
	}
	page, err := r.render(own)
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
	for _, g := range r.Groups {
		set := sweepsOf(g.runs, r.options.limits())
		if len(set.Sweeps) == 0 {
			continue
		}
		path := filepath.Join(dir, fileName(g.Title)+".svg")
		for n := 2; slices.Contains(paths, path); n++ {
			path = filepath.Join(dir, fmt.Sprintf("%s-%d.svg", fileName(g.Title), n))
		}
		if err := r.writeFile(owned.Chart, path, set.Chart().File()); err != nil {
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

func tenths(v float64) string { return fmt.Sprintf("%.1f", v) }
