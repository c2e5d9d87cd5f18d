package rank

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/record"
)

// The package does not import the options, because ranking records must not depend on the client.
func TestDefaultsAreThoseOfTheOptions(t *testing.T) {
	want := map[string]string{}
	for _, g := range option.Groups() {
		for _, o := range g.Options {
			name := strings.ToLower(o.Name)
			if record.ScopeOf(name)&record.SplitsRanks != 0 && !slices.Contains(Named, name) && o.Default != "" {
				want[name] = o.Default
			}
		}
	}
	if !maps.Equal(defaults, want) {
		t.Errorf("the defaults are %v, and the options have %v", defaults, want)
	}
}
