package test

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	fenceRE      = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpanRE   = regexp.MustCompile("`[^`\n]*`")
	linkRE       = regexp.MustCompile(`\]\(<?([^)\s>]+)[^)]*\)|(?m)^\[[^\]]+\]: +(\S+)|(?:src|href)="([^"]+)"`)
	headingRE    = regexp.MustCompile(`(?m)^#+ +(.*?) *$`)
	linkTargetRE = regexp.MustCompile(`\]\([^)]*\)`)
	notInSlugRE  = regexp.MustCompile(`[^\pL\pN _-]`)
)

// anchors returns those that GitHub gives to the headings of a page.
func anchors(page string) (all []string) {
	seen := map[string]int{}
	for _, m := range headingRE.FindAllStringSubmatch(fenceRE.ReplaceAllString(page, ""), -1) {
		slug := strings.ReplaceAll(notInSlugRE.ReplaceAllString(strings.ToLower(linkTargetRE.ReplaceAllString(m[1], "")), ""), " ", "-")
		if seen[slug]++; seen[slug] > 1 {
			slug = fmt.Sprint(slug, "-", seen[slug]-1)
		}
		all = append(all, slug)
	}
	return all
}

// brokenLinks returns the relative links in Markdown files whose file or anchor does not exist.
func brokenLinks(t *testing.T, files fs.FS) (broken []string, checked int) {
	t.Helper()
	err := fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (slices.Contains([]string{"bin", "run", "results", "dist"}, name) || name != "." && d.Name()[0] == '.') {
			return fs.SkipDir
		}
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		text, err := fs.ReadFile(files, name)
		prose := codeSpanRE.ReplaceAllString(fenceRE.ReplaceAllString(string(text), ""), "")
		for _, m := range linkRE.FindAllStringSubmatch(prose, -1) {
			link := m[1] + m[2] + m[3]
			u, err := url.Parse(link)
			if err == nil && u.Scheme != "" {
				continue
			}
			checked++
			target := name
			if err == nil && u.Path != "" {
				target = path.Join(path.Dir(name), u.Path)
				_, err = fs.Stat(files, target)
			}
			page, _ := fs.ReadFile(files, target)
			if err != nil || u.Fragment != "" && path.Ext(target) == ".md" && !slices.Contains(anchors(string(page)), u.Fragment) {
				broken = append(broken, name+": "+link)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return broken, checked
}

func TestMarkdownLinks(t *testing.T) {
	readsRepository(t)
	if broken, checked := brokenLinks(t, os.DirFS(".")); len(broken) > 0 || checked == 0 {
		t.Errorf("of %d links these are broken:\n%s", checked, strings.Join(broken, "\n"))
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	broken, _ := brokenLinks(t, fstest.MapFS{
		"a.md":      {Data: []byte("# Top\n[1](#top) [2](docs/b.md#the-make-test-run) [3](docs/b.md#twice-1) [4](https://example.com/x) `[5](code.md)`\n[6](gone.md) [7](docs/b.md#comment) [8](#bottom)")},
		"docs/b.md": {Data: []byte("## The `make test` run?\n## Twice\n## Twice\n```\n# comment\n```\n[9](../a.md) ![10](a.md)")},
	})
	if want := []string{"a.md: gone.md", "a.md: docs/b.md#comment", "a.md: #bottom", "docs/b.md: a.md"}; !slices.Equal(broken, want) {
		t.Errorf("got %q, want %q", broken, want)
	}
}

func TestIndexListsEveryPage(t *testing.T) {
	readsRepository(t)
	index, err := os.ReadFile("docs/README.md")
	pages, _ := fs.Glob(os.DirFS("docs"), "*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range pages {
		if page != "README.md" && !strings.Contains(string(index), "]("+page+")") {
			t.Errorf("docs/README.md does not link to %s", page)
		}
	}
}
