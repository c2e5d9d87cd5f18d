package report

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestChosenDistribution(t *testing.T) {
	const chosen = "../../figures/etcd/memory-2.json.gz"
	r, err := Open(t.Context(), []string{"../../figures/etcd/memory-1.json.gz"}, Options{Features: features, Distributions: []string{chosen}})
	if err != nil || len(r.Runs) != 2 {
		t.Fatal(err)
	}
	if tabs, views := r.views(r.Runs); views[0].ID != runsTab || len(tabs) < 2 {
		t.Errorf("the page opens at %s", views[0].ID)
	}
	for _, x := range r.Runs {
		if x.Chosen != (x.File == chosen) {
			t.Errorf("%s: shown %v", x.File, x.Chosen)
		}
	}
}

// An interrupted site must not look like a foreign directory to the next attempt.
func TestInterruptedSiteIsWrittenAgain(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "site")
	for _, interrupt := range []bool{true, false} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		r, err := Open(ctx, []string{"../../record/testdata/run.json"}, Options{Features: features})
		if err != nil {
			t.Fatal(err)
		}
		r.interrupted = func() error { // as soon as the site has anything in it
			if entries, _ := os.ReadDir(dir); interrupt && len(entries) > 0 {
				cancel()
			}
			return ctx.Err()
		}
		if err := r.WriteSite(dir); interrupt != errors.Is(err, context.Canceled) || !interrupt && err != nil {
			t.Fatal(err)
		}
	}
	if pages, _ := filepath.Glob(filepath.Join(dir, runsFolder, "*.html")); len(pages) != 1 {
		t.Errorf("pages %q", pages)
	}
}
