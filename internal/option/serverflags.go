package option

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"raftrig/internal/text/lazyre"
)

// flagsOfRE matches PRODUCT@ with the dash of its first flag.
var flagsOfRE = lazyre.New(`(?:^\s*|,\s*|\s+)([a-z0-9][a-z0-9_-]*)@\s*(-)`)

// byProduct splits a value such as "etcd@--log-level info nats@-D". A value that does not
// begin with a product is for all, and gives nil.
func (v Var) byProduct() (parts []Var) {
	value, mark := v.Value, map[string]*lazyre.Regexp{SERVER_FLAGS.name: flagsOfRE, SERVER_CONFIG.name: configOfRE}[v.Name]
	if mark == nil {
		return nil
	}
	marks := mark.FindAllStringSubmatchIndex(value, -1)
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
	parts := Var{SERVER_FLAGS.name, value}.byProduct()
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

// strayFlags lists the products in SERVER_FLAGS or SERVER_CONFIG that are not selected.
func (s Selection) strayFlags(v Var) (problems []Problem) {
	if s.Products == nil {
		return nil
	}
	what := map[string]string{SERVER_FLAGS.name: "flags", SERVER_CONFIG.name: "a file"}[v.Name]
	for _, part := range v.byProduct() {
		if !slices.ContainsFunc(s.Products, func(p Product) bool { return p.Name == part.Name }) {
			problems = append(problems, Problem{Var: v, Text: fmt.Sprintf("%s has %s for %s, which is not selected: correct the name, or remove that part", v.Name, what, part.Name)})
		}
	}
	return problems
}

// configOfRE matches PRODUCT@ with the first character of its file.
var configOfRE = lazyre.New(`(?:^\s*|,\s*|\s+)([a-z0-9][a-z0-9_-]*)@\s*(\S)`)

// For returns a product's part of an option that may have one per product. If SERVER_CONFIG has
// none, it reports false, and the product keeps the file that its Makefile names.
func (v Var) For(product string) (Var, bool) {
	if v.Name == SERVER_FLAGS.name {
		return Var{v.Name, FlagsOf(product, v.Value)}, true
	}
	parts := v.byProduct()
	for _, part := range slices.Backward(parts) {
		if part.Name == product {
			return Var{v.Name, expandHome(strings.TrimSpace(part.Value), os.Getenv("HOME"))}, true
		}
	}
	return v, parts == nil
}
