package option

import "strings"

// SearchOptions are those that faults reads only for a search.
var SearchOptions = on("TIME_LIMIT", "ROUNDS", "FAULT_LIMIT", "ONLY", "REDUCE", "KEEP_GOING", "PARALLEL_ROUNDS")

// IsSearch reports whether a value of FAULTS asks for a search instead of a script.
func IsSearch(faults string) bool { return strings.EqualFold(strings.TrimSpace(faults), "random") }
