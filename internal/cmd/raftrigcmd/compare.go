package raftrigcmd

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/text/terminal"
	"raftrig/record"
	"raftrig/rig"
)

// compare runs a comparison of products.
func (s *session) compare(c *option.Comparison, defaults []string, except ...option.Key) error {
	args, err := s.compareArgs(c, defaults, except...)
	if err == nil {
		err = s.Build(s.ctx, s.Streams, "sweep")
	}
	if err != nil {
		return err
	}
	return s.Exec(s.ctx, s.ToResult(), nil, "sweep", args...)
}

// compareArgs are those of bin/sweep. Options override the default flags, and those that are
// neither the comparison's own nor excepted go on to the servers and the runs.
func (s *session) compareArgs(c *option.Comparison, defaults []string, except ...option.Key) ([]string, error) {
	flags := s.options.For(c.Name).Flags()
	if s.options.Has(option.PRODUCTS) || c.Scope == option.AllProducts {
		names, err := s.productNames()
		if err != nil {
			return nil, err
		}
		flags = append(flags, "-products", strings.Join(names, " "))
	}
	for _, v := range s.given() {
		if c.Takes(v.Name) {
			except = append(except, option.Named(v.Name))
		}
	}
	return slices.Concat([]string{c.Verb}, defaults, flags, []string{"--"}, s.passed(except...)), nil
}

// figures measures what figures/ holds and rewrites the tables.
func (s *session) figures() error {
	if s.Installed() {
		return usagef("figures requires a checkout of raftrig")
	}
	s.Last = false
	var matrixErr error
	name, ofFaults := "figures", []option.Key(nil)
	if s.options.On(option.LONG) {
		name, ofFaults = "figures-long", []option.Key{option.FAULTS, option.RATE, option.REPEATS}
		matrix := *s
		matrix.options = s.options.For("faults").Without(option.SLO, option.QUICK) // they are meant for choose
		matrix.options = matrix.options.With(option.NAME.Is("figures-"+record.Commit), option.REPEATS.Is(cmp.Or(s.options.Text(option.REPEATS), "1")), option.FIGURES.Is("figures"))
		if matrixErr = matrix.faults(); matrixErr != nil && !isResult(matrixErr) {
			return matrixErr
		}
	}
	err := s.compare(option.ComparisonNamed("choose"), []string{"-name", name, "-figures", "figures", "-slo", "p99<20ms", "-turns", "12"}, ofFaults...)
	if err != nil && !isResult(err) { // the tables mark what is INVALID
		return err
	}
	return cmp.Or(s.Make(s.ctx, s.Streams, "table"), err, matrixErr)
}

// faults measures each product, also after one has failed, and prints them side by side.
func (s *session) faults() error {
	if option.IsSearch(s.options.Text(option.FAULTS)) {
		return s.collect(s.search)
	}
	name, args := cmp.Or(s.options.Text(option.NAME), "faults"), append([]string{"faults"}, s.options.Args(option.FIGURES)...)
	if s.options.On(option.QUICK) {
		if s.options.Has(option.FIGURES) {
			return usagef("FIGURES: a quick run has too few samples to publish: remove FIGURES or QUICK")
		}
		name, args = name+option.QuickSuffix, append(args, "-quick")
	}
	products, err := s.products(s.passed(option.PRODUCTS, option.FIGURES)...)
	if err != nil {
		return err
	}
	var files []string
	var failed error
	shown := terminal.Is(s.Stdout) // each product prints its table as soon as it has one
	for p := range s.inTurn("faults", products) {
		missing, err := p.Missing(s.ctx)
		if missing != "" {
			s.printf("SKIP %s: %s\n", p.Name, missing)
			continue
		}
		if err == nil {
			err = p.Do(s.ctx, s.aside(), "faults")
		}
		if s.ctx.Err() != nil {
			return s.ctx.Err()
		}
		if err != nil {
			if status := rig.ExitError(s.status(err)); failed == nil || isResult(failed) || status == exitFailure {
				failed = status
			}
			if !isResult(err) {
				s.say("faults: %s failed; see above", p.Name)
				shown = false // perhaps before its table
			}
			if errors.Is(err, rig.ExitError(exitUsage)) { // stored runs under that name are another plan's
				continue
			}
		}
		file := filepath.Join(cmp.Or(s.options.Text(option.OUT), filepath.Join("results", p.Name)), name+".csv")
		if _, err := os.Stat(s.path(file)); err == nil && !slices.Contains(files, file) {
			files = append(files, file)
		}
	}
	if files == nil {
		return cmp.Or(failed, errors.New("faults: no product could be measured: raftrig doctor lists what is missing"))
	}
	s.Last = s.Last && failed == nil
	if shown {
		args = append(args, "-brief")
	}
	// Each product's command has judged its runs, and printed its error.
	args = slices.Concat(args, s.IfJSON("-format", "json"), files, []string{"-tolerate"})
	return cmp.Or(s.resultOf("sweep", args...), failed)
}

// path counts a relative one from the root.
func (s *session) path(file string) string {
	if filepath.IsAbs(file) {
		return file
	}
	return filepath.Join(s.Root, file)
}
