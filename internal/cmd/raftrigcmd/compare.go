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

// long reports LONG, from the command line only: environments have a LONG of their own.
func (s *session) long() bool {
	_, given := last(s.given, "LONG")
	return given && s.value("LONG") == "1"
}

// compare runs a comparison of products.
func (s *session) compare(c *option.Comparison, defaults []string, except ...string) error {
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
func (s *session) compareArgs(c *option.Comparison, defaults []string, except ...string) ([]string, error) {
	flags, err := c.Args(func(name string) string {
		if _, given := last(s.given, name); name == "LONG" && !s.long() || !given && onlyGiven(c.Name, name) {
			return ""
		}
		return s.value(name)
	})
	if err != nil {
		return nil, rig.UsageError{Err: err}
	}
	if given, _ := last(slices.Concat(s.file, s.given), "PRODUCTS"); given != "" || c.Scope == option.AllProducts {
		names, err := s.productNames()
		if err != nil {
			return nil, err
		}
		flags = append(flags, "-products", strings.Join(names, " "))
	}
	for _, v := range s.given {
		if c.Takes(v.Name) {
			except = append(except, v.Name)
		}
	}
	knobs := s.options(except...)
	// The comparison's own default would override a FRONTEND from .env.
	if _, given := last(s.given, "FRONTEND"); !given && c.Scope == option.AllProducts {
		if frontend, _ := last(s.file, "FRONTEND"); frontend != "" {
			knobs = append(knobs, "FRONTEND="+frontend)
		}
	}
	return slices.Concat([]string{c.Verb}, defaults, flags, []string{"--"}, knobs), nil
}

// figures measures what figures/ holds and rewrites the tables.
func (s *session) figures() error {
	if s.Installed() {
		return usagef("figures requires a checkout of raftrig")
	}
	s.Last = false
	var matrixErr error
	name, ofFaults := "figures", []string(nil)
	if s.long() {
		name, ofFaults = "figures-long", []string{"FAULTS", "RATE", "REPEATS"}
		matrix := *s
		matrix.given = append(slices.DeleteFunc(slices.Clone(s.given), func(v option.Var) bool { return v.Name == "SLO" }),
			option.Var{Name: "NAME", Value: "figures-" + record.Commit},
			option.Var{Name: "REPEATS", Value: cmp.Or(s.value("REPEATS"), "1")},
			option.Var{Name: "FIGURES", Value: "figures"})
		if s.quick() { // it is meant for choose
			matrix.given = append(matrix.given, option.Var{Name: "QUICK", Value: "0"})
		}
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
	if option.IsSearch(s.value("FAULTS")) {
		return s.collect(s.search)
	}
	name, args := cmp.Or(s.value("NAME"), "faults"), append([]string{"faults"}, s.flags("figures", "FIGURES")...)
	if s.quick() {
		if s.value("FIGURES") != "" {
			return usagef("FIGURES: a quick run has too few samples to publish: remove FIGURES or QUICK")
		}
		name, args = name+option.QuickSuffix, append(args, "-quick")
	}
	products, err := s.products(s.options("PRODUCTS", "FIGURES")...)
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
			if status := rig.ExitError(s.status(err)); failed == nil || isResult(failed) {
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
		file := filepath.Join(cmp.Or(s.value("OUT"), filepath.Join("results", p.Name)), name+".csv")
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
	if s.value("FAIL_ON") != "" && (failed == nil || isResult(failed)) { // it omits whatever violations the runs have
		args = append(args, "-tolerate")
	}
	return cmp.Or(s.resultOf("sweep", slices.Concat(args, s.IfJSON("-format", "json"), files)...), failed)
}

// path counts a relative one from the root.
func (s *session) path(file string) string {
	if filepath.IsAbs(file) {
		return file
	}
	return filepath.Join(s.Root, file)
}

// onlyGiven reports whether a comparison reads an option only from its command line. Releases
// ignored it in .env and the environment, and their stored plans must still resume.
func onlyGiven(comparison, name string) bool {
	return name == "QUICK" && comparison != "choose" && comparison != "reproduce" || name == "REPEATS" && comparison == "compare"
}

// quick reports whether the command line turns QUICK on.
func (s *session) quick() bool {
	_, given := last(s.given, "QUICK")
	return given && s.value("QUICK") == "1"
}
