package tunable

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/quoted"
)

// These bound a search, whose first round has a run for every value.
const maxSettings, maxValues = 12, 12

var (
	nameRE       = lazyre.New(`^[A-Za-z_][\w.]*\+?$`)
	assignmentRE = lazyre.New(`^[A-Z][A-Z0-9_]*(\.\w+)?\+?=`)
	flagRE       = lazyre.New(`^--?[A-Za-z]`)
	thousandsRE  = lazyre.New(`^0\d\d$`)
)

// Parse reads a value of TRY. It checks the form, and the values of options.
func Parse(text string) (all Settings, err error) {
	words, err := quoted.Split(text)
	for err == nil && len(words) > 0 {
		var s Setting
		if s, words, err = next(words); err == nil {
			err = s.check(all)
		}
		all = append(all, s)
	}
	switch {
	case err != nil:
		return nil, err
	case len(all) > maxSettings:
		return nil, fmt.Errorf("%d settings are too many for one search: give at most %d", len(all), maxSettings)
	}
	return all, nil
}

// next reads one setting, which may take two words.
func next(words []quoted.Word) (s Setting, rest []quoted.Word, err error) {
	first, rest := words[0], words[1:]
	text := first.Unquoted()
	switch {
	case !flagRE.MatchString(text):
		name, _, found := strings.Cut(text, "=")
		if !found || !nameRE.MatchString(name) {
			return s, nil, fmt.Errorf("%q: expected a setting with its values, such as NAME=1,2 or --flag=1,2", first)
		}
		if s.Prefix, s.Values = first.Cut(len(name) + 1); option.IsRuntimeVariable(name) {
			s.Prefix = option.ServerEnv + s.Prefix
		}
	case strings.Contains(text, "="):
		s.Prefix, s.Values = first.Cut(strings.LastIndexByte(text, '=') + 1)
	case len(first.Items) > 1:
		return s, nil, fmt.Errorf("%q: separate settings with spaces, and put = or a space before a flag's values", first)
	case len(rest) == 0 || flagRE.MatchString(rest[0].Unquoted()) || assignmentRE.MatchString(rest[0].Unquoted()):
		s.Prefix, s.Values = first.Items[0], []string{""}
	default:
		key, values := rest[0].Cut(strings.LastIndexByte(rest[0].Unquoted(), '=') + 1)
		s.Prefix, s.Values, rest = first.Items[0]+" "+key, values, rest[1:]
	}
	return s, rest, nil
}

func (s Setting) check(earlier Settings) error {
	switch {
	case slices.ContainsFunc(earlier, func(other Setting) bool { return other.Name() == s.Name() }):
		return fmt.Errorf("%s appears twice: list its values once, with commas", s.Name())
	case len(s.Values) > maxValues:
		return fmt.Errorf("%s has %d values: give at most %d", s.Name(), len(s.Values), maxValues)
	case s.IsSwitch():
		return nil
	}
	for i, value := range s.Values {
		switch {
		case value == "":
			return fmt.Errorf("%s has an empty value: write them as in %s1,2; the starting value is always tried", s.Name(), s.Prefix)
		case slices.Index(s.Values, value) < i:
			return fmt.Errorf("%s has a value twice: remove one", s.Name())
		case i > 0 && thousandsRE.MatchString(value):
			return fmt.Errorf("%s: commas separate the values: write thousands as 10000", s.Name())
		case i > 0 && (assignmentRE.MatchString(value) || s.IsFlag() && flagRE.MatchString(value) && !flagRE.MatchString(s.Values[0])):
			return fmt.Errorf("%s: another setting is among its values: separate settings with spaces", s.Name())
		}
	}
	return s.checkOption()
}

// checkOption refuses an option that is no setting of the servers, and its invalid values.
func (s Setting) checkOption() error {
	o := option.Lookup(s.Name())
	switch {
	case o == nil || s.IsFlag():
		return nil
	case o.Group == option.Build:
		return fmt.Errorf("%s selects a build: compare builds with ab", s.Name())
	case !s.IsLoad() && !o.IsSetting():
		return fmt.Errorf("%s is part of the question, not a setting: run tune once for each value", s.Name())
	}
	for _, value := range s.Values {
		if _, err := o.Parse(value); err != nil {
			return err
		}
	}
	return nil
}
