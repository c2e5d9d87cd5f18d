package publish

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/results/archive"
	"raftrig/record"
)

const repository = "../../.."

func put(t *testing.T, root string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func get(t *testing.T, root, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// The committed tables and charts are what make table generates. The copy starts without
// them, so a part that is no longer generated fails too.
func TestPublishedIsCurrent(t *testing.T) {
	root, generated := t.TempDir(), []string{"README.md", "docs/results.md", "docs/groups-results.md"}
	tables := regexp.MustCompile(`(?s)(<!-- (?:table|disk|faults|operations|long|conditions|ceilings|knees|question \d) -->\n).*?(<!-- [\w ]+ end -->)`)
	for _, page := range generated {
		put(t, root, map[string]string{page: string(tables.ReplaceAll(get(t, repository, page), []byte("$1$2")))})
	}
	err := fs.WalkDir(os.DirFS(repository), "figures", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return os.Mkdir(filepath.Join(root, name), 0o755)
		case strings.HasSuffix(name, ".svg"):
			generated = append(generated, name)
			return nil
		}
		source, _ := filepath.Abs(filepath.Join(repository, name))
		return os.Symlink(source, filepath.Join(root, name))
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := Write(t.Context(), filepath.Join(root, "figures")); err != nil {
		t.Fatal(err)
	}
	for _, name := range generated {
		if !bytes.Equal(get(t, root, name), get(t, repository, name)) {
			t.Errorf("%s is out of date: run make table", name)
		}
	}
}

// Each table has one build of raftrig and one CPU model.
func TestTablesWithOneOrigin(t *testing.T) {
	for _, pattern := range []string{
		"conditions/fit.tar.gz", "conditions/holdout.tar.gz", "conditions/curves.tar.gz", "conditions/stock.tar.gz",
		"conditions/disk.tar.gz", "conditions/sizes.tar.gz", "*/crash-*.json.gz", "*/memory-*.json.gz", "*/faults-*.json.gz",
	} {
		origins := map[string]bool{}
		paths, _ := filepath.Glob(filepath.Join(repository, "figures", pattern))
		for _, path := range paths {
			err := archive.Records(path, func(_ string, run *record.Run, err error) error {
				if err == nil {
					origins[run.Environment.Commit+" on "+run.Environment.CPU] = true
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if len(origins) != 1 {
			t.Errorf("%s: %v", pattern, origins)
		}
	}
}

// A server's log can name its data folder, and with it the checkout that measured the figures.
func TestArchivesHaveNoLocalPaths(t *testing.T) {
	local := regexp.MustCompile(`[^ "]*/run/\w+/node\d`)
	paths, _ := filepath.Glob(filepath.Join(repository, "figures/conditions/*.tar.gz"))
	checked := 0
	for _, path := range paths {
		err := archive.Records(path, func(name string, run *record.Run, err error) error {
			if err != nil {
				return err
			}
			text, err := json.Marshal(run)
			if checked++; bytes.Contains(text, []byte("/run/")) && local.Match(text) {
				t.Errorf("%s: %s has %s", path, name, local.Find(text))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if checked == 0 {
		t.Error("there are no records")
	}
}

func TestReferenceChartIsCurrent(t *testing.T) {
	f, dir := files{}, filepath.Join(repository, "sweep/published")
	if err := f.reference(dir); err != nil || !bytes.Equal(f[filepath.Join(dir, "overview.svg")], get(t, dir, "overview.svg")) {
		t.Errorf("sweep/published/overview.svg is out of date: run make table (%v)", err)
	}
}

// If one part cannot be generated, no page changes.
func TestPagesStay(t *testing.T) {
	const page = "<!-- table -->\n| old |\n<!-- table end -->\n<!-- long -->\n<!-- long end -->\n"
	curve := string(get(t, "testdata", "curve.json"))
	for want, files := range map[string]map[string]string{
		"a.json":                     {"figures/a.json": "{"},
		"long-2.json":                {"figures/a/long-2.json": "{"},
		"curve-2.json":               {"figures/a/curve-1.json": curve, "figures/a/curve-2.json": "{"},
		"is cold (why)":              {"figures/a/memory-1.json": strings.Replace(curve, "{", `{"jit":{"cold":"why"},`, 1)},
		"2 charts instead of one":    {"figures/a/curve-1.json": curve, "figures/a/curve-2.json": strings.Replace(curve, `"durable":"memory"`, `"durable":"synced"`, 1)},
		"<!-- table end --> is miss": {"docs/results.md": "<!-- table -->\n| old |\n\nThe rest of the page.\n"},
	} {
		root := t.TempDir()
		put(t, root, map[string]string{"README.md": page, "docs/results.md": page, "figures/a.json": `{"product":"a"}`})
		put(t, root, files)
		if err := Write(t.Context(), filepath.Join(root, "figures")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, expected %q", err, want)
		}
		if got := get(t, root, "README.md"); string(got) != page {
			t.Errorf("%s: README.md became %q", want, got)
		}
	}
}

// A curve is charted with the class that it was measured in, whatever the product's other parts say.
func TestCurves(t *testing.T) {
	dir := t.TempDir()
	put(t, dir, map[string]string{
		"a.json":         `{"product":"a","parts":{"curve":{"class":{"library":true}}}}`,
		"b.json":         `{"product":"b","parts":{"curve":{},"rate":{"class":{"library": true}}}}`,
		"a/curve-1.json": "", "a/search-1.json": "", "b/curve-1.json": "",
	})
	all, err := figures.ReadAll(dir)
	for libraries, want := range map[bool]string{true: "a/curve-1.json", false: "b/curve-1.json"} {
		if got := curveRecords(dir, all, libraries); err != nil || !slices.Equal(got, []string{filepath.Join(dir, want)}) {
			t.Errorf("libraries %v: %q, %v", libraries, got, err)
		}
	}
}
