package catalog_test

import (
	"errors"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/testkit/short"
	"raftrig/rig"
)

const repository = "../.."

var builtIn = catalog.Products

// TestMain adds the products of testdata, as embedding does once their folders are in the root.
func TestMain(m *testing.M) {
	added, err := catalog.Read(os.DirFS("testdata"))
	catalog.Check(err)
	catalog.Products = slices.Concat(builtIn, added)
	os.Exit(m.Run())
}

// checkout has the repository's shared Makefiles, and the products of testdata.
func checkout(t *testing.T) rig.Workspace {
	t.Helper()
	short.Skip(t, "runs make")
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("make is not on the PATH")
	}
	dir := t.TempDir()
	err := errors.Join(os.CopyFS(dir, os.DirFS("testdata")), os.CopyFS(filepath.Join(dir, "mk"), os.DirFS(filepath.Join(repository, "mk"))))
	for _, name := range []string{"Makefile", "common.mk", "mk/program.mk", "mk/versions.mk", "mk/words.mk"} {
		text, unread := os.ReadFile(filepath.Join(repository, name))
		err = errors.Join(err, unread, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
	return rig.Workspace{Root: dir, Home: dir}
}

func open(t *testing.T, w rig.Workspace, name string, options ...string) *rig.Product {
	t.Helper()
	p, err := w.Product(name, options...)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// A library and a system, each with options of its own, need nothing outside their folders.
func TestAddedProducts(t *testing.T) {
	w := checkout(t)
	if names, err := w.Products(t.Context()); err != nil || !slices.Equal(names, []string{"newlib", "newsystem"}) {
		t.Errorf("make products: %q, %v", names, err)
	}
	library, system := open(t, w, "newlib"), open(t, w, "newsystem")
	if !library.Library() || !library.Profiles() || system.Library() || system.Profiles() {
		t.Errorf("library, profiles: newlib %t, %t; newsystem %t, %t", library.Library(), library.Profiles(), system.Library(), system.Profiles())
	}
	for _, c := range []struct{ product, command, option, want string }{
		{"newlib", "up", "NEW_BATCH=2k", ""},
		{"newlib", "up", "FRONTEND=common", ""},
		{"newlib", "build", "NEW_HOME=/opt", ""},
		{"newsystem", "client", "NEW_ACKS=all", ""},
		{"newsystem", "client", "ENDPOINTS=a:1", ""},
		{"newlib", "up", "NEW_BATCH=many", "^NEW_BATCH=many: "},
		{"newlib", "up", "NEW_BACH=1", "did you mean NEW_BATCH"},
		{"newlib", "client", "NEW_BATCH=1", "^NEW_BATCH does not apply to client"},
		{"newsystem", "up", "NEW_BATCH=1", "^NEW_BATCH applies to newlib only$"},
		{"newsystem", "client", "NEW_ACKS=some", "^NEW_ACKS=some: "},
		{"newsystem", "up", "FRONTEND=common", `select a library \(.*, newlib\)$`},
	} {
		p, err := w.Product(c.product, c.option)
		if err == nil {
			err = p.Check([]string{c.command})
		}
		if (err == nil) != (c.want == "") || err != nil && !regexp.MustCompile(c.want).MatchString(err.Error()) {
			t.Errorf("%s %s %s: %v, expected %q", c.product, c.command, c.option, err, c.want)
		}
	}
	var help strings.Builder
	option.WriteOptions(&help, "", func(o *option.Option) bool { return o.Of("newlib") })
	if !regexp.MustCompile(`(?s)NEW_BATCH=32 +newlib: entries per append\n.*Builds:\n +NEW_HOME `).MatchString(help.String()) {
		t.Errorf("help:\n%s", &help)
	}
}

// A library that is declared as a system would be ranked with the systems.
func TestLibraryDeclaredAsSystem(t *testing.T) {
	w := checkout(t)
	if err := os.WriteFile(filepath.Join(w.Root, "newsystem/Makefile"), []byte("LIBRARY_READS := local\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Product("newsystem"); err == nil || !strings.Contains(err.Error(), "class := library") {
		t.Error(err)
	}
}

// A declared gap is a typed error before anything is built or started.
func TestUnsupported(t *testing.T) {
	w := checkout(t)
	t.Setenv("UNSUPPORTED", "this is someone else's variable")
	err := open(t, w, "newlib", "PROFILE=stock").Fresh(t.Context(), rig.Streams{}, nil)
	if want := (rig.UnsupportedError{Product: "newlib", Reason: "it's always synced, as shipped"}); !errors.Is(err, want) {
		t.Error(err)
	}
	if err := open(t, w, "newlib", "PROFILE=stock", "DURABLE=synced").Supports(t.Context()); err != nil {
		t.Errorf("synced: %v", err)
	}
	if err := open(t, w, "newlib", "PROFILE=stock").Step(t.Context(), rig.Streams{}, "start"); !errors.As(err, new(rig.UnsupportedError)) {
		t.Errorf("start: %v", err)
	}
	if err := open(t, w, "newsystem").Supports(t.Context()); err != nil {
		t.Error(err)
	}
}

// Make and Go list the same products, and each declaration agrees with its Makefile.
func TestDeclarations(t *testing.T) {
	short.Skip(t, "runs make")
	w, err := rig.At(repository)
	if err != nil {
		t.Fatal(err)
	}
	listed, err := w.Products(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range builtIn {
		text, err := os.ReadFile(filepath.Join(repository, p.Name, "Makefile"))
		if err != nil {
			t.Fatal(err)
		}
		has := func(pattern string) bool { return regexp.MustCompile("(?m)" + pattern).Match(text) }
		if !slices.Contains(listed, p.Name) || !has("^PRODUCT := "+p.Name+"$") {
			t.Errorf("%s: it is not among %q, or its Makefile has another name", p.Name, listed)
		}
		if has("^LIBRARY_READS") != p.IsLibrary() || has(`^include .*gateway\.mk`) != (p.Class == catalog.Gateway) {
			t.Errorf("%s: its Makefile is not that of class %s", p.Name, p.Class)
		}
		for _, o := range p.Options {
			if has(`^[^#]*\b` + o.Name + `\b`) {
				continue
			}
			knobs, err := exec.Command("go", "run", "raftrig/"+p.Name+"/client", "knobs").Output()
			if !slices.Contains(strings.Fields(string(knobs)), o.Name) {
				t.Errorf("%s: neither its Makefile nor its client reads %s (%v)", p.Name, o.Name, err)
			}
		}
	}
}

func TestMalformed(t *testing.T) {
	for text, want := range map[string]string{
		"class := libary":                    "x/builtin.mk:1: ",
		"class := system":                    "class or order is missing",
		"\norder := 5":                       "x/builtin.mk:2: ",
		"option.A := text | up | no help":    "x/builtin.mk:1: ",
		"option.A := text | up | | in $HOME": "x/builtin.mk:1: ",
		"PORT := 1":                          "x/builtin.mk:1: ",
	} {
		if _, err := catalog.Read(fstest.MapFS{"x/builtin.mk": {Data: []byte(text)}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// aboutProducts are shared folders that name products for another reason than their capabilities.
var aboutProducts = []string{
	"internal/study/reproduce",    // the products of the reference study
	"internal/dev/detect/planted", // the sources of published bugs
	"internal/dev/detect/blind",   // the products of the blind trial
	"internal/dev/bench",          // the subject of the benchmark, and its peers
	"internal/dev/advicetest",     // the tools in docs/procedures.md
	"rig/internal/linked",         // the imports of the rules that Makefiles declare
}

// Shared code may mention one product, as an example or a default, but it lists none.
func TestNoListOfProducts(t *testing.T) {
	var names []string
	for _, p := range builtIn {
		names = append(names, p.Name)
	}
	nameRE := regexp.MustCompile(`\b(` + strings.Join(names, "|") + `)\b`)
	files := 0
	err := fs.WalkDir(os.DirFS(repository), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains(slices.Concat(names, aboutProducts, []string{".git", "bin", "run", "results", "test/stored"}), path):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		text, err := os.ReadFile(filepath.Join(repository, path))
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(path, -1, len(text)), text, nil, 0)
		var found []string
		for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
			if kind == token.STRING && !strings.Contains(literal, "usage: ") { // which has examples
				found = append(found, nameRE.FindAllString(literal, -1)...)
			}
		}
		if found = slices.Compact(slices.Sorted(slices.Values(found))); len(found) > 1 {
			t.Errorf("%s names %q: let each product declare it in its builtin.mk or Makefile", path, found)
		}
		files++
		return err
	})
	if err != nil || files < 100 {
		t.Errorf("%d files: %v", files, err)
	}
}
