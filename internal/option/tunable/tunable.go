// Package tunable has the settings that tune tries, from TRY or from a product's declaration, and turns
// their values into options.
package tunable

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/text/secret"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

// Setting is an option, a variable or a flag of the servers, with the values to try.
type Setting struct {
	// Prefix precedes a value, as in "PIPELINE=", "--max-payload " or "--set key=". A flag
	// without values is all prefix, and has one empty value. "JAVA_OPTS+=" adds to the starting value.
	Prefix string
	Values []string

	// Library is the library's own name for it, if the product declares it.
	Library string
	// declared has the library's value for each that the product declares.
	declared map[string]string
	// Unless is a setting that the servers may report, as name=value, with which this one has no effect.
	Unless string
	// product is the one whose servers get it.
	product string
}

// Settings are those of one search.
type Settings []Setting

// Name is the prefix without its separator.
func (s Setting) Name() string { return strings.TrimRight(s.Prefix, "+= ") }

// IsFlag reports whether it goes into SERVER_FLAGS.
func (s Setting) IsFlag() bool { return strings.HasPrefix(s.Prefix, "-") }

// IsLoad reports whether it is one of the client's knobs that may be tried.
func (s Setting) IsLoad() bool {
	return option.In(s.Name(), option.BURST, option.MAX_INFLIGHT, option.CONNS)
}

// IsSwitch reports whether it is a flag without values.
func (s Setting) IsSwitch() bool { return s.Name() == s.Prefix }

// Appends reports whether its values are added to the starting one.
func (s Setting) Appends() bool { return !s.IsFlag() && strings.HasSuffix(s.Prefix, "+=") }

// Text returns the setting with a value, as a result shows it. A masked value is known by its place in TRY.
func (s Setting) Text(value string) string {
	text := s.label(value)
	if place := slices.Index(s.Values, value); text != s.Prefix+value && len(s.Values) > 1 && place >= 0 {
		return fmt.Sprintf("%s (value %d)", text, place+1)
	}
	return text
}

func (s Setting) label(value string) string {
	switch {
	case s.Declares(value):
		return s.Prefix + value
	case s.IsFlag():
		return option.Var{Name: option.SERVER_FLAGS.String(), Value: s.Prefix + value}.Label(s.product)
	}
	return s.Prefix + option.Var{Name: s.Name(), Value: value}.Label(s.product)
}

// Shown returns a value without the prefix, or secret.Mask unless a result may show all of it.
func (s Setting) Shown(value string) string {
	if value != "" && s.label(value) != s.Prefix+value {
		return secret.Mask
	}
	return value
}

// Declares reports whether the product declares the value, and so vouches for it.
func (s Setting) Declares(value string) bool { return s.declared[value] != "" }

// InLibrary returns a value in the library's own terms, or "" if they are unknown.
func (s Setting) InLibrary(value string) string {
	if s.Declares(value) {
		return s.Library + "=" + s.declared[value]
	}
	for ours, theirs := range s.declared {
		if ours != theirs {
			return ""
		}
	}
	if s.Library == "" {
		return ""
	}
	return s.Library + "=" + value
}

// Starting returns its value at the starting point, as the servers report it or else as the options
// give it. It is "" if neither does.
func (s Setting) Starting(run record.Identity, options option.Set) string {
	if !s.IsFlag() && options.Has(option.Named(s.Name())) {
		return options.Text(option.Named(s.Name()))
	}
	words := strings.Fields(strings.ReplaceAll(s.Name(), "=", " "))
	name := strings.TrimPrefix(strings.TrimLeft(words[len(words)-1], "-"), option.ServerEnv)
	lower := strings.ToLower(name)
	names := []string{name, lower, strings.ReplaceAll(lower, "_", "-")}
	for rest := s.Library; strings.ContainsAny(rest, "_."); rest = rest[strings.IndexAny(rest, "_.")+1:] { // a server may omit a prefix
		names = append(names, rest)
	}
	for _, reported := range names {
		if value := run["server."+reported]; value != "" {
			return value
		}
	}
	return ""
}

