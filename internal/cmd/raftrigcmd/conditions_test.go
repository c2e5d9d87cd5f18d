package raftrigcmd

import (
	"strings"
	"testing"

	"raftrig/internal/option"
)

func TestStoredDurabilityOverridesOnlyTheDefaultPreset(t *testing.T) {
	for _, c := range []struct {
		line, stored string
		want         bool
	}{{"", "written", true}, {"", "", false}, {"", "true", false}, {"CONDITIONS=cross-zone", "written", false}, {"DISK=gp3 DURABLE=memory", "", true}} {
		options := option.Set{}.Add(option.Environment, option.Var{Name: "DURABLE", Value: c.stored}).With(strings.Fields(c.line)...)
		if got := choosesDurability(options); got != c.want {
			t.Errorf("%q with a stored DURABLE=%s: got %t, want %t", c.line, c.stored, got, c.want)
		}
	}
}
