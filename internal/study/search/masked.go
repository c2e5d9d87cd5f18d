package search

import (
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/text/secret"
)

var (
	// referenceRE matches a placeholder, or a variable of make or the shell. Neither is a secret itself.
	referenceRE  = regexp.MustCompile(`\$[({][\w.-]+[)}]|\{[A-Za-z][\w:]*\}`)
	assignmentRE = regexp.MustCompile(`(?m)^([ \t]*(?:export +|override +)*([\w.-]+)[ \t]*[:?+!]*=[ \t]*)((?:.*\\\n)*.*)$`)
	// schemeRE matches what remains of a header that has its secret in a variable.
	schemeRE = regexp.MustCompile(`^(Basic|Bearer|Token)?\s*$`)
)

// masked returns a file's text without its secrets, but with its references.
func masked(text string) string {
	literal := slices.DeleteFunc(secret.OfConfig(text), referenceRE.MatchString)
	filter, from := secret.Known().With(literal...), 0
	var b strings.Builder
	for _, at := range referenceRE.FindAllStringIndex(text, -1) {
		b.WriteString(filter.Hide(text[from:at[0]]) + text[at[0]:at[1]])
		from = at[1]
	}
	return b.String() + filter.Hide(text[from:])
}

// maskedMakefile masks only the values of assignments, so that make can still read it. A header, and
// each variable in one, is secret unless its name is known to be public.
func maskedMakefile(text string) string {
	assigned := map[string]string{}
	for _, m := range assignmentRE.FindAllStringSubmatch(text, -1) {
		assigned[m[2]] += " " + m[3]
	}
	inHeaders := secret.HeaderVariables(assigned)
	var b strings.Builder
	from := 0
	for _, at := range assignmentRE.FindAllStringSubmatchIndex(text, -1) {
		name, value := text[at[4]:at[5]], text[at[6]:at[7]]
		switch {
		case schemeRE.MatchString(referenceRE.ReplaceAllString(value, "")):
		case secret.IsHeaderVariable(name) || inHeaders[name]:
			value = secret.Mask
		case referenceRE.MatchString(value):
			value = masked(value)
		default:
			value = secret.Setting(name, masked(value))
		}
		b.WriteString(masked(text[from:at[0]]) + text[at[2]:at[3]] + value)
		from = at[1]
	}
	return b.String() + masked(text[from:])
}
