package envfile

import (
	"fmt"
	"strings"
)

// Set returns text, as UTF-8, with key assigned value: in place of the key's
// current assignment, or at the end. All other lines are kept.
func Set(text, key, value string) (string, error) {
	assignment := key + "=" + value + "\n"
	if k, _, v, err := parseLine(assignment); err != nil || k != key || v != value {
		return "", fmt.Errorf("%q cannot be written to the file", shorten(value))
	}
	text = rewrite(text, func(k, line string) string {
		if k == key {
			line, assignment = assignment, ""
		}
		return line
	})
	return text + assignment, nil
}

// Without returns text, as UTF-8, without the assignments to keys for which
// drop is true. All other lines are kept.
func Without(text string, drop func(key string) bool) string {
	return rewrite(text, func(key, line string) string {
		if drop(key) {
			return ""
		}
		return line
	})
}

// rewrite replaces each assignment line by what edit returns for it.
func rewrite(text string, edit func(key, line string) string) string {
	var b strings.Builder
	for line := range strings.Lines(decode(text)) {
		line = strings.TrimSuffix(line, "\n") + "\n"
		if m := assignmentRE.FindStringSubmatch(trim(line)); m != nil {
			line = edit(m[1], line)
		}
		b.WriteString(line)
	}
	return b.String()
}
