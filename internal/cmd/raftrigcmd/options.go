package raftrigcmd

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/rig"
)

// given returns the options of the command line, as they were written.
func (s *session) given() []option.Var { return s.options.Written(option.CommandLine) }

// passed returns them as NAME=value, for another program or a product.
func (s *session) passed(except ...option.Key) []string {
	return option.Strings(s.options.Without(except...).Written(option.CommandLine))
}

// inFile returns the options of .env, whether or not the command reads them there.
func (s *session) inFile() option.Set { return s.options.From(option.PrivateFleet, option.EnvFile) }

// read adds the environment and the files to the command line's options.
func (s *session) read() (warnings []string, err error) {
	stored, warnings, err := s.Stored(option.Product{Uses: s.uses})
	s.options = stored.Add(option.CommandLine, s.given()...)
	return warnings, err
}

// onNetns reports whether the fleet consists of network namespaces.
func (s *session) onNetns() bool {
	return strings.EqualFold(s.options.From().Text(option.TOPOLOGY), netns)
}

// remote reports whether the fleet's hosts are other machines.
func (s *session) remote() bool { return s.options.OrDefault(option.TRANSPORT) != "local" }

// productNames returns PRODUCTS, or else all.
func (s *session) productNames() ([]string, error) {
	if all := typed.List(s.options.Text(option.PRODUCTS)); len(all) > 0 {
		return all, nil
	}
	return s.Products(s.ctx)
}

// products opens PRODUCTS.
func (s *session) products(options ...string) ([]*rig.Product, error) {
	names, err := s.productNames()
	if err != nil {
		return nil, err
	}
	var all []*rig.Product
	for _, name := range names {
		p, err := s.Product(name, options...)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(all, func(q *rig.Product) bool { return q.Name == p.Name }) {
			return nil, exit.Usagef("PRODUCTS has two products named %s: remove one, or change PRODUCT in its Makefile", p.Name)
		}
		all = append(all, p)
	}
	return all, nil
}

// check reads .env and validates the options for the goals. A recipe of make is quiet unless it is the first.
func (s *session) check(goals []goal, quiet bool) error {
	var warnings []string
	var err error
	if slices.ContainsFunc(goals, func(g goal) bool { return g.command != "version" }) {
		warnings, err = s.read()
	}
	if err == nil && slices.ContainsFunc(goals, writesEnv) {
		err = option.CheckEnvWritable(s.EnvFiles()[0])
	}
	if err != nil {
		return rig.UsageError{Err: err}
	}
	selection, err := s.selection(goals)
	if err != nil {
		return err
	}
	// The file may select the products, whose own variables may show that it is raftrig's.
	for _, product := range selection.Products {
		s.uses = append(s.uses, product.Uses...)
	}
	if s.uses != nil {
		if warnings, err = s.read(); err != nil {
			return err
		}
	}
	for _, v := range s.options.Overridden() {
		os.Unsetenv(v.Name) // fleet takes its environment for a command line
		warnings = append(warnings, overriddenWarning(v))
	}
	problems, err := selection.Check(s.given())
	if err == nil {
		err = selection.CheckRelease(s.options.Text(option.SERVER_VERSION))
	}
	for _, g := range goals {
		options := s.options.For(g.command)
		err = cmp.Or(err, option.CheckGroups(options), option.CheckApply(options), option.CheckFaults(options))
	}
	if err != nil {
		return rig.UsageError{Err: err}
	}
	release := s.options.From(option.CommandLine).Text(option.SERVER_VERSION)
	problems = append(problems, selection.UnusedRelease(release)...)
	warnings = append(warnings, option.Ambiguities(s.options.Written(option.EnvFile, option.CommandLine))...)
	for _, problem := range problems {
		if problem.Unknown && slices.ContainsFunc(goals, func(g goal) bool { return g.product != nil && g.product.Takes(s.ctx, problem.Name) }) {
			continue
		}
		if flag := s.dashed[problem.Name]; flag != "" && problem.Unknown {
			return rig.UsageError{Err: option.UnknownDashed(flag)}
		}
		if problem.ForTemporary {
			s.serverOptions = append(s.serverOptions, problem.Name)
			continue
		}
		return rig.UsageError{Err: problem}
	}
	for _, w := range warnings {
		if !quiet {
			s.say("warning: %s", w)
		}
	}
	return nil
}

func overriddenWarning(v option.Value) string {
	return fmt.Sprintf("%s in %s overrides the environment: to replace it give %[1]s on the command line", v.Name, v.Origin)
}

func writesEnv(g goal) bool {
	return g.product == nil && slices.Contains([]string{"env", "deploy", "node-rtt"}, g.command)
}

// productsOf returns the products that a goal acts on.
func (s *session) productsOf(g goal) ([]*rig.Product, error) {
	switch {
	case g.product != nil:
		return []*rig.Product{g.product}, nil
	case g.command == "demo" || g.command == "calm":
		p, err := s.Product(demoProduct)
		return []*rig.Product{p}, err
	case option.PRODUCTS.Row().AppliesTo(g.command):
		return s.products()
	}
	return nil, nil
}

func (s *session) selection(goals []goal) (option.Selection, error) {
	var sel option.Selection
	for _, g := range goals {
		sel.Commands = append(sel.Commands, g.command)
		products, err := s.productsOf(g)
		if err != nil {
			return sel, err
		}
		for _, p := range products {
			sel.Products = append(sel.Products, option.Product{Name: p.Name, Uses: p.Uses()})
		}
	}
	return sel, nil
}

// impliesSynced reports whether an emulated disk selects DURABLE=synced. That of a preset does
// not if a product cannot sync.
func (s *session) impliesSynced(goals []goal) bool {
	if s.options.Given(option.SYNC_LATENCY) || s.options.Given(option.DISK) {
		return true
	}
	for _, g := range goals {
		products, _ := s.productsOf(g) // check has reported an error
		for _, p := range products {
			if p, err := p.With("DURABLE="); err == nil && p.Uses() != nil {
				if offered := p.Durabilities(s.ctx); len(offered) > 0 && !slices.Contains(offered, record.Synced) {
					return false
				}
			}
		}
	}
	return true
}
