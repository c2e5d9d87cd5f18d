package option

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite docs/options.md")

// The reference page is the table.
func TestReference(t *testing.T) {
	const page, mark = "../../docs/options.md", "<!-- generated: go test ./internal/option -update -->\n"
	text, err := os.ReadFile(page)
	head, _, found := strings.Cut(string(text), mark)
	if err != nil || !found {
		t.Fatalf("%s has no %q (%v)", page, mark, err)
	}
	var want strings.Builder
	want.WriteString(head + mark + "\n")
	WriteReference(&want)
	if *update {
		err = os.WriteFile(page, []byte(want.String()), 0o644)
	} else if want.String() != string(text) {
		t.Error("docs/options.md is out of date: run go test ./internal/option -update")
	}
	if err != nil {
		t.Fatal(err)
	}
}

// The page describes every option, and does not merely name it.
func TestEveryOptionIsDescribed(t *testing.T) {
	var page strings.Builder
	WriteReference(&page)
	for _, name := range Names() {
		entry := regexp.MustCompile("(?m)^- `" + name + "(?:=[^`]*)?`(?: \\([^)]*\\))?: (.*)$").FindStringSubmatch(page.String())
		if entry == nil || len(strings.Fields(Lookup(name).Help)) < 4 {
			t.Errorf("%s requires a description of at least four words: %q", name, entry)
		}
	}
}

// Each name is declared once, and has help.
func TestTable(t *testing.T) {
	seen := map[string]bool{}
	for _, g := range Groups() {
		for _, o := range g.Options {
			if seen[o.Name] || !g.Hidden && (o.Help == "" || o.Commands == nil) {
				t.Errorf("%s is declared twice, or lacks help or commands", o.Name)
			}
			seen[o.Name] = true
		}
	}
}

// An outside product may use a name of another product, or an alias, for its own purpose.
func TestOwnNames(t *testing.T) {
	mine := Product{Name: "mine", Uses: []string{"CACHE", "DATA"}}
	given := []Var{{"CACHE", "/var/cache"}, {"DATA", "1"}}
	if problems, err := (Selection{Commands: []string{"client"}, Products: []Product{mine}}).Check(given); problems != nil || err != nil {
		t.Error(problems, err)
	}
	if got, err := Canonical(mine, given); err != nil || len(got) != 2 || got[0] != given[0] || got[1] != given[1] {
		t.Error(got, err)
	}
}

// Resolving is idempotent, because options pass through several programs.
func FuzzResolve(f *testing.F) {
	for _, seed := range []string{"DATA=yes", "ELECTION=1.5k", "ELECTION_TIMEOUT=90", "DATA_DIR=~", "PORT=0x10", "TTL=0", "X=\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		v, ok := ParseVar(s)
		once, err := Canonical(Product{Name: "hashiraft"}, []Var{v})
		if !ok || err != nil {
			return
		}
		twice, err := Canonical(Product{Name: "hashiraft"}, once)
		if err != nil || len(once) != len(twice) || len(once) > 0 && once[0] != twice[0] {
			t.Errorf("%q: %v, then %v (%v)", s, once, twice, err)
		}
	})
}
