package engine

import (
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
)

// A profile is an option of the Makefile, which derives more from it than the server's flag.
func TestVariantOfAProfile(t *testing.T) {
	const variant = "variant:\n\t@echo SERVER_BIN=$(OF)\n"
	e := makefile(t, "FLAG = $(PROFILE)\n"+variant)
	for side, want := range map[string]string{"stock": "PROFILE=stock", "tuned": "PROFILE=tuned", "v1.2.3": "SERVER_BIN=v1.2.3"} {
		if got, err := e.Variant(t.Context(), side, "A"); err != nil || !slices.Equal(option.Strings(got), []string{want}) {
			t.Errorf("%s: %q, %v; want %s", side, got, err, want)
		}
	}
	if _, err := makefile(t, variant).Variant(t.Context(), "stock", "A"); err == nil || !strings.Contains(err.Error(), "has no profiles") {
		t.Errorf("without profiles: %v", err)
	}
}
