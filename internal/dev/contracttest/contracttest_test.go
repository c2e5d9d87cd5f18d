package contracttest

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/loadgen"
)

const root = "../../.."

type failures struct {
	testing.TB
	lines []string
}

func (f *failures) Errorf(format string, args ...any) {
	f.lines = append(f.lines, fmt.Sprintf(format, args...))
}

type compacting struct{ loadgen.System }

func (compacting) Compact(context.Context) error { return nil }

func TestSystemFindsWhatIsNotDeclared(t *testing.T) {
	for want, s := range map[string]loadgen.System{
		"has no declaration":                   compacting{},
		"for Compact, but does not declare it": loadgen.Declare(compacting{}, loadgen.Capabilities{}),
		"declares [], want [Compact]":          loadgen.Declare(struct{ loadgen.System }{}, loadgen.Capabilities{}),
	} {
		f := &failures{TB: t}
		System(f, s, "Compact")
		if got := strings.Join(f.lines, "\n"); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A new product must not escape the check.
func TestEveryProductChecksItsDeclaration(t *testing.T) {
	opens, found := regexp.MustCompile(`\bOpen: +func\(.*\(loadgen\.System, error\)`), 0
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, _ := filepath.Rel(root, path)
		// example/ is copied out of the tree, where this package cannot be imported.
		if entry.IsDir() && (slices.Contains([]string{".git", "bin", "run", "results", "dist", "example"}, name) || entry.Name() == "testdata" || entry.Name() == "target") {
			return fs.SkipDir
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		source, err := os.ReadFile(path)
		if opens.Match(source) {
			found++
			if _, err := os.Stat(filepath.Join(filepath.Dir(path), "contract_test.go")); err != nil {
				t.Errorf("%s opens a system: call contracttest.System in a contract_test.go beside it", name)
			}
		}
		return err
	})
	if err != nil || found == 0 {
		t.Fatalf("found %d products (%v), want some", found, err)
	}
}

func TestManualNamesEveryCapability(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "docs/product-reference.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## The contract in Go\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var visit func(reflect.Type)
	visit = func(group reflect.Type) {
		for field := range group.Fields() {
			if !strings.Contains(section, "`"+field.Name+"`") {
				t.Errorf("the manual lacks `%s` of %v", field.Name, group)
			}
			if field.Type.Kind() == reflect.Struct {
				visit(field.Type)
			}
		}
	}
	visit(reflect.TypeFor[loadgen.Capabilities]())
	visit(reflect.TypeFor[loadgen.ClientCapabilities]())
}
