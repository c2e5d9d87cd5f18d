// Package api compares a module's exported API with that of a release, using apidiff.
package api

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
)

// Module is the type information of a source tree.
type Module struct {
	path     string
	public   []*types.Package
	importer types.Importer
}

// Load reads the module in dir from the compiler's export data. After make build, nearly all
// of that is in Go's cache.
func Load(dir string) (*Module, error) {
	own, err := goList(dir, "-find", "-f", "{{if and .GoFiles (ne .Name `main`)}}{{.Module.Path}}\t{{.ImportPath}}\t{{.Dir}}{{end}}", "./...")
	if err != nil {
		return nil, err
	}
	m := new(Module)
	var paths []string
	for _, row := range own {
		m.path = row[0]
		if !isInternal(row[1]) {
			paths = append(paths, row[1])
		}
		// This makes the sources an input of go test's result cache.
		if _, err := os.ReadDir(row[2]); err != nil {
			return nil, err
		}
	}
	if paths == nil {
		return nil, fmt.Errorf("%s has no importable package", dir)
	}
	all, err := goList(dir, append([]string{"-export", "-deps", "-f", "{{.ImportPath}}\t{{.Export}}"}, paths...)...)
	if err != nil {
		return nil, err
	}
	exports := map[string]string{}
	for _, row := range all {
		exports[row[0]] = row[1]
	}
	m.importer = importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		if exports[path] == "" {
			return nil, fmt.Errorf("%s does not depend on it", m.path)
		}
		return os.Open(exports[path])
	})
	for _, path := range paths {
		p, err := m.importer.Import(path)
		if err != nil {
			return nil, err
		}
		m.public = append(m.public, p)
	}
	return m, nil
}

// goList returns the tab-separated fields of each line that go list prints.
func goList(dir string, args ...string) (rows [][]string, err error) {
	cmd, stderr := exec.Command("go", append([]string{"list", "-trimpath", "-buildvcs=false"}, args...)...), new(strings.Builder)
	cmd.Dir, cmd.Stderr = dir, stderr
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %s", err, stderr)
	}
	for line := range strings.Lines(string(out)) {
		rows = append(rows, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
	}
	return rows, nil
}

func (m *Module) owns(p *types.Package) bool { return strings.HasPrefix(p.Path()+"/", m.path+"/") }

func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }
