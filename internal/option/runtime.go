package option

import (
	"fmt"

	"raftrig/internal/text/lazyre"
)

// runtimeVariables are those of the Go runtime and the C library, with the values that they accept.
// A server ignores most other values silently, so a run would measure its default instead.
var runtimeVariables = map[string]Type{
	"GOGC":             matching(`off|-?\d{1,9}`, "a whole number, such as 400, or off"),
	"GOMAXPROCS":       matching(`[1-9]\d{0,8}`, "a number of threads, such as 2"),
	"GOMEMLIMIT":       matching(`off|\d+(([KMGT]i)?B)?`, "a whole size such as 512MiB or 4GiB, or off"),
	"GODEBUG":          matching(`\w+=[^,\s]+(,\w+=[^,\s]+)*`, "a list such as gctrace=1,madvdontneed=1"),
	"MALLOC_ARENA_MAX": matching(`\d{1,9}`, "a number of arenas, such as 2"),
	"LD_PRELOAD":       Text, // its files are on the nodes' hosts
}

// IsRuntimeVariable reports whether a setting may omit SERVER_ENV, because no option has its name.
func IsRuntimeVariable(name string) bool {
	_, ok := runtimeVariables[name]
	return ok
}

// matching is the type of the values that match a pattern, or that are a placeholder such as {node}.
func matching(pattern, expected string) Type {
	re := lazyre.New(`^(` + pattern + `|\{[a-z][\w.]*\})$`)
	return Type{Text.Name, func(value string) (string, error) {
		if !re.MatchString(value) {
			return "", fmt.Errorf("expected %s", expected)
		}
		return value, nil
	}}
}

// serverVariable returns the option for a name that begins with ServerEnv.
func serverVariable(name string) *Option {
	o := find(Groups(), ServerEnv+"NAME")
	if t, ok := runtimeVariables[name[len(ServerEnv):]]; ok {
		typed := *o
		typed.Name, typed.Type = name, t
		return &typed
	}
	return o
}
