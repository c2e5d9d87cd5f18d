package rig

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/makefile"
)

// identity says which product is meant and where its files are. No option changes it.
type identity struct {
	workspace Workspace
	// name is PRODUCT in the Makefile, which is in folder.
	name, folder string
	// uses has the variables that the Makefile refers to. It is nil for a built-in product, which
	// declares its options in builtin.mk instead.
	uses []string
}

func (id identity) builtIn() bool { return catalog.Find(id.name).Class != "" }

// forOptions returns the product as package option knows it.
func (id identity) forOptions() option.Product { return option.Product{Name: id.name, Uses: id.uses} }

// refersTo reports whether the Makefile of a product that is not built in uses a variable.
func (id identity) refersTo(variable string) bool { return slices.Contains(id.uses, variable) }

// hasOption reports whether the product has an option that only some products have.
func (id identity) hasOption(k option.Key) bool {
	return id.refersTo(k.String()) || slices.Contains(k.Row().Products, id.name)
}

// argument implements [Product.Argument].
func (id identity) argument() string {
	switch folder, err := filepath.Rel(id.workspace.Root, id.folder); {
	case folder == id.name || id.builtIn() || id.folder == filepath.Join(id.workspace.Home, id.name):
		return id.name
	case err != nil || !filepath.IsLocal(folder):
		return id.folder
	case folder == ".":
		return folder
	default:
		return "./" + folder
	}
}

// fromRoot resolves a path in an option, which counts from the root unless it is absolute.
func (id identity) fromRoot(path string) string { return osfile.From(id.workspace.Root, path) }

func (id identity) runFolder() runFolder {
	return runFolder(filepath.Join(id.workspace.Root, "run", id.name))
}

var nameRE = regexp.MustCompile(`(?m)^[\x{feff} \t]*PRODUCT[ \t]*:?=[ \t]*([a-z0-9][a-z0-9_-]*)`)

// readMakefile returns the name that a Makefile gives its product and, for a product
// that is not built in, the variables that it and its own includes use.
func readMakefile(folder string) (name string, uses []string, err error) {
	text, err := os.ReadFile(filepath.Join(folder, "Makefile"))
	if err != nil {
		return "", nil, err
	}
	if slices.Contains(text, '\r') && !slices.Contains(text, '\n') {
		return "", nil, exit.Usagef("%s/Makefile ends its lines with CR, which make cannot read: save it with Unix line endings", folder)
	}
	name = filepath.Base(folder)
	if m := nameRE.FindSubmatch(text); m != nil {
		name = string(m[1])
	}
	if class := catalog.Find(name).Class; class == catalog.System && makefile.Parse(string(text)).Has("LIBRARY_READS") {
		return name, nil, exit.Usagef("%s/Makefile sets LIBRARY_READS, but %s/builtin.mk declares a system: make it class := library", folder, name)
	} else if class != "" {
		return name, nil, nil
	}
	for _, f := range makefile.Own(folder) {
		uses = append(uses, f.Variables()...)
	}
	if slices.Contains(uses, "HTTP_WRITE") { // mk/http.mk reads these
		uses = append(uses, option.ENDPOINTS.String(), option.PORT.String(), "HTTP_CONNECTIONS")
	}
	return name, uses, nil
}
