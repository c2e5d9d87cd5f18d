package publish

import (
	"fmt"
	"path/filepath"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/render"
	"raftrig/internal/results/archive"
	"raftrig/internal/study/operations"
	"raftrig/record"
)

// operations writes the section on the operations, if dir has their records.
func (f files) operations(dir, page string) error {
	var report operations.Report
	var all []*record.Run
	for _, o := range operations.All {
		runs, err := read(records(dir, "*", string(o)+"-1"))
		if err != nil {
			return err
		}
		for _, run := range runs {
			report, all = append(report, operations.Summarize(o, run)), append(all, run)
		}
	}
	if all == nil {
		return nil
	}
	section := append(render.Document{render.Source(operationsHeading)}, report.Document()...)
	return f.table(page, "operations", append(section, figures.OriginsOf(all).Lines())...)
}

// curveRecords returns the records of the curves that were measured as libraries, or as systems.
func curveRecords(dir string, all []*figures.Product, libraries bool) (paths []string) {
	for _, p := range all {
		if p.Parts[figures.PartCurve].Class.Library == libraries {
			paths = append(paths, records(dir, p.Product, "curve-*")...)
		}
	}
	return paths
}

// records returns the paths that match patterns of a product and of a record's name.
func records(dir, product, name string) []string {
	paths, _ := filepath.Glob(filepath.Join(dir, product, name+".json*"))
	return slices.DeleteFunc(paths, func(path string) bool { return !record.IsName(path) })
}

func read(paths []string) (runs []*record.Run, err error) {
	for _, path := range paths {
		run, err := record.Read(path)
		if err != nil {
			return nil, err
		}
		runs = append(runs, run)
	}
	return runs, nil
}

// refuseCold returns an error if a record in a folder of figures is cold. The tables report
// what cannot be read.
func refuseCold(dir string) (cold error) {
	archives, _ := filepath.Glob(filepath.Join(dir, "*", "*.tar.gz"))
	for _, path := range append(records(dir, "*", "*"), archives...) {
		_ = archive.Records(path, func(name string, run *record.Run, err error) error {
			if err == nil && cold == nil && run.Cold() != "" {
				cold = fmt.Errorf("%s is cold (%s): remove it, or measure %s again", name, run.Cold(), run.Product)
			}
			return cold
		})
	}
	return cold
}
