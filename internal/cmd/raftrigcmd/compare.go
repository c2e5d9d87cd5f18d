package raftrigcmd

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/record"
	"raftrig/rig"
)

// chooseFlags are pairs of a flag of sweep choose and its option. All other options of
// the command line go on to the servers and the runs.
var chooseFlags = []string{"slo", "SLO", "turns", "TURNS", "name", "NAME", "format", "FORMAT", "pause", "PAUSE", "settle", "SETTLE",
	"confirm", "CONFIRM", "window", "WINDOW", "limit", "TIME_LIMIT", "only", "ONLY"}

func (s *session) choose() error { return s.chooseWith(nil) }

// long reports LONG, from the command line only: environments have a LONG of their own.
func (s *session) long() bool {
	_, given := last(s.given, "LONG")
	return given && s.value("LONG") == "1"
}

// chooseWith runs sweep choose. Options override the default flags.
func (s *session) chooseWith(defaults []string, except ...string) error {
	names, err := s.productNames()
	if err != nil {
		return err
	}
	quick, err := s.switches("quick", "QUICK")
	if err != nil {
		return err
	}
	args := slices.Concat([]string{"choose", "-products", strings.Join(names, " ")}, defaults)
	if quick != nil {
		args = append(args, "-turns", "8")
	}
	if s.long() {
		args = append(args, "-long")
	}
	knobs := s.compared(slices.Concat(chooseFlags, []string{"PRODUCTS", "QUICK", "LONG"}, except))
	if err := s.Build(s.ctx, s.Streams, "sweep"); err != nil {
		return err
	}
	return s.Exec(s.ctx, s.Streams, nil, "sweep", slices.Concat(args, s.flags(chooseFlags...), []string{"--"}, knobs)...)
}

// compared returns the options of a comparison. They include a FRONTEND from .env, which the
// comparison's own default would otherwise override.
func (s *session) compared(except []string) []string {
	options := s.options(except...)
	if _, given := last(s.given, "FRONTEND"); !given {
		if frontend, _ := last(s.file, "FRONTEND"); frontend != "" {
			options = append(options, "FRONTEND="+frontend)
		}
	}
	return options
}

// figures measures what figures/ holds and rewrites the tables.
func (s *session) figures() error {
	if s.Installed() {
		return usagef("figures requires a checkout of raftrig")
	}
	s.Last = false
	name, ofFaults := "figures", []string(nil)
	if s.long() {
		name, ofFaults = "figures-long", []string{"FAULTS", "RATE", "REPEATS"}
		matrix := *s
		matrix.given = append(slices.DeleteFunc(slices.Clone(s.given), func(v option.Var) bool { return v.Name == "SLO" }),
			option.Var{Name: "NAME", Value: "figures-" + record.Commit},
			option.Var{Name: "REPEATS", Value: cmp.Or(s.value("REPEATS"), "1")},
			option.Var{Name: "FIGURES", Value: "figures"})
		if err := matrix.faults(); err != nil {
			return err
		}
	}
	if err := s.chooseWith([]string{"-name", name, "-figures", "figures", "-slo", "p99<20ms", "-turns", "12"}, ofFaults...); err != nil {
		return err
	}
	return s.Make(s.ctx, s.Streams, "table")
}

// faults measures each product, also after one has failed, and prints them side by side.
func (s *session) faults() error {
	products, err := s.products(s.options("PRODUCTS", "FIGURES")...)
	if err != nil {
		return err
	}
	var files []string
	var failed error
	for _, p := range products {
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
			failed = rig.ExitError(s.status(err))
			s.say("faults: %s failed; see above", p.Name)
		}
		file := filepath.Join(cmp.Or(s.value("OUT"), filepath.Join("results", p.Name)), cmp.Or(s.value("NAME"), "faults")+".csv")
		if _, err := os.Stat(s.path(file)); err == nil && !slices.Contains(files, file) {
			files = append(files, file)
		}
	}
	if files == nil {
		return cmp.Or(failed, usagef("faults: no product could be measured: raftrig doctor lists what is missing"))
	}
	s.Last = s.Last && failed == nil
	return cmp.Or(s.tool("sweep", slices.Concat([]string{"faults"}, s.flags("figures", "FIGURES"), files)...), failed)
}

// path counts a relative one from the root.
func (s *session) path(file string) string {
	if filepath.IsAbs(file) {
		return file
	}
	return filepath.Join(s.Root, file)
}
