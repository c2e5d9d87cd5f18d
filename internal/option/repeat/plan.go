package repeat

import (
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/text/shell"
	"raftrig/record"
)

// Plan is a command that has made several runs.
type Plan struct {
	// Product is empty for a comparison of products.
	Command, Product string
	Options          option.Set
	// Running means that it used a cluster that was up, whose options only First has.
	Running bool
	// First is the record of its first run, or nil.
	First *record.Run
}

// Line returns the shell command that repeats the plan, and what it needs besides. It leaves out the
// hosts, and each value that is not for others or that hide changes.
func (p Plan) Line(hide func(string) string) (line string, lacks []string) {
	given, command := p.given(), p.Command
	var cluster record.Cluster
	if p.First != nil {
		cluster = p.First.Cluster
	}
	if p.First != nil && (p.Running || cluster.Topology != "netns") { // a command that starts clusters also makes their namespaces
		lacks = fleetLacks(p.First)
	}
	if p.Running && !cluster.Foreign {
		command = "up " + command + " stop"
	}
	if p.First != nil {
		given = append(p.recorded(), given...)
	}
	line = "raftrig " + command
	if p.Product != "" {
		product, known := p.folder(cluster.Options, hide)
		if line = "raftrig " + product + " " + command; !known {
			lacks = append(lacks, ownFolder)
		}
	}
	for i, v := range given {
		o := option.Lookup(v.Name)
		switch {
		case slices.ContainsFunc(given[i+1:], func(later option.Var) bool { return later.Name == v.Name }):
		case o != nil && o.Group.Hidden, IsPlace(v.Name), p.Product != "" && option.In(v.Name, option.PRODUCTS), option.In(v.Name, option.FORMAT, option.OUT):
		case v.Value == "" && !slices.Contains(cluster.Options, v.String()): // a record has that in place of a secret
		case v.Value == "" || !v.Shareable() || hide(v.Value) != v.Value:
			lacks = append(lacks, "the value of "+v.Name)
		default:
			line += " " + v.Name + "=" + shell.Arg(strings.ReplaceAll(v.Value, "\n", "; "))
		}
	}
	return line, lacks
}

// given returns the command line, after those stored options that change what is measured.
func (p Plan) given() []option.Var {
	stored := slices.DeleteFunc(p.Options.Written(option.Environment, option.EnvFile), func(v option.Var) bool {
		o := option.Lookup(v.Name)
		return o == nil || !o.AppliesTo(p.Command) || o.Group == option.Build || p.Options.ByName(v.Name) != v.Value
	})
	return append(stored, p.Options.Written(option.CommandLine)...)
}

// recorded returns the options that a command inside namespaces, or on a cluster that was up, has not seen.
func (p Plan) recorded() []option.Var {
	var all []string
	if c := p.First.Conditions; c != nil && c.Preset != "" {
		all = []string{option.CONDITIONS.Is(c.Preset)}
	} else if c != nil {
		all = c.Options()
	}
	if p.Running && !p.First.Cluster.Foreign {
		sizes := slices.DeleteFunc(p.First.Options(), func(s string) bool { return !isSize(s) || s == option.CLUSTER.Is(option.CLUSTER.Row().Default) })
		all = slices.Concat(all, sizes, p.First.Cluster.Options)
	}
	return option.ParseVars(all)
}

// folder returns the word for the product, and whether it selects it.
func (p Plan) folder(options []string, hide func(string) string) (word string, known bool) {
	for _, s := range options {
		if folder, ok := strings.CutPrefix(s, option.PRODUCTS.Is("")); ok && folderRE.MatchString(folder) && hide(folder) == folder && !hiddenRE.MatchString(folder) {
			return shell.Arg(folder), true
		}
	}
	return shell.Arg(p.Product), catalog.Find(p.Product).Class != ""
}

func isSize(setting string) bool {
	v, _ := option.ParseVar(setting)
	return option.In(v.Name, option.CLUSTER, option.NON_VOTERS, option.SPARES)
}

// IsPlace reports whether an option says where a cluster is.
func IsPlace(name string) bool {
	o := option.Lookup(name)
	return o != nil && (o.Group == option.EC2 || o.Group == option.Fleet && !isSize(name+"=") || option.In(name, option.ENDPOINTS))
}
