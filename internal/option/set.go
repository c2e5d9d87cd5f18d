package option

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"raftrig/internal/text/typed"
)

// Value is an option with its origin.
type Value struct {
	Var
	Origin Origin
	// Err says why the value is invalid, which leaves it as it was written. Command lines and .env
	// are refused for that, but an environment may use the name for something else.
	Err error
}

// Set has the options of all sources, for one product and one command. It is immutable: its
// methods return new sets. The zero Set is empty.
type Set struct {
	product Product
	command string
	layers  [CommandLine + 1]layer
	// order, if not nil, replaces the sources that the table gives each option.
	order []Source
}

// layer has the values of one source.
type layer struct {
	written   []Value
	canonical map[string]Value
}

// Get returns an option from the strongest of its sources that sets it, even to an empty value.
// This is the only rule of precedence.
func (s Set) Get(k Key) Value {
	name, order := k.String(), precedence
	if o := k.Row(); s.order != nil {
		order = s.order
	} else if o != nil && !s.product.redefines(o) {
		order = o.SourcesFor(s.command)
	}
	for _, source := range order {
		if v, ok := s.layers[source].canonical[name]; ok {
			return v
		}
	}
	return Value{Var: Var{Name: name}}
}

// For returns the options as a command reads them.
func (s Set) For(command string) Set {
	s.command = command
	return s
}

// Command returns the one that For has selected, or "".
func (s Set) Command() string { return s.command }

// From returns the options of these sources, the strongest first, whether or not the command
// reads them there. Without any it takes all.
func (s Set) From(sources ...Source) Set {
	if s.order = sources; sources == nil {
		s.order = precedence
	}
	return s
}

// Add returns the set with further options of a source, which override its earlier ones.
func (s Set) Add(source Source, vars ...Var) Set {
	var values []Value
	for _, v := range vars {
		// Make also reports what it has from .env, whose line is the better origin.
		if file := s.From(PrivateFleet, EnvFile).Get(Named(v.Name)); source != ProductMakefile || file.Var != v || file.Origin.Source == Unset {
			values = append(values, Value{Var: v})
		}
	}
	return s.extend(source, values)
}

// With adds options of the form NAME=value to the command line.
func (s Set) With(options ...string) Set { return s.Add(CommandLine, ParseVars(options)...) }

// Without removes options from the command line, so that the other sources apply.
func (s Set) Without(keys ...Key) Set {
	return s.replace(CommandLine, slices.DeleteFunc(slices.Clone(s.layers[CommandLine].written), func(v Value) bool { return In(v.Name, keys...) }))
}

// replace takes ownership of values.
func (s Set) replace(source Source, values []Value) Set {
	s.layers[source] = layer{}
	return s.extend(source, values)
}

// extend takes ownership of values. It parses only these, because a plan extends a set for every run.
func (s Set) extend(source Source, values []Value) Set {
	for i := range values {
		values[i].Origin.Source = source
	}
	earlier := s.layers[source]
	s.layers[source] = layer{slices.Concat(earlier.written, values), map[string]Value{}}
	maps.Copy(s.layers[source].canonical, earlier.canonical)
	for _, v := range s.product.canonical(values) {
		s.layers[source].canonical[v.Name] = v
	}
	return s
}

// Written returns the options of some sources as they were written, in that order.
func (s Set) Written(sources ...Source) (vars []Var) {
	for _, source := range sources {
		for _, v := range s.layers[source].written {
			vars = append(vars, v.Var)
		}
	}
	return vars
}

// Text returns an option's value, or "".
func (s Set) Text(k Key) string { return s.Get(k).Value }

// ByName is Text for a package that cannot import this one, and therefore takes a function.
func (s Set) ByName(name string) string { return s.Text(Named(name)) }

// Has reports whether an option has a value.
func (s Set) Has(k Key) bool { return s.Text(k) != "" }

// Given reports whether the command line has an option, even with an empty value.
func (s Set) Given(k Key) bool { return s.Get(k).Origin.Source == CommandLine }

// Applies reports whether an option is meant for the set's product. One .env may have those of all.
func (s Set) Applies(k Key) bool {
	return s.product.Name == "" || k.Row().Of(s.product.Name) || slices.Contains(s.product.Uses, k.String()) || s.Given(k)
}

// OrDefault returns an option's value, or else its default with the command.
func (s Set) OrDefault(k Key) string { return cmp.Or(s.Text(k), k.Row().DefaultFor(s.command)) }

// On reports whether a boolean option is true. CheckBooleans refuses a word that is neither.
func (s Set) On(k BoolKey) bool {
	on, _ := typed.Bool(s.Text(k))
	return on
}

// Int returns a number, or 0 if it is unset or invalid.
func (s Set) Int(k NumberKey) int {
	n, _ := typed.Count(s.Text(k))
	return int(n)
}

// Duration returns otherwise if the option is unset or invalid.
func (s Set) Duration(k DurationKey, otherwise time.Duration) time.Duration {
	if d, err := typed.Duration(s.Text(k)); err == nil {
		return d
	}
	return otherwise
}

// CheckBooleans refuses the command's invalid booleans, which would otherwise count as off. Other
// values go on to the programs that use them, and are refused there.
func (s Set) CheckBooleans() error {
	for o := range rows {
		if o.IsBoolean() && o.Common() && o.Group != Conditions && o.AppliesTo(s.command) {
			if v := s.Get(Named(o.Name)); v.Err != nil {
				// Not wrapped, or its origin would be added once more.
				return fmt.Errorf("%v (%s is set in %s)", v.Err, v.Name, v.Origin)
			}
		}
	}
	return nil
}

// Origins returns the origin of each option whose value comes from one of the sources, by name.
func (s Set) Origins(sources ...Source) map[string]string {
	origins := map[string]string{}
	for _, source := range sources {
		for name := range s.layers[source].canonical {
			if o, v := Lookup(name), s.Get(Named(name)); o != nil && !o.Group.Hidden && v.Value != "" && v.Origin.Source == source {
				origins[name] = v.Origin.String()
			}
		}
	}
	return origins
}
