package tunable

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"raftrig/internal/option"
)

// These bound a search, whose first round has a run for every value.
const maxSettings, maxValues = 12, 12

var (
	nameRE       = regexp.MustCompile(`^[A-Za-z_][\w.]*\+?$`)
	assignmentRE = regexp.MustCompile(`^[A-Z][A-Z0-9_]*(\.\w+)?\+?=`)
	flagRE       = regexp.MustCompile(`^--?[A-Za-z]`)
	thousandsRE  = regexp.MustCompile(`^0\d\d$`)
)

// runtimeVariables may be written without SERVER_ENV, because no option has such a name.
var runtimeVariables = []string{"GOGC", "GOMAXPROCS", "GOMEMLIMIT", "GODEBUG", "MALLOC_ARENA_MAX", "LD_PRELOAD"}

// Parse reads a value of TRY. It checks the form, and the values of options.
func Parse(text string) (all Settings, err error) {
	words, err := split(text)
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

// word is a list with commas, without its quotes. head is the length of its first item before any quote.
type word struct {
	items []string
	head  int
}

// split separates words at spaces and their items at commas, except within quotes.
func split(text string) (words []word, err error) {
	var quote rune
	ended := true
	for _, r := range strings.TrimSpace(text) {
		if unicode.IsControl(r) && (quote != 0 || !unicode.IsSpace(r)) {
			return nil, errors.New("it contains a control character: remove it")
		}
		if quote == 0 && unicode.IsSpace(r) {
			items := words[len(words)-1].items
			ended = len(items) == 1 || items[len(items)-1] != "" // a list goes on after "1, "
			continue
		}
		if ended && (r != ',' || words == nil) {
			words = append(words, word{[]string{""}, -1})
		}
		w := &words[len(words)-1]
		switch ended = false; {
		case r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			if quote = r; w.head < 0 {
				w.head = len(w.items[0])
			}
		case quote == 0 && r == ',':
			w.items = append(w.items, "")
		default:
			w.items[len(w.items)-1] += string(r)
		}
	}
	if quote != 0 {
		return nil, fmt.Errorf("a %c is not closed: add one after the value", quote)
	}
	return words, nil
}

// unquoted returns the part of the first item in which an equals sign separates.
func (w word) unquoted() string {
	if w.head < 0 {
		return w.items[0]
	}
	return w.items[0][:w.head]
}

// cut returns the first n bytes of a word, and the values after them.
func (w word) cut(n int) (string, []string) {
	return w.items[0][:n], append([]string{w.items[0][n:]}, w.items[1:]...)
}

// next reads one setting, which may take two words.
func next(words []word) (s Setting, rest []word, err error) {
	first, rest := words[0], words[1:]
	text := first.unquoted()
	switch {
	case !flagRE.MatchString(text):
		name, _, found := strings.Cut(text, "=")
		if !found || !nameRE.MatchString(name) {
			return s, nil, fmt.Errorf("%q: expected a setting with its values, such as NAME=1,2 or --flag=1,2", strings.Join(first.items, ","))
		}
		if s.Prefix, s.Values = first.cut(len(name) + 1); slices.Contains(runtimeVariables, name) {
			s.Prefix = option.ServerEnv + s.Prefix
		}
	case strings.Contains(text, "="):
		s.Prefix, s.Values = first.cut(strings.LastIndexByte(text, '=') + 1)
	case len(first.items) > 1:
		return s, nil, fmt.Errorf("%q: separate settings with spaces, and put = or a space before a flag's values", strings.Join(first.items, ","))
	case len(rest) == 0 || flagRE.MatchString(rest[0].unquoted()) || assignmentRE.MatchString(rest[0].unquoted()):
		s.Prefix, s.Values = first.items[0], []string{""}
	default:
		key, values := rest[0].cut(strings.LastIndexByte(rest[0].unquoted(), '=') + 1)
		s.Prefix, s.Values, rest = first.items[0]+" "+key, values, rest[1:]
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
	o := option.Reserved(s.Name())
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
