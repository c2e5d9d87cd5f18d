package secret

import (
	"regexp"
	"strings"
)

var makeReferenceRE = regexp.MustCompile(`\$[({]([\w.-]+)[)}:]`)

// IsHeaderVariable reports whether a Makefile's variable is a header whose value is secret.
func IsHeaderVariable(name string) bool {
	header, ok := strings.CutPrefix(name, "HTTP_HEADER.")
	return ok && !IsPublicHeader(header)
}

// HeaderVariables returns the variables that a Makefile's secret headers are made of, at any depth.
// A function of make may have changed their values beyond recognition.
func HeaderVariables(assigned map[string]string) map[string]bool {
	found := map[string]bool{}
	var follow func(name string)
	follow = func(name string) {
		for _, m := range makeReferenceRE.FindAllStringSubmatch(assigned[name], -1) {
			if !found[m[1]] {
				found[m[1]] = true
				follow(m[1])
			}
		}
	}
	for name := range assigned {
		if IsHeaderVariable(name) {
			follow(name)
		}
	}
	return found
}
