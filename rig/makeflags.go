package rig

import (
	"os"
	"regexp"
	"strings"

	"raftrig/internal/system/envargs"
)

var (
	makeAssignmentRE = regexp.MustCompile(`^\w[\w.-]*=`)
	// make expands MAKEFLAGS once, and then splits it at white space.
	makeflagsEscaper = strings.NewReplacer(`\`, `\\`, " ", `\ `, "\t", "\\\t", "\n", "\\\n", "$", "$$")
)

// hideAssignments moves the variables among make's arguments to MAKEFLAGS, where they have the same
// effect but other users cannot read them. envargs.Env asks mk/raftrig.mk to keep them out of recipes.
func hideAssignments(argv []string) (shown, env []string) {
	flags := ""
	for _, arg := range argv {
		if makeAssignmentRE.MatchString(arg) {
			flags += " " + makeflagsEscaper.Replace(arg)
		} else {
			shown = append(shown, arg)
		}
	}
	if flags == "" {
		return argv, nil
	}
	return shown, []string{"MAKEFLAGS=" + os.Getenv("MAKEFLAGS") + " --" + flags, envargs.Env + "="}
}
