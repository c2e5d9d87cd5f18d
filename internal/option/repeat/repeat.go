// Package repeat writes the command that repeats a run or a plan.
package repeat

import (
	"maps"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/secret"
	"raftrig/internal/text/shell"
	"raftrig/loadgen"
	"raftrig/record"
)

var (
	productRE = lazyre.New(`^[a-z0-9][a-z0-9_-]*$`)
	folderRE  = lazyre.New(`^(\.$|\.?/)`)
	// hiddenRE matches what record.Public leaves in place of a name, an address, a path or a secret.
	hiddenRE = lazyre.New(`\b(a (path|folder|node|client)|an address|the client's host)\b|` + secret.Mask)
)

// Command returns the shell command that repeats a run, and what it needs that the
// record does not hold. A product whose name is no folder's has no command.
func Command(r *record.Run) (line string, lacks []string) {
	if !productRE.MatchString(r.Product) || option.IsCommand(r.Product) {
		return "", nil
	}
	c, commands := r.Cluster, " up client stop"
	// What the servers were given is more exact than what they report.
	options := append(slices.DeleteFunc(r.Options(), func(s string) bool {
		v, _ := option.ParseVar(s)
		o := option.Lookup(v.Name)
		return o == nil || c.Options != nil && o.Group == option.Server || c.Foreign && o.Group != option.Load && o.Group != option.Products
	}), c.Options...)
	options = withFormerCommits(withFormerRuntime(withFormerThreading(options, c.Nodes), r), r)
	if c.Foreign {
		commands = " client FOREIGN=1"
	} else if c.Options == nil {
		lacks = []string{"any further server options, such as SERVER_FLAGS: compare the server settings below"}
	}
	lacks = append(lacks, fleetLacks(r)...)
	if slices.ContainsFunc(c.Nodes, func(n record.Node) bool { return n.Err != "" }) {
		lacks = append(lacks, "a node that is down, and DEGRADED=1")
	}
	if version := Release(r); version != "" {
		options = append(options, option.SERVER_VERSION.Is(version))
	}
	var flags []string
	defaults := loadgen.DefaultLimits().Map()
	for _, values := range []map[string]string{r.Knobs.Product, r.Verdict.Limits} {
		for _, name := range slices.Sorted(maps.Keys(values)) {
			value, o := values[name], option.Lookup(strings.ToUpper(strings.ReplaceAll(name, "-", "_")))
			switch {
			case value == defaults[name]:
			case o != nil && o.Group == option.Products && o.Of(r.Product) && o.AppliesTo("client"):
				options = append(options, o.Name+"="+value)
			case !strings.Contains(value, " "): // FLAGS is split at spaces, so the Makefile set any other
				flags = append(flags, "-"+name+"="+value)
			}
		}
	}
	if flags != nil {
		options = append(options, "FLAGS="+strings.Join(flags, " "))
	}
	product := r.Product
	if i := slices.IndexFunc(options, func(s string) bool { return strings.HasPrefix(s, "PRODUCTS=") }); i >= 0 {
		if folder := strings.TrimPrefix(options[i], "PRODUCTS="); folderRE.MatchString(folder) && !hiddenRE.MatchString(folder) {
			product = shell.Arg(folder)
		} else {
			lacks = append(lacks, ownFolder)
		}
		options = slices.Delete(options, i, i+1)
	} else if c.Foreign && catalog.Find(product).Class == "" {
		lacks = append(lacks, ownFolder)
	}
	line = "raftrig " + product + commands
	for i, s := range options {
		v, ok := option.ParseVar(s)
		switch o := option.Lookup(v.Name); {
		case !ok || slices.Index(options, s) < i:
		case v.Value == "" || hiddenRE.MatchString(s) || o != nil && o.Group.Hidden:
			lacks = append(lacks, "the value of "+v.Name)
		default:
			line += " " + v.Name + "=" + shell.Arg(strings.ReplaceAll(v.Value, "\n", "; "))
		}
	}
	return line, lacks
}

const ownFolder = "the product's folder in place of its name"

// fleetLacks names the hosts that a run needs, unless they are this one.
func fleetLacks(r *record.Run) []string {
	switch c := r.Cluster; {
	case c.Foreign:
		return []string{"ENDPOINTS and the credentials of the existing cluster"}
	case c.Topology != "local" && (r.Conditions == nil || r.Conditions.Zones > 0):
		return []string{"a fleet with TOPOLOGY=" + c.Topology}
	}
	return nil
}

// Release returns the version of a run that had the default build, which a later raftrig may change.
func Release(r *record.Run) string {
	reported, own := r.Cluster.Versions[r.Product], strings.ToUpper(r.Product)
	selected := slices.ContainsFunc(r.Cluster.Options, func(s string) bool {
		v, _ := option.ParseVar(s)
		return slices.Contains([]string{option.SERVER_VERSION.String(), "SERVER_BIN", "SERVER_CMD", own + "_SERVER", own + "_VERSION"}, v.Name)
	})
	if selected || r.Cluster.Foreign || strings.Contains(reported, " replaced by ") {
		return ""
	}
	return catalog.Find(r.Product).Versions.Find(reported)
}
