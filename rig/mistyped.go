package rig

import (
	"path/filepath"
	"slices"

	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/makefile"
)

// declarations are the variables of a description that are not about its API.
var declarations = []string{"PRODUCT", "SERVER_CMD", "SERVER_PROGRAM", option.SERVER_CONFIG.String(), "SERVER_WORKDIR", "DURABILITIES",
	"SERVER_ELECTION_TIMEOUT", "PRE_VOTE", "FAULTS_RATE", "NO_TRANSFER", "UNSUPPORTED", "TUNABLE"}

// checkLines refuses a description with a mistyped line, also one that make cannot read. Other
// Makefiles may have their own meaning for these names.
func (c *call) checkLines() error {
	if c.builtIn() {
		return nil
	}
	files := makefile.Own(c.Folder)
	format := makefile.Format{Names: declarations, Families: []string{"SERVER_ENV"}, UsedElsewhere: c.usedOutsideMakefile}
	if c.desc.HTTP || slices.ContainsFunc(files, func(f makefile.File) bool { return f.Has("HTTP_WRITE") && f.Has("HTTP_WRITE_OK") }) {
		format.Names, format.Families = slices.Concat(declarations, httpapi.Variables()), append(format.Families, "HTTP_HEADER")
	} else if c.desc.Capabilities.Durabilities == nil {
		return nil
	}
	for _, f := range files {
		if err := f.Check(format, files...); err != nil {
			return exit.Usagef("%s/%s:%v", filepath.Base(filepath.Dir(f.Path)), filepath.Base(f.Path), err)
		}
	}
	return nil
}

// usedOutsideMakefile reports whether a name is an option, a placeholder of SERVER_CONFIG, a target or a file.
func (c *call) usedOutsideMakefile(name string) bool {
	config, _ := c.template() // a start reports it
	return option.Lookup(name) != nil || config.uses(name) || option.IsCommand(name) || c.desc.Targets[name].RecipeFile != "" || osfile.Exists(filepath.Join(c.Folder, name))
}
