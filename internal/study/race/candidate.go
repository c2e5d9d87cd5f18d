package race

import (
	"cmp"
	"strings"
)

// digits bound the number of a setting's values.
const digits = "0123456789abcdefg"

// Candidate has one digit per setting: 0 for its starting value, or the number of another value.
type Candidate string

// Start returns the candidate that changes none of n settings.
func Start(n int) Candidate { return Candidate(strings.Repeat("0", n)) }

// Value returns the number of a setting's value, from 1, or 0 for its starting value.
func (c Candidate) Value(setting int) int { return strings.IndexByte(digits, c[setting]) }

// With returns the candidate with another value of one setting.
func (c Candidate) With(setting, value int) Candidate {
	return c[:setting] + Candidate(digits[value]) + c[setting+1:]
}

// Changes counts the settings that differ from the starting point.
func (c Candidate) Changes() int { return len(c) - strings.Count(string(c), "0") }

// Compare orders candidates by their number of changes, and then by their settings and values.
func Compare(a, b Candidate) int {
	unchangedLast := func(c Candidate) string { return strings.ReplaceAll(string(c), "0", "z") }
	return cmp.Or(cmp.Compare(a.Changes(), b.Changes()), cmp.Compare(unchangedLast(a), unchangedLast(b)))
}

// includes reports whether c has all changes of part.
func (c Candidate) includes(part Candidate) bool {
	for i := range len(c) {
		if part[i] != '0' && part[i] != c[i] {
			return false
		}
	}
	return true
}
