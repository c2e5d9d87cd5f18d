package fault

import (
	"fmt"
	"os"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"raftrig/internal/system/osfile"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/textfile"
	"raftrig/internal/text/typed"
)

// maxScriptBytes bounds a script file.
const maxScriptBytes = 1 << 20

// Read parses text as a script or, if it is @FILE, the contents of that file.
// A script that changes the members may name nodes beyond the cluster's, which Check decides.
func Read(text string, nodes int) (Script, error) {
	name, isFile := strings.CutPrefix(strings.TrimSpace(text), "@")
	if !isFile {
		s, err := parseGrowing(text, nodes)
		if err != nil && osfile.IsRegular(text) {
			err = fmt.Errorf("%q is a file: write @%s to read the script from it", text, text)
		}
		return s, err
	}
	name = osfile.ExpandHome(name)
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var s Script
	data, err := textfile.ReadFrom(f, maxScriptBytes)
	if err == nil {
		s, err = parseGrowing(string(data), nodes)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return s, nil
}

func parseGrowing(text string, nodes int) (Script, error) {
	if s, err := Parse(text, AnyNode); err == nil && s.ChangesMembers() {
		return s, nil
	}
	return Parse(text, nodes)
}

// respellings turn the usual variants of a step into its grammar.
var respellings = []struct {
	*lazyre.Regexp
	by string
}{
	{lazyre.New(` ?(±|\+/-|\+-) ?`), "+-"},
	{lazyre.New(`^\+ `), "+"},
	{lazyre.New(` ,`), ","},
	{lazyre.New(`( |, ?)zones `), "${1}zone "},
	{lazyre.New(`(\d) %`), "$1%"},
	{lazyre.New(`\bnodes? ?(\d)`), "$1"},
	{lazyre.New(`(\d) ?(ms|msec)\b`), "${1}ms"},
	{lazyre.New(`(\d) ?(us|usec)\b`), "${1}us"},
	{lazyre.New(`(\d) ([µμ]s)\b`), "$1$2"},
	{lazyre.New(`(\d) ?(s|secs?|seconds?)\b`), "${1}s"},
	{lazyre.New(`(\d) ?(m|mins?|minutes?)\b`), "${1}m"},
	{lazyre.New(`(\d) ?(h|hours?)\b`), "${1}h"},
	{lazyre.New(`\b(slow|stall|fill)[ _]disk\b`), "$1-disk"},
	{lazyre.New(`\bpower[ _]?off\b`), "power-off"},
	{lazyre.New(`\bdefrag\b`), "defragment"},
}

// canonical returns a step in lower case, with single spaces and without invisible
// characters. Runs are grouped by this text, so variants of a step must share it.
func canonical(step string) string {
	step = strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.Is(unicode.Pd, r):
			return '-'
		case r == 'µ': // as it was typed; normalization would make it a Greek letter
			return r
		}
		if folded := []rune(norm.NFKC.String(string(r))); len(folded) == 1 {
			r = folded[0]
		}
		return unicode.ToLower(r)
	}, step)
	step = strings.Join(strings.Fields(step), " ")
	for _, r := range respellings {
		step = r.ReplaceAllString(step, r.by)
	}
	return step
}

// suggestion is the end of an error about a misspelt word.
func suggestion(word string, among ...string) string {
	if near := typed.Nearest(word, among); near != "" {
		return "; did you mean " + near + "?"
	}
	return ""
}
