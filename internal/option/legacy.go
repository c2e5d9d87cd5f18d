package option

import (
	"cmp"
	"slices"

	"raftrig/internal/catalog"
)

// aliases are no options any more, but users' .env files may have them. Ignoring one would
// change the durability of runs.
var aliases = &Group{Options: []Option{
	{Name: "DATA"}, {Name: "ARCHIVE_DIR"}, {Name: "SYNC", Type: Boolean}, {Name: "KEEP", Type: Boolean},
	{Name: "FSYNC", Type: choice("0", "1", "2")}, {Name: "ELECTION", Type: Number},
}}

// lookupInFile is Lookup for a key of .env. A product's Makefile may use an alias's name for itself.
func lookupInFile(key string, p Product) *Option {
	if slices.Contains(p.Uses, key) {
		return Lookup(key)
	}
	return cmp.Or(Lookup(key), find([]*Group{aliases}, key))
}

// replaceAliases returns a file's values with options in the place of its aliases, which must be
// valid. Those options come first, so that one which the file sets itself overrides them.
func replaceAliases(values []Value, p Product) []Value {
	var others []Value
	old := map[string]Value{}
	for _, v := range values {
		if o := lookupInFile(v.Name, p); o != nil && Lookup(v.Name) == nil {
			v.Value, _ = o.Parse(v.Value)
			old[v.Name] = v
		} else {
			others = append(others, v)
		}
	}
	var replaced []Value // the last of a name counts
	replace := func(alias, name, value string) {
		if v := old[alias]; v.Value != "" && v.Value != "0" {
			replaced = append(replaced, Value{Var: Var{name, value}, Origin: v.Origin})
		}
	}
	data := old["DATA"] // a boolean or a folder
	if on, err := Boolean.parse(data.Value); err == nil {
		data.Value = on
		old["DATA"] = data
	} else {
		replace("DATA", "DATA_DIR", data.Value)
	}
	replace("ARCHIVE_DIR", "DATA_DIR", old["ARCHIVE_DIR"].Value)
	replace("ARCHIVE_DIR", "DURABLE", "written")
	replace("KEEP", "DURABLE", "written")
	replace("DATA", "DURABLE", cmp.Or(catalog.Find(p.Name).Data, "synced"))
	replace("SYNC", "DURABLE", "synced")
	replace("FSYNC", "DURABLE", "synced")
	replace("ELECTION", "ELECTION_TIMEOUT", old["ELECTION"].Value+"ms")
	return append(replaced, others...)
}
