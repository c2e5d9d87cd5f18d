package raftrigcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/fault/faultcost"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/render/terminal"
	"raftrig/internal/study"
	"raftrig/internal/study/faults"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/record"
	"raftrig/rig"
)

// figures measures what figures/ holds and rewrites the tables.
func (s *session) figures() (err error) {
	if s.Installed() {
		return exit.Usagef("figures requires a checkout of raftrig")
	}
	s.Last = false
	var matrixErr error
	if s.options.On(option.LONG) {
		matrix := *s
		matrix.options = s.options.For("faults").Without(option.SLO, option.QUICK) // they are meant for choose
		matrix.options = matrix.options.With(option.NAME.Is("figures-"+record.Commit), option.REPEATS.Is(cmp.Or(s.options.Text(option.REPEATS), "1")), option.FIGURES.Is(cmp.Or(s.options.Text(option.FIGURES), "figures")))
		series, opened := matrix.faultSeries() // it also outlasts an interruption of choose
		if opened != nil {
			return opened
		}
		defer func() { err = cmp.Or(err, series.Close(s.ctx)) }()
		if matrixErr = matrix.faultsIn(series); matrixErr != nil && !isResult(matrixErr) {
			return matrixErr
		}
	}
	err = s.compare("figures")
	if err != nil && !isResult(err) { // the tables mark what is INVALID
		return err
	}
	return cmp.Or(s.Make(s.ctx, s.Streams, "table"), err, matrixErr)
}

func (s *session) faults() error {
	if option.IsAll(s.options.Text(option.FAULTS)) {
		return s.safety(nil)
	}
	if option.IsSearch(s.options.Text(option.FAULTS)) {
		return s.collect(s.search)
	}
	series, err := s.faultSeries()
	if err != nil {
		return err
	}
	s.Last = false // the series must be closed
	err = s.faultsIn(series)
	return cmp.Or(err, series.Close(s.ctx))
}

// faultsName is that of each product's plan.
func (s *session) faultsName() string {
	name := cmp.Or(s.options.Text(option.NAME), "faults")
	if s.options.On(option.QUICK) {
		name += option.QuickSuffix
	}
	return name
}

func (s *session) faultSeries() (*study.Series, error) {
	return study.OpenSeries(filepath.Join(s.Root, "results", "faults", filepath.Base(s.faultsName())+".journal"))
}

// faultsIn measures each product, also after one has failed, and prints them side by side.
func (s *session) faultsIn(series *study.Series) error {
	if s.options.On(option.QUICK) && s.options.Has(option.FIGURES) {
		return exit.Usagef("FIGURES: a quick run has too few samples to publish: remove FIGURES or QUICK")
	}
	products, err := s.products(s.passed(option.PRODUCTS, option.FIGURES)...)
	if err != nil {
		return err
	}
	var files []string
	// Each product's table is progress. A terminal keeps it in view, and elsewhere the result repeats it.
	each, shown := s.aside(), terminal.Is(s.Stdout)
	if !shown {
		each.Stdout = io.Discard
	}
	failed := s.despiteFailures(s.inTurn(products), func(p *rig.Product) error {
		file := filepath.Join(cmp.Or(s.options.Text(option.OUT), filepath.Join("results", p.Name)), s.faultsName()+".csv")
		current, err := series.Do(s.ctx, p.Name, s.path(file), func(replay bool) error {
			if replay {
				p, _ = p.With(option.RAFTRIG_REPLAY.Is(1)) // a valid option
			}
			return p.Do(s.ctx, each, "faults")
		})
		if err != nil && !isResult(err) && s.ctx.Err() == nil {
			err = rig.ExitError(s.status(err))
			s.say("faults: %s failed; see above", p.Name)
			shown = false // perhaps before its table
		}
		// After a usage error, stored runs under that name are another plan's.
		if current && !errors.Is(err, rig.ExitError(exit.Usage)) && !slices.Contains(files, file) {
			files = append(files, file)
		}
		return err
	})
	if s.ctx.Err() != nil {
		return cmp.Or(s.inRoot(func() error { return violationIn(files) }), s.ctx.Err())
	}
	if files == nil {
		return cmp.Or(failed, errors.New("faults: no product could be measured: raftrig doctor lists what is missing"))
	}
	// Each product's command has judged its runs, and printed its error.
	return cmp.Or(s.inRoot(func() error { return s.writeFaults(files, shown) }), failed)
}

// violationIn returns an error for a safety violation in the CSV files of an interrupted series.
func violationIn(files []string) error {
	all, _ := faultcost.Read(files) // the resumed series reports a damaged file
	for _, p := range all {
		if p.Violated != nil {
			return fmt.Errorf("interrupted after a %w of %s (%s)", study.ErrViolation, p.Product, p.Violated[0].Record)
		}
	}
	return nil
}

// writeFaults prints the costs in the products' CSV files, or with brief only the table that compares them.
func (s *session) writeFaults(files []string, brief bool) error {
	all, err := faultcost.Read(files)
	if err != nil {
		return rig.UsageError{Err: err}
	}
	if s.options.On(option.QUICK) {
		faults.MarkQuick(all)
	}
	for _, p := range all {
		if folder := s.options.Text(option.FIGURES); folder != "" {
			if _, err := figures.KeepRuns(folder, p.Product, "faults", p.Files); err != nil {
				return err
			}
		}
	}
	result := faultcost.Report(all)
	if brief {
		result = render.With(result, faultcost.Comparison(all))
	}
	return render.Write(s.ToResult().Stdout, s.options.Text(option.FORMAT), result)
}

// path counts a relative one from the root.
func (s *session) path(file string) string { return osfile.From(s.Root, file) }
