package option

import (
	"os"
	"regexp"
	"strings"

	"raftrig/internal/text/secret"
)

// Shareable reports whether a file that is meant for others may have the value. raftrig cannot know
// what the user's own variables, a server's environment or a command mean, so their values must be
// evidently harmless, or name a file.
func (v Var) Shareable() bool {
	if secret.Possible(v.String()) {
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

var hostOptionRE = regexp.MustCompile(`^((NODE|CLIENT)\d*(_PRIVATE)?|ENDPOINTS)$`)

// Hosts returns the addresses that some options name.
func Hosts(vars []Var) (all []string) {
	for _, v := range vars {
		if hostOptionRE.MatchString(v.Name) {
			all = append(all, strings.FieldsFunc(v.Value, func(r rune) bool { return r == ',' || r == ' ' || r == '\'' })...)
		}
	}
	return all
}
