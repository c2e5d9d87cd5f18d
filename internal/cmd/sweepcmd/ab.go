package sweepcmd

import (
	"slices"
	"strings"
)

// Expand returns the command line of raftrig for "bin/sweep ab", which copies of sweep/pull-request.yml
// from earlier releases run: each flag is the option of that name, and -product names the product.
func Expand(args []string) []string {
	flags, knobs := args, []string(nil)
	if i := slices.Index(args, "--"); i >= 0 {
		flags, knobs = args[:i], args[i+1:]
	}
	line := []string{"ab"}
	for len(flags) > 0 {
		name, value, inline := strings.Cut(strings.TrimLeft(flags[0], "-"), "=")
		if flags = flags[1:]; !inline && len(flags) > 0 {
			value, flags = flags[0], flags[1:]
		}
		if name == "product" {
			line = slices.Insert(line, 0, value)
		} else {
			line = append(line, strings.ToUpper(name)+"="+value)
		}
	}
	return append(line, knobs...)
}
