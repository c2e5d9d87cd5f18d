package search

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/system/envargs"
	"raftrig/internal/system/private"
	"raftrig/internal/text/shell"
)

const scriptName = "command.sh"

// options returns those of a round's command. Of two with one name, the later counts.
func (c Commands) options(r Round, further ...option.Var) (options []option.Var) {
	script := spec.Run{Load: spec.Load{Faults: spec.Is(r.Script)}} // last, because it is long
	all := slices.Concat(option.ParseVars(c.Given), r.Vars(c.User), further, script.Vars(c.User))
	for i, v := range all {
		if !slices.ContainsFunc(all[i+1:], func(later option.Var) bool { return later.Name == v.Name }) {
			options = append(options, v)
		}
	}
	return options
}

// start begins a round's command. Its NAME is new each time, so that it resumes no interrupted plan.
func (c Commands) start() string {
	return "raftrig " + shell.Arg(c.Product) + ` faults NAME="replay-$(date +%s%N)"`
}

// Command implements Runner. It takes each value that may not be shared from a variable of the shell.
func (c Commands) Command(r Round, options ...option.Var) string {
	line := c.start()
	for _, v := range c.options(r, options...) {
		if v.Shareable() {
			line += " " + v.Name + "=" + shell.Arg(v.Value)
		} else {
			line += fmt.Sprintf(` %s="${%s?}"`, v.Name, strings.NewReplacer(".", "_", "-", "_").Replace(v.Name))
		}
	}
	return line
}

// needsOwner reports whether a round requires a file or a value that a finding omits.
func (c Commands) needsOwner() bool {
	return filepath.IsAbs(c.Product) || slices.ContainsFunc(option.ParseVars(c.Given), func(v option.Var) bool {
		return !v.Shareable() || v.Name == option.SERVER_CONFIG.String()
	})
}

// saveOwnScript writes a round's command with all its values to a finding's private folder, and
// returns the lines of a script that prefer it.
func (c Commands) saveOwnScript(finding string, r Round, options ...option.Var) ([]string, error) {
	dir, err := private.Make(finding)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, scriptName)
	text := fmt.Sprintf("#!/bin/sh\ncd %s || exit 2\nexport %s=%s\nexec %s @%[2]s\n",
		shell.Arg(option.Workdir()), envargs.Env, shell.Quote(envargs.Value(option.Strings(c.options(r, options...)))), c.start())
	return []string{"own=" + shell.Arg(path), `[ ! -r "$own" ] || exec sh "$own"`}, os.WriteFile(path, []byte(text), 0o700)
}
