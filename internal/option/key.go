package option

import (
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Key names an option. The table has one for each row, spelled as the user spells the option. Its
// type decides which methods of a [Set] accept it.
type Key interface {
	// String returns the option's name.
	String() string
	// Is returns NAME=value.
	Is(value any) string
	// Cleared returns the option without a value, which makes its default apply.
	Cleared() Var
	// Row returns the option's row, or nil for a variable that the table lacks.
	Row() *Option
}

// The types of keys.
type (
	TextKey     struct{ name string }
	BoolKey     struct{ TextKey }
	NumberKey   struct{ TextKey }
	DurationKey struct{ TextKey }
)

// Named returns the key of a name that the table does not declare, or that is known only at run time.
func Named(name string) TextKey { return TextKey{name} }

func (k TextKey) String() string      { return k.name }
func (k TextKey) Is(value any) string { return fmt.Sprint(k.name, "=", value) }
func (k TextKey) Row() *Option        { return Lookup(k.name) }

func (k TextKey) Cleared() Var { return Var{Name: k.name} }

// To returns the option with a value.
func (k TextKey) To(value string) Var { return Var{k.name, value} }

// To returns the option with a value.
func (k NumberKey) To(n int) Var { return Var{k.name, strconv.Itoa(n)} }

// To returns the option with a value.
func (k DurationKey) To(d time.Duration) Var { return Var{k.name, d.String()} }

// To returns the option with a value.
func (k BoolKey) To(on bool) Var {
	if on {
		return Var{k.name, "1"}
	}
	return Var{k.name, "0"}
}

// In reports whether one of the keys has that name.
func In(name string, keys ...Key) bool {
	return slices.ContainsFunc(keys, func(k Key) bool { return k.String() == name })
}

// Clear returns the options without their values.
func Clear(keys ...Key) (vars []Var) {
	for _, k := range keys {
		vars = append(vars, k.Cleared())
	}
	return vars
}

// PerRun returns the knobs that most plans set for each of their runs.
func PerRun() (keys []Key) {
	for o := range rows {
		if o.PerRun {
			keys = append(keys, Named(o.Name))
		}
	}
	return keys
}

// rows yields the whole table.
func rows(yield func(*Option) bool) {
	for _, g := range Groups() {
		for i := range g.Options {
			if !yield(&g.Options[i]) {
				return
			}
		}
	}
}

// These add a row to the group, and return its key.

func (g *Group) text(o Option) TextKey         { return g.add(o, Text) }
func (g *Group) boolean(o Option) BoolKey      { return BoolKey{g.add(o, Boolean)} }
func (g *Group) number(o Option) NumberKey     { return NumberKey{g.add(o, Number)} }
func (g *Group) duration(o Option) DurationKey { return DurationKey{g.add(o, Duration)} }

func (g *Group) add(o Option, usual Type) TextKey {
	if o.Type.Name == "" {
		o.Type = usual
	}
	g.Options = append(g.Options, o)
	return TextKey{o.Name}
}
