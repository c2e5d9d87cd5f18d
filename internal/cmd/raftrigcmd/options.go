package raftrigcmd

import (
	"cmp"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/rig"
)

// options returns those of the command line, except the named ones.
func (s *session) options(except ...string) []string {
	var all []string
	for _, v := range s.given {
		if !slices.Contains(except, v.Name) {
			all = append(all, v.String())
		}
	}
	return all
}

func last(vars []option.Var, name string) (string, bool) {
	for _, v := range slices.Backward(vars) {
		if v.Name == name {
			return v.Value, true
		}
	}
	return "", false
}

// value returns an option from the command line, then .env, then the environment.
func (s *session) value(name string) string {
	value, ok := last(slices.Concat(s.file, s.given), name)
	if !ok {
		value = option.Getenv(name)
	}
	if name == "TOPOLOGY" && strings.EqualFold(value, netns) {
		return netns
	}
	if o := option.Lookup(name); o != nil {
		if parsed, err := o.Parse(value); err == nil {
			return parsed
		}
	}
	return value
}

func (s *session) flags(pairs ...string) []string { return rig.Flags(s.value, pairs...) }

// switches turns pairs of flag and boolean option into arguments, for those that are on.
func (s *session) switches(pairs ...string) ([]string, error) {
	var args []string
	for pair := range slices.Chunk(pairs, 2) {
		on, err := typed.Bool(cmp.Or(s.value(pair[1]), "0"))
		if err != nil {
			return nil, usagef("%s=%s: %v", pair[1], s.value(pair[1]), err)
		}
		if on {
			args = append(args, "-"+pair[0])
		}
	}
	return args, nil
}

// productNames returns PRODUCTS. The environment is not consulted: the name is too common.
func (s *session) productNames() ([]string, error) {
	names, _ := last(slices.Concat(s.file, s.given), "PRODUCTS")
	if all := typed.List(names); len(all) > 0 {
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
			return nil, usagef("PRODUCTS has two products named %s: remove one, or change PRODUCT in its Makefile", p.Name)
		}
		all = append(all, p)
	}
	return all, nil
}

// policy decides whether an option without effect is an error or a warning.
type policy struct {
	refuses func(option.Problem) bool
	warns   bool
}

var strict = policy{func(option.Problem) bool { return true }, true}

// check reads .env and validates the options for the goals.
func (s *session) check(goals []goal, p policy) error {
	var warnings []string
	var err error
	if slices.ContainsFunc(goals, func(g goal) bool { return g.command != "version" }) {
		s.file, warnings, err = option.ReadEnv(s.EnvFiles()...)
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
	var selected option.Product
	for _, product := range selection.Products {
		selected.Uses = append(selected.Uses, product.Uses...)
	}
	if selected.Uses != nil {
		if s.file, warnings, err = selected.ReadEnv(s.EnvFiles()...); err != nil {
			return rig.UsageError{Err: err}
		}
	}
	problems, err := selection.Check(s.given)
	if err == nil {
		err = selection.CheckRelease(s.value(option.ServerVersion))
	}
	if err != nil {
		return rig.UsageError{Err: err}
	}
	release, _ := last(s.given, option.ServerVersion)
	problems = append(problems, selection.UnusedRelease(release)...)
	warnings = append(warnings, option.Ambiguities(slices.Concat(s.file, s.given))...)
	for _, problem := range problems {
		if flag := s.dashed[problem.Name]; flag != "" && problem.Unknown {
			return rig.UsageError{Err: option.UnknownDashed(flag)}
		}
		if problem.ForTemporary {
			s.serverOptions = append(s.serverOptions, problem.Name)
			continue
		}
		if p.refuses(problem) {
			return rig.UsageError{Err: problem}
		}
		warnings = append(warnings, problem.Text+"; it is ignored")
	}
	for _, w := range warnings {
		if p.warns {
			s.say("warning: %s", w)
		}
	}
	return nil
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
	case option.Lookup("PRODUCTS").AppliesTo(g.command):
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
	if slices.ContainsFunc(s.given, func(v option.Var) bool { return v.Name == "SYNC_LATENCY" || v.Name == "DISK" }) {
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
