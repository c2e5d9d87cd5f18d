package rig

import (
	"os"
	"path/filepath"
	"testing"

	"raftrig/internal/testkit/short"
)

// A description may depend on what is built, and a plan must not run make again for each of its runs.
func TestBuildRunsOnceAndRenewsTheDescription(t *testing.T) {
	short.Skip(t, "runs make")
	const makefile = "rig-describe:\n\t@printf '\\0product\\0mine\\0missing\\0%s\\0' '$(if $(wildcard log),,a compiler)'\n" +
		"build programs:\n\t@echo $@ >>log\n"
	p, err := Workspace{Root: folderWith(t, map[string]string{"mine/Makefile": makefile})}.Product("./mine")
	if err != nil {
		t.Fatal(err)
	}
	derived, err := p.With("RATE=5")
	if err != nil {
		t.Fatal(err)
	}
	if missing, err := p.Missing(t.Context()); missing == "" {
		t.Fatalf("before the build: got nothing missing (%v), want a compiler", err)
	}
	for _, target := range []string{"build", "programs", "build"} {
		if err := derived.Do(t.Context(), Streams{}, target); err != nil {
			t.Fatal(err)
		}
	}
	if got, _ := os.ReadFile(filepath.Join(p.Folder, "log")); string(got) != "build\n" {
		t.Errorf("make has built %q, want only build", got)
	}
	if missing, err := p.Missing(t.Context()); missing != "" || err != nil {
		t.Errorf("after the build: got %q (%v) missing, want nothing", missing, err)
	}
}
