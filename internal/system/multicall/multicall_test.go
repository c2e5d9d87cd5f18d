package multicall

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// module has two programs, which print their names.
func module(t *testing.T) string {
	t.Helper()
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod":           "module a\n\ngo 1.26\n",
		"both/both.go":     "package both\nfunc Print(name string) { print(name) }",
		"one/main.go":      "// package main\npackage main\nimport `a/both`\nfunc main() { both.Print(`one`) }",
		"one/main_test.go": "package main_test",
		"two/main.go":      "package main\nimport `a/both`\nfunc main() { both.Print(name) }",
		"two/name.go":      "package main\nconst name = `two`",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestNameSelectsTheProgram(t *testing.T) {
	e := Executable{Module: module(t), Programs: []Program{{"one", "./one"}, {"two", "./two"}}, LDFlags: "-s"}
	bin := t.TempDir()
	at := func(name string) string { return filepath.Join(bin, name) }
	check := func(name, want string) {
		t.Helper()
		if out, err := exec.Command(at(name)).CombinedOutput(); string(out) != want || (err != nil) != (name == "other") {
			t.Errorf("%s: got %q (%v), want %q", name, out, err, want)
		}
	}
	if err := e.Build(at("other")); err != nil {
		t.Fatal(err)
	}
	e.Default = "one"
	err := errors.Join(e.Build(at("default")), os.Link(at("other"), at("one")), os.Link(at("default"), at("two")), os.Symlink("two", at("alias")))
	if err != nil {
		t.Fatal(err)
	}
	check("one", "one")
	check("two", "two")
	check("alias", "two")
	check("default", "one")
	check("other", "other: the name of this file selects its program: rename it to one of one, two\n")
	if left, _ := fs.Glob(os.DirFS(e.Module), "*"+generated+"*"); left != nil {
		t.Errorf("written to the module: %q", left)
	}
}

func TestBadPackagesAreRefused(t *testing.T) {
	dir := module(t)
	for pkg, want := range map[string]string{"./both": "a/both is not a main package", "./one": "one package of its own", "./none": "go list"} {
		err := Executable{Module: dir, Programs: []Program{{"one", "./one"}, {"two", pkg}}}.Build(filepath.Join(dir, "out"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", pkg, err, want)
		}
	}
}
