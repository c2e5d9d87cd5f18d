package option

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ServerFlags is the option that adds flags to a server's command.
const ServerFlags = "SERVER_FLAGS"

// flagsOfRE matches PRODUCT@ with the dash of its first flag.
var flagsOfRE = regexp.MustCompile(`(?:^\s*|,\s*|\s+)([a-z0-9][a-z0-9_-]*)@\s*(-)`)

// flagsByProduct splits a value such as "etcd@--log-level info nats@-D". A value that does not
// begin with a product is for all, and gives nil.
func flagsByProduct(value string) (parts []Var) {
	marks := flagsOfRE.FindAllStringSubmatchIndex(value, -1)
	if marks == nil || marks[0][0] > 0 {
		return nil
	}
	for i, m := range marks {
		end := len(value)
		if i+1 < len(marks) {
			end = marks[i+1][0]
		}
		parts = append(parts, Var{value[m[2]:m[3]], value[m[4]:end]})
	}
	return parts
}

// FlagsOf returns a product's part of a value of SERVER_FLAGS.
func FlagsOf(product, value string) string {
	parts := flagsByProduct(value)
	if parts == nil {
		return value
	}
	var flags []string
	for _, part := range parts {
		if part.Name == product {
			flags = append(flags, part.Value)
		}
	}
	return strings.Join(flags, " ")
}

// strayFlags lists the products in a SERVER_FLAGS that are not selected.
func (s Selection) strayFlags(v Var) (problems []Problem) {
	if v.Name != ServerFlags || s.Products == nil {
		return nil
	}
	for _, part := range flagsByProduct(v.Value) {
		if !slices.ContainsFunc(s.Products, func(p Product) bool { return p.Name == part.Name }) {
			problems = append(problems, Problem{Var: v, Foreign: true, Text: fmt.Sprintf("%s has flags for %s, which is not selected: correct the name, or remove that part", v.Name, part.Name)})
		}
	}
	return problems
}
