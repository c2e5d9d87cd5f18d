package rig

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/makefile"
	"raftrig/rig/internal/describe"
)

// declarations are the variables of a description that are not about its API.
var declarations = []string{"PRODUCT", "SERVER_CMD", "SERVER_PROGRAM", option.SERVER_CONFIG.String(), "SERVER_WORKDIR", "DURABILITIES",
	"SERVER_ELECTION_TIMEOUT", "PRE_VOTE", "FAULTS_RATE", "NO_TRANSFER", "UNSUPPORTED", "TUNABLE"}

// checkMakefile refuses a Makefile whose description of its server is wrong.
func checkMakefile(product identity, desc *describe.Description, config func() template) error {
	if err := checkServerCommand(product.folder, desc.Server); err != nil {
		return err
	}
	if err := checkMakefileLines(product, desc, config); err != nil || !desc.HTTP {
		return err
	}
	if err := httpMistake(product, desc); err != nil {
		return exit.Usagef("%s/Makefile: %v", filepath.Base(product.folder), err)
	}
	return nil
}

// httpMistake returns what is wrong with the description of an HTTP server.
func httpMistake(product identity, desc *describe.Description) error {
	switch {
	case product.builtIn():
		return fmt.Errorf("PRODUCT: %s is a built-in product: choose another name", product.name)
	case desc.Server.ExpandedEarly:
		return errors.New("SERVER_CMD: set it with = instead of :=, because $(SERVER_BIN) and $(data) are defined later")
	}
	variables, _ := httpapi.SplitArgs(desc.Client.Flags)
	_, err := httpapi.Parse(variables)
	return err
}

// checkMakefileLines refuses a mistyped line in the Makefile of an unmodified server, also one that
// make cannot read. Other Makefiles may have their own meaning for these names.
func checkMakefileLines(product identity, desc *describe.Description, config func() template) error {
	if product.builtIn() {
		return nil
	}
	// A name that resembles a declaration may be an option, a placeholder of SERVER_CONFIG, a target or a file.
	usedElsewhere := func(name string) bool {
		return option.Lookup(name) != nil || config().uses(name) || option.IsCommand(name) ||
			desc.Targets[name].RecipeFile != "" || osfile.Exists(filepath.Join(product.folder, name))
	}
	files := makefile.Own(product.folder)
	format := makefile.Format{Names: declarations, Families: []string{"SERVER_ENV"}, UsedElsewhere: usedElsewhere}
	if desc.HTTP || slices.ContainsFunc(files, func(f makefile.File) bool { return f.Has("HTTP_WRITE") && f.Has("HTTP_WRITE_OK") }) {
		format.Names, format.Families = slices.Concat(declarations, httpapi.Variables()), append(format.Families, "HTTP_HEADER")
	} else if desc.Capabilities.Durabilities == nil {
		return nil
	}
	for _, f := range files {
		if err := f.Check(format, files...); err != nil {
			return exit.Usagef("%s/%s:%v", filepath.Base(filepath.Dir(f.Path)), filepath.Base(f.Path), err)
		}
	}
	return nil
}
