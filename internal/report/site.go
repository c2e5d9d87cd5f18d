package report

import (
	"bytes"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/option/repeat"
	"raftrig/internal/report/chart"
	loadreport "raftrig/internal/report/summary"
	"raftrig/internal/system/owned"
	"raftrig/record"
)

// runPage is the page of one run.
type runPage struct {
	*run
	Diagnosis              diagnosed
	Summary                string
	Command                string
	Lacks                  []string
	Timeline, Distribution template.HTML
	Stages                 []breakdown
	Identity               []fact
}

type fact struct{ Name, Value string }

// folder of a site that has the pages and the records of its runs.
const runsFolder = "runs"

// WriteSite writes the page as dir/index.html, and beside it a page and the record of each
// run. Of an earlier site it removes the runs that are no more; a folder with anything
// else in it is refused.
func (r *Report) WriteSite(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	own := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == runsFolder })
	if len(entries) > 0 && !(own && owned.Page.At(filepath.Join(dir, "index.html"))) {
		return fmt.Errorf("%s: the folder contains other files: choose a new one, or one that holds an earlier site", dir)
	}
	for _, one := range r.Runs {
		if one.Rec != nil {
			one.Link = runsFolder + "/" + one.ID + ".html"
		}
	}
	index, err := execute("page", r)
	if err != nil {
		return err
	}
	// The index marks the directory as a site, so it is written first and regardless of
	// an interruption: the next attempt would refuse a directory without it.
	runs := filepath.Join(dir, runsFolder)
	if err := os.MkdirAll(runs, 0o755); err != nil {
		return err
	}
	if err := record.WriteFile(filepath.Join(dir, "index.html"), index); err != nil {
		return err
	}
	written := map[string]bool{}
	write := func(kind owned.Kind, name string, data []byte) error {
		written[name] = true
		return r.writeFile(kind, filepath.Join(runs, name), data)
	}
	for _, one := range r.Runs {
		if one.Rec == nil {
			continue
		}
		var data bytes.Buffer
		if err := record.Print(&data, one.Rec); err != nil {
			return err
		}
		page, err := execute("run page", pageOf(one))
		if err != nil {
			return err
		}
		if err := errors.Join(write(owned.Record, one.ID+".json", data.Bytes()), write(owned.Page, one.ID+".html", page)); err != nil {
			return err
		}
	}
	old, err := os.ReadDir(runs)
	for _, e := range old {
		page := filepath.Join(runs, e.Name())
		if written[e.Name()] || !owned.Page.At(page) {
			continue
		}
		if data := strings.TrimSuffix(page, ".html") + ".json"; owned.Record.At(data) {
			err = errors.Join(err, os.Remove(data))
		}
		err = errors.Join(err, os.Remove(page))
	}
	return err
}

func pageOf(one *run) runPage {
	p := runPage{run: one, Diagnosis: diagnose(one), Timeline: timelineHTML(one.Rec), Stages: breakdowns([]*run{one})}
	var summary strings.Builder
	if err := loadreport.Summary(record.Printable(&summary), one.Rec); err == nil {
		p.Summary = summary.String()
	}
	p.Command, p.Lacks = repeat.Command(one.Rec)
	var curves []chart.Curve
	for _, d := range []struct {
		name, look string
		of         record.Distribution
	}{{"latency", "solid", one.Rec.Latency}, {"service time", "dashed", one.Rec.Service}, {"lag", "limit", one.Rec.Lag}} {
		if h, err := d.of.Decode(); err == nil {
			curves = append(curves, chart.Curve{Name: d.name, Look: d.look, Colour: one.Colour, Points: percentiles(h, d.of)})
		}
	}
	p.Distribution = distributionChart("time (log)", curves).HTML()
	id := one.Rec.Identity()
	for _, name := range record.Columns {
		if value := id.Column(name); value != "" {
			p.Identity = append(p.Identity, fact{strings.ReplaceAll(name, "_", " "), value})
		}
	}
	return p
}
