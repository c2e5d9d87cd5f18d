package multicall

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// module has two programs. Each package prints its name when it is initialized.
func module(t *testing.T) string {
	t.Helper()
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod":           "module a\n\ngo 1.26\n",
		"both/both.go":     "package both\nfunc init() { print(`both `) }",
		"a.v1/a.go":        "package a\nvar V = f()\nfunc f() int { print(`a.v1 `); return 1 }",
		"plain/plain.go":   "package plain\nconst C = 1",
		"one/main.go":      "// package main\npackage main\nimport (_ `a/both`; _ `a/a.v1`; _ `a/plain`)\nfunc main() { print(`one`) }",
		"one/main_test.go": "package main_test",
		"two/main.go":      "package main\nimport (_ `a/both`; `encoding/base32`)\nfunc main() { print(base32.StdEncoding.EncodeToString([]byte(`two`))) }",
		"two/init.go":      "package main\nfunc init() { print(`two `) }",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestProgramsInitializeOnlyTheirOwnPackages(t *testing.T) {
	e := Executable{Module: module(t), Programs: []Program{{"one", "./one"}, {"two", "./two"}}, LDFlags: "-s"}
	bin := t.TempDir()
	at := func(name string) string { return filepath.Join(bin, name) }
	if err := e.Build(at("other")); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{os.Link(at("other"), at("one")), os.Link(at("other"), at("two")), os.Symlink("two", at("alias"))} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{
		"one":   "a.v1 both one",
		"two":   "both two OR3W6===",
		"alias": "a.v1 both two OR3W6===",
		"other": "a.v1 both two other: the name of this file selects its program: rename it to one of one, two\n",
	} {
		if out, err := exec.Command(at(name)).CombinedOutput(); string(out) != want || (err != nil) != (name == "other") {
			t.Errorf("%s: got %q (%v), want %q", name, out, err, want)
		}
	}
	for name, want := range map[string]bool{"one": false, "two": true} {
		cmd := exec.Command(at(name))
		cmd.Env = []string{"GODEBUG=inittrace=1"}
		if out, _ := cmd.CombinedOutput(); strings.Contains(string(out), "init encoding/base32 ") != want {
			t.Errorf("%s: the standard library's encoding/base32 should be initialized: %t\n%s", name, want, out)
		}
	}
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