// Ineffective reports whether the servers of a run ignore the setting, by the product's declaration.
func (s Setting) Ineffective(run record.Identity) bool {
	name, value, declared := strings.Cut(s.Unless, "=")
	return declared && Same(value, run["server."+name])
}

// Same reports whether two values are equal as texts or as booleans.
func Same(a, b string) bool {
	x, errA := typed.Bool(a)
	y, errB := typed.Bool(b)
	return a != "" && b != "" && (a == b || errA == nil && errB == nil && x == y)
}

// Of returns the settings of TRY or, if that is empty, those that a product declares.
func Of(product, try string) (Settings, error) {
	declared, err := Declared(catalog.Find(product))
	if err != nil || strings.TrimSpace(try) == "" {
		if err == nil && declared == nil {
			err = fmt.Errorf("%s declares no settings: name yours, as in TRY='--flag=1,2 VARIABLE=a,b'", product)
		}
		return declared, err
	}
	all, err := Parse(try)
	if err != nil {
		return nil, fmt.Errorf("TRY: %s", secret.Hide(err.Error()))
	}
	for i, s := range all {
		all[i].product = product
		if j := slices.IndexFunc(declared, func(d Setting) bool { return strings.TrimLeft(d.Name(), "-") == strings.TrimLeft(s.Name(), "-") }); j >= 0 {
			all[i].Library, all[i].declared = declared[j].Library, declared[j].declared
		}
	}
	return all, nil
}

// Declared returns the settings of a product's builtin.mk.
func Declared(p catalog.Product) (all Settings, err error) {
	for _, d := range p.Tunables {
		one, err := Parse(d.Try)
		if err == nil && (len(one) != 1 || d.Values != "" && strings.Count(d.Values, ",")+1 != len(one[0].Values)) {
			err = errors.New("expected one setting, and as many of the library's values as it has")
		}
		if err != nil {
			return nil, fmt.Errorf("%s/builtin.mk: tune.%s: %w", p.Name, d.Library, err)
		}
		s := one[0]
		s.product = p.Name
		s.Library, s.declared, s.Unless = d.Library, map[string]string{}, d.Unless
		for i, value := range s.Values {
			if s.declared[value] = value; d.Values != "" {
				s.declared[value] = strings.Split(d.Values, ",")[i]
			}
		}
		all = append(all, s)
	}
	return all, nil
}

// Change is one value of a setting.
type Change struct {
	Setting
	Value string
}

func (c Change) String() string { return c.Text(c.Value) }

// Options returns the options of the servers and of the client that make the changes to a starting point.
func Options(start option.Set, changes ...Change) (servers, load []string) {
	flags, replaced := start.Text(option.SERVER_FLAGS), false
	var added []Change
	for _, c := range changes {
		if c.Appends() {
			c.Prefix, c.Value = c.Name()+"=", strings.TrimSpace(start.Text(option.Named(c.Name()))+" "+c.Value)
		}
		switch {
		case c.IsFlag():
			added = append(added, c)
		case c.IsLoad():
			load = append(load, c.Prefix+c.Value)
		case option.In(c.Name(), option.SERVER_FLAGS):
			flags, replaced = c.Value, true
		default:
			servers = append(servers, c.Prefix+c.Value)
		}
	}
	for _, c := range added {
		flags = strings.TrimSpace(c.removeFrom(flags) + " " + c.Prefix + c.Value)
	}
	if replaced || added != nil {
		servers = append(servers, option.SERVER_FLAGS.Is(flags))
	}
	return servers, load
}

// removeFrom returns flags without this one, because a server may refuse to get a flag twice.
func (s Setting) removeFrom(flags string) string {
	name := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimLeft(s.Name(), "-")), " ", `[= ]+`)
	value := `(=\S*| +([^-\s]|-\d)\S*)?`
	if s.IsSwitch() {
		value = `(=\S*)?`
	}
	return strings.TrimSpace(regexp.MustCompile(`(^| )--?`+name+value+`( |$)`).ReplaceAllString(flags, " "))
}
