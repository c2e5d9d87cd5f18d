// Package multicall links several main packages into one executable, which runs the program
// that it is named after.
//
// The main packages stay as they are: go build -overlay presents them as importable packages to
// a generated main. As in any Go program, every package in the executable is initialized,
// whichever program runs.
package multicall

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Program is a main package, such as ./cmd/raftrig, and the name that selects it.
type Program struct{ Name, Package string }

// Executable describes a multi-call executable.
type Executable struct {
	// Module is the folder with go.mod. Nothing in it is changed.
	Module   string
	Programs []Program
	// Default is the program that runs under an unknown name, if it is among Programs.
	Default string
	LDFlags string
}

// listed is a package as go list describes it.
type listed struct {
	Name, ImportPath, Dir string
}

// generated is the folder in the module that the generated main appears to be in.
const generated = "multicall"

// Build writes a static executable for the environment's GOARCH. As with go build, a file
// that is up to date is not linked again.
func (e Executable) Build(file string) error {
	file, err := filepath.Abs(file)
	if err == nil {
		e.Module, err = filepath.Abs(e.Module)
	}
	if err != nil {
		return err
	}
	sources, err := e.sources()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "multicall")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	overlay, err := writeOverlay(dir, sources)
	if err != nil {
		return err
	}
	_, err = e.goCommand("build", "-overlay", overlay, "-trimpath", "-buildvcs=false", "-ldflags", e.LDFlags, "-o", file, "./"+generated)
	return err
}

// sources returns the files that are added to the module or replaced, by path. A nil one is hidden.
func (e Executable) sources() (map[string][]byte, error) {
	var patterns []string
	for _, p := range e.Programs {
		patterns = append(patterns, p.Package)
	}
	mains, err := e.list(patterns)
	if err != nil {
		return nil, err
	}
	if len(mains) != len(e.Programs) {
		return nil, fmt.Errorf("%q: each program requires one package of its own", patterns)
	}
	sources := map[string][]byte{filepath.Join(e.Module, generated, "main.go"): e.mainSource(mains)}
	for _, p := range mains {
		if err := makeImportable(p, sources); err != nil {
			return nil, err
		}
	}
	return sources, nil
}

func (e Executable) list(patterns []string) (packages []listed, err error) {
	out, err := e.goCommand(append([]string{"list", "-find", "-buildvcs=false", "-json=Name,ImportPath,Dir", "--"}, patterns...)...)
	for d := json.NewDecoder(bytes.NewReader(out)); err == nil && d.More(); {
		var p listed
		err = d.Decode(&p)
		packages = append(packages, p)
	}
	return packages, err
}

// makeImportable renames a main package, and exports its main function as RunProgram.
func makeImportable(p listed, sources map[string][]byte) error {
	if p.Name != "main" {
		return fmt.Errorf("%s is not a main package", p.ImportPath)
	}
	entries, err := os.ReadDir(p.Dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		file := filepath.Join(p.Dir, entry.Name())
		if strings.HasSuffix(file, "_test.go") {
			sources[file] = nil
		} else if strings.HasSuffix(file, ".go") {
			text, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			clause, err := parser.ParseFile(token.NewFileSet(), file, text, parser.PackageClauseOnly)
			if err != nil {
				return err
			}
			sources[file] = slices.Concat(text[:clause.Name.Pos()-clause.FileStart], []byte("program"), text[clause.Name.End()-clause.FileStart:])
		}
	}
	sources[filepath.Join(p.Dir, generated+".go")] = []byte("package program\n\nfunc RunProgram() { main() }\n")
	return nil
}

// writeOverlay writes the sources to dir, and returns the file for go build -overlay.
func writeOverlay(dir string, sources map[string][]byte) (string, error) {
	replace := map[string]string{}
	for path, text := range sources {
		if replace[path] = ""; text == nil {
			continue
		}
		replace[path] = filepath.Join(dir, strconv.Itoa(len(replace)))
		if err := os.WriteFile(replace[path], text, 0o644); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, text, 0o644)
}

func (e Executable) goCommand(args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.Command("go", args...)
	cmd.Dir, cmd.Stderr = e.Module, &stderr
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w\n%s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}
