package option

import "raftrig/internal/catalog"

// translateAliases returns the options for which a product's older names stand.
func translateAliases(product string, old map[string]string) []Var {
	set := func(name string) bool { return old[name] != "" && old[name] != "0" }
	data, dir := set("DATA"), old["DATA"]
	if flag, err := Boolean.parse(dir); err == nil {
		data, dir = flag == "1", ""
	}
	var vars []Var
	switch {
	case set("SYNC") || set("FSYNC") || data && catalog.Find(product).Data == "":
		vars = append(vars, Var{"DURABLE", "synced"})
	case data || set("KEEP") || set("ARCHIVE_DIR"):
		vars = append(vars, Var{"DURABLE", "written"})
	}
	if set("ARCHIVE_DIR") {
		dir = old["ARCHIVE_DIR"]
	}
	if dir != "" {
		vars = append(vars, Var{"DATA_DIR", dir})
	}
	if set("ELECTION") {
		vars = append(vars, Var{"ELECTION_TIMEOUT", old["ELECTION"] + "ms"})
	}
	return vars
}
