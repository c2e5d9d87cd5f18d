package multicall

import (
	"fmt"
	"strings"
)

// mainFormat selects the program by the name under which the process was started. If that is no
// program's, as with a user's symbolic link, it tries the name of the file, and then the default.
const mainFormat = `package main

import (
	"os"
	"path/filepath"

%s)

func main() {
	var name string
	if len(os.Args) > 0 {
		name = filepath.Base(os.Args[0])
	}
	run(name)
	file, _ := os.Executable()
	run(filepath.Base(file))
	run(%q)
	os.Stderr.WriteString(name + %q)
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
	return fmt.Appendf(nil, mainFormat, imports, e.Default, unknown, cases)
}
