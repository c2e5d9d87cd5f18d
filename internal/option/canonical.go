package option

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/text/about"
)

// redefines reports whether the product's Makefile has its own meaning for an option's name.
func (p Product) redefines(o *Option) bool { return !o.Common() && slices.Contains(p.Uses, o.Name) }

// canonical returns the values of one source in the form that Makefiles and programs expect.
// Of two with one name the last counts.
func (p Product) canonical(written []Value) (values []Value) {
	for _, v := range written {
		if v, applies := p.parse(v); applies {
			values = append(slices.DeleteFunc(values, func(x Value) bool { return x.Name == v.Name }), v)
		}
	}
	return values
}

// parse returns the product's part of a value, or false if all of it is for other products. A
// Product without a name stands for all.
func (p Product) parse(v Value) (_ Value, applies bool) {
	o := Lookup(v.Name)
	if o == nil {
		return v, true
	}
	parsed := v.Value
	switch {
	case p.redefines(o):
	case p.Name != "" && v.Name == SERVER_VERSION.name:
		parsed, v.Err = Release(p.Name, v.Value)
	case p.Name == "" || o.Of(p.Name):
		parsed, v.Err = o.parseFor(v.Value, p)
	}
	if v.Err != nil {
		return v, true
	}
	if v.Value = parsed; p.Name == "" {
		return v, true
	}
	v.Var, applies = v.For(p.Name)
	return v, applies
}

// Canonical prepares options for a product's Makefile: it validates them, and puts their values into
// the canonical form. Of two options with one name the last counts.
func Canonical(p Product, given []Var) (vars []Var, err error) {
	var written []Value
	for _, v := range given {
		written = append(written, Value{Var: v, Origin: Origin{Source: CommandLine}})
	}
	for _, v := range p.canonical(written) {
		if v.Err != nil {
			return nil, v.Err
		}
		vars = append(vars, v.Var)
	}
	if slices.Contains(vars, Var{FRONTEND.name, "common"}) && !p.IsLibrary() && !slices.Contains(p.Uses, FRONTEND.name) {
		return nil, about.Option("FRONTEND", fmt.Errorf("FRONTEND=common: %s has only its own protocol: omit FRONTEND, or select a library (%s)", p.Name, strings.Join(catalog.Names(catalog.Product.IsLibrary), ", ")))
	}
	if err := checkServerChoice(p, vars); err != nil {
		return nil, err
	}
	return vars, nil
}
