package option

import (
	"os"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/secret"
)

// Shareable reports whether a file that is meant for others may have the value. raftrig cannot know
// what the user's own variables, a server's environment or a command mean, so their values must be
// evidently harmless, or name a file.
func (v Var) Shareable() bool {
	if secret.Possible(v.String()) {
		return false
	}
	if In(v.Name, A, B, TRY) && slices.ContainsFunc(nested(v.Value), Var.isOpaque) {
		return false
	}
	if o := Lookup(v.Name); o != nil && !o.Group.Hidden && !strings.HasPrefix(v.Name, ServerEnv) || secret.Plain(v.Value) {
		return true
	}
	_, err := os.Stat(v.Value)
	return err == nil
}

// Shown returns the value for such a file. Unless it is Shareable, only the words remain that are
// plain or among those compared, which label a result.
func (v Var) Shown(compared string) string {
	value := secret.Setting(v.Name, v.Value)
	if v.Shareable() {
		return value
	}
	return secret.HideValues(value, compared)
}

// nestedRE matches the start of an option or a flag within a side of ab, or within TRY.
var nestedRE = lazyre.New(`(?:^|\s)['"]?(?:([A-Z][A-Z0-9_]*(?:\.\w+)?)\+?=|--?[A-Za-z])`)

// nested returns the options in a side or in TRY, and each flag as SERVER_FLAGS.
func nested(text string) (vars []Var) {
	starts := append(nestedRE.FindAllStringSubmatchIndex(text, -1), []int{len(text)})
	for i, at := range starts[:len(starts)-1] {
		name, from := SERVER_FLAGS.String(), at[0]
		if at[2] >= 0 {
			name, from = text[at[2]:at[3]], at[1]
		}
		vars = append(vars, Var{name, strings.Trim(text[from:starts[i+1][0]], ` '"`)})
	}
	return vars
}

// isOpaque is for a nested option. Its server has not been described yet, so nothing is known of its flags.
func (v Var) isOpaque() bool {
	if In(v.Name, SERVER_FLAGS) {
		return !secret.Plain(v.Value)
	}
	return !v.Shareable()
}

// Label returns the value as a result shows it beside the settings that a product's servers report.
func (v Var) Label(product string) string {
	name, ofEnvironment := strings.CutPrefix(v.Name, ServerEnv)
	switch {
	case In(v.Name, SERVER_FLAGS):
		flags := strings.Join(secret.Args(strings.Fields(v.Value)), " ")
		if catalog.Find(product).Name != "" { // its servers report their flags
			return flags
		}
		return secret.HideValues(flags, "")
	case ofEnvironment:
		return secret.Opaque(name, v.Value)
	}
	return v.Shown("")
}

// SideLabel returns a side of ab with the Label of each value that it gives to the servers.
func SideLabel(product, side string) string {
	flags, settings, _ := ParseSide(side) // the option's type has checked it
	if flags != "" {
		settings = []Var{{SERVER_FLAGS.String(), flags}}
	}
	if !slices.ContainsFunc(settings, func(v Var) bool { return v.Label(product) != v.Value }) {
		return secret.Hide(side) // as the user wrote it
	}
	if flags != "" {
		return settings[0].Label(product)
	}
	return listing.JoinFunc(settings, " ", func(v Var) string { return v.Name + "=" + v.Label(product) })
}

var hostOptionRE = lazyre.New(`^((NODE|CLIENT)\d*(_PRIVATE)?|ENDPOINTS)$`)

// Hosts returns the addresses that some options name.
func Hosts(vars []Var) (all []string) {
	for _, v := range vars {
		if hostOptionRE.MatchString(v.Name) {
			all = append(all, strings.FieldsFunc(v.Value, func(r rune) bool { return r == ',' || r == ' ' || r == '\'' })...)
		}
	}
	return all
}
