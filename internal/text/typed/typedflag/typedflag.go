// Package typedflag makes the standard flags of a flag.FlagSet accept the values of
// package typed: 10k for an integer, yes for a boolean, 15% for a float, and seconds
// without a unit for a duration.
package typedflag

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	"raftrig/internal/text/typed"
)

// Parse is f.Parse with typed values. It writes a warning to f.Output for each
// ambiguous value, and nothing else: errors and help are the caller's to print. The
// error for an unknown flag suggests the nearest one.
func Parse(f *flag.FlagSet, args []string) error {
	out := f.Output()
	f.SetOutput(io.Discard)
	defer f.SetOutput(out)
	// Help names a flag's type by its original value, so the wrappers do not stay.
	var names []string
	f.VisitAll(func(x *flag.Flag) {
		names = append(names, x.Name)
		x.Value = value{x.Value, "-" + x.Name, out}
	})
	defer f.VisitAll(func(x *flag.Flag) { x.Value = x.Value.(value).Value })

	err := f.Parse(args)
	if err != nil {
		if name, ok := strings.CutPrefix(err.Error(), "flag provided but not defined: -"); ok {
			if near := typed.Nearest(name, names); near != "" {
				return fmt.Errorf("%w; did you mean -%s?", err, near)
			}
		}
	}
	return err
}

// Set is f.Set with a typed value. A warning calls the flag by label.
func Set(f *flag.FlagSet, name, label, text string) error {
	if x := f.Lookup(name); x != nil {
		original := x.Value
		x.Value = value{original, label, f.Output()}
		defer func() { x.Value = original }()
	}
	return f.Set(name, text)
}

type value struct {
	flag.Value
	label    string
	warnings io.Writer
}

// String tolerates the zero value, on which package flag calls it.
func (v value) String() string {
	if v.Value == nil {
		return ""
	}
	return v.Value.String()
}

func (v value) IsBoolFlag() bool {
	b, ok := v.Value.(interface{ IsBoolFlag() bool })
	return ok && b.IsBoolFlag()
}

func (v value) Set(text string) error {
	var current any
	if g, ok := v.Value.(flag.Getter); ok {
		current = g.Get()
	}
	var (
		parsed any = text
		err    error
	)
	switch current.(type) {
	case string:
		return v.Value.Set(text)
	case bool:
		parsed, err = typed.Bool(text)
	case int, int64, uint, uint64:
		parsed, err = typed.Count(text)
	case time.Duration:
		parsed, err = typed.Duration(text)
	case float64:
		if parsed, err = typed.Share(text); err != nil && v.Value.Set(text) != nil {
			return errors.New("expected a number, such as 2.5, or a percentage, such as 15%")
		} else if err != nil {
			return nil
		}
	}
	if err != nil {
		if v.Value.Set(text) == nil { // such as a uint64 above the largest int64
			return nil
		}
		return err
	}
	if err := v.Value.Set(fmt.Sprint(parsed)); err != nil {
		return err
	}
	if warning := typed.Ambiguous(text); warning != "" {
		fmt.Fprintf(v.warnings, "warning: %s: %s\n", v.label, warning)
	}
	return nil
}
