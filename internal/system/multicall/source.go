package multicall

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// first is the import path of the package that selects the initializers. It is initialized
// before all others but the runtime's, because it imports nothing and its path sorts first.
const first = "0first"

const firstHead = `package first

import _ "unsafe"

//go:linkname args os.runtime_args
func args() []string

// Base returns the last element of a path.
func Base(path string) string {
	i := len(path)
	for i > 0 && path[i-1] != '/' {
		i--
	}
	return path[i:]
}

// Name is the name under which this process was started.
var Name string

const initialized = 2

`

// firstSource skips, for each program, the packages that only others import.
func (e Executable) firstSource(mains []listed, always []string) []byte {
	var all []string
	for _, p := range mains {
		all = append(append(all, p.Deps...), p.ImportPath)
	}
	slices.Sort(all)
	all = slices.Compact(all)

	source := []byte(firstHead)
	var cases []byte
	declared := map[int]bool{}
	for i, p := range mains {
		cases = fmt.Appendf(cases, "\tcase %q:\n", e.Programs[i].Name)
		for n, pkg := range all {
			if pkg == p.ImportPath || slices.Contains(p.Deps, pkg) || slices.Contains(always, pkg) {
				continue
			}
			if !declared[n] { // for a package without an initializer, this is an ordinary variable
				declared[n] = true
				source = fmt.Appendf(source, "//go:linkname state%d %s..inittask\nvar state%[1]d uint32\n\n", n, symbolPrefix(pkg))
			}
			cases = fmt.Appendf(cases, "\t\tstate%d = initialized\n", n)
		}
	}
	return fmt.Appendf(source, "func init() {\n\tif argv := args(); len(argv) > 0 {\n\t\tName = Base(argv[0])\n\t}\n\tswitch Name {\n%s\t}\n}\n", cases)
}

// symbolPrefix escapes an import path as the linker does.
func symbolPrefix(pkg string) string {
	dir, last := path.Split(pkg)
	return dir + strings.ReplaceAll(last, ".", "%2e")
}

// Under a name that is no program's, such as that of a user's symbolic link, every package has
// been initialized, so any program can run.
const mainFormat = `package main

import (
	"os"

	first %q
%s)

func main() {
	run(first.Name)
	file, _ := os.Executable()
	run(first.Base(file))
	run(%q)
	os.Stderr.WriteString(first.Name + %q)
	os.Exit(2)
}

func run(name string) {
	switch name {
%s	default:
		return
	}
	os.Exit(0)
}
`

func (e Executable) mainSource(mains []listed) []byte {
	var imports, cases []byte
	var names []string
	for i, p := range e.Programs {
		imports = fmt.Appendf(imports, "\tp%d %q\n", i, mains[i].ImportPath)
		cases = fmt.Appendf(cases, "\tcase %q:\n\t\tp%d.RunProgram()\n", p.Name, i)
		names = append(names, p.Name)
	}
	unknown := ": the name of this file selects its program: rename it to one of " + strings.Join(names, ", ") + "\n"
	return fmt.Appendf(nil, mainFormat, first, imports, e.Default, unknown, cases)
}
