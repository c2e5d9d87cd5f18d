package terminal

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"raftrig/internal/text/about"
)

func TestErrorSaysWhereAnOptionIsSet(t *testing.T) {
	name, value, _ := strings.Cut(Origins{"RATE": ".env:3", "SIZE": "the environment"}.Env(), "=")
	t.Setenv(name, value)
	origins := InheritedOrigins()
	rate := about.Option("RATE", errors.New("too slow"))
	for want, err := range map[string]error{
		"too slow (RATE is set in .env:3)":                                 rate,
		"node 1: too slow (RATE is set in .env:3)":                         fmt.Errorf("node 1: %w", origins.Locate(rate)),
		"too slow (SIZE is set in the environment; RATE is set in .env:3)": about.Option("SIZE", rate),
		"BURST=9: use RATE=5":                                              about.Option("BURST", errors.New("BURST=9: use RATE=5")),
		"RATE: a server's words":                                           errors.New("RATE: a server's words"),
	} {
		if got := origins.Locate(err); got.Error() != want || !errors.Is(got, err) {
			t.Errorf("got %q, want %q and the same error", got, want)
		}
	}
}
