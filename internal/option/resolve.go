package option

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"raftrig/internal/catalog"
)

// Resolve prepares options for a product's Makefile: it puts values into their
// canonical form and translates aliases. Of two options with one name the last counts.
func Resolve(p Product, given []Var) ([]Var, error) {
	var vars []Var
	old := map[string]string{}
	for _, v := range given {
		o := Lookup(v.Name)
		if o != nil && o.Of(p.Name) && (o.Common() || !slices.Contains(p.Uses, v.Name)) {
			var err error
			if v.Value, err = o.parseFor(v.Value, p); err != nil {
				return nil, err
			}
			if o.Group == Aliases {
				old[v.Name] = v.Value
				continue
			}
		}
		v, applies := v.For(p.Name)
		if !applies {
			continue
		}
		vars = append(slices.DeleteFunc(vars, func(x Var) bool { return x.Name == v.Name }), v)
	}
	if slices.Contains(vars, Var{"FRONTEND", "common"}) && !p.IsLibrary() && !slices.Contains(p.Uses, "FRONTEND") {
		return nil, fmt.Errorf("FRONTEND=common: %s has only its own protocol: omit FRONTEND, or select a library (%s)", p.Name, strings.Join(catalog.Names(catalog.Product.IsLibrary), ", "))
	}
	if err := resolveRelease(p, vars); err != nil {
		return nil, err
	}
	for _, v := range translate(p.Name, old) {
		v.Value, _ = Lookup(v.Name).Parse(v.Value)
		if !slices.ContainsFunc(vars, func(x Var) bool { return x.Name == v.Name }) { // the current name wins
			vars = append(vars, v)
		}
	}
	return vars, nil
}

func translate(product string, old map[string]string) []Var {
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

// InheritedEnv is the variable in which raftrig passes its checked options to the
// programs that it runs, as JSON.
const InheritedEnv = "RAFTRIG_OPTIONS"

// Getenv returns an option from the environment. WSL exports the host's name as NAME,
// which is not meant as the name of a plan.
func Getenv(name string) string {
	value := os.Getenv(name)
	if host, err := os.Hostname(); name == "NAME" && err == nil {
		short, _, _ := strings.Cut(host, ".")
		if strings.EqualFold(value, host) || strings.EqualFold(value, short) {
			return ""
		}
	}
	return value
}

// Environ returns the environment with server options in their canonical form, as
// Makefiles expect them.
func Environ() []string {
	env := os.Environ()
	for i, entry := range env {
		v, _ := ParseVar(entry)
		if o := Lookup(v.Name); o != nil && (o.Group == Server || o.Group == Products) {
			if value, err := o.Parse(v.Value); err == nil {
				env[i] = v.Name + "=" + value
			}
		}
	}
	return append(env, WorkdirEnv+"="+Workdir())
}
