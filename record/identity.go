package record

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/text/secret"
)

// Identity is all that decides the figures of a run but its target, the rate or
// the number of threads: values by name. A name with a dot belongs to a group of
// Columns, of which every product and host has its own: "server.max-append".
// What is not known is not there.
type Identity map[string]string

// ElectionTimeout is the name of that setting with all servers: how long after the
// leader's last word no node stands for election.
const ElectionTimeout = "election-timeout"

// Columns of an Identity, in the order in which they are shown: names without a
// group, and groups.
var Columns, scopes = func() (columns []string, scopes map[string]Scope) {
	scopes = map[string]Scope{}
	for _, s := range settings {
		if scopes[s.key] = s.scope; s.key != "" && !strings.Contains(s.key, ".") {
			columns = append(columns, s.key)
		}
	}
	return columns, scopes
}()

// Groups of Columns.
var Groups = []string{"client", "host", "server", "build"}

// Tested says whether a column is of what a run puts to the test, which is what
// one compares; the others are how it did.
func Tested(column string) bool {
	return slices.Contains([]string{"version", "program", "server", "build"}, column)
}

// Identity of the run.
func (r *Run) Identity() Identity {
	c, id := r.Cluster, make(Identity, 100)
	id.add("client", r.Knobs.Product)
	for _, s := range settings {
		if s.key != "" && s.read != nil {
			id[s.key] = cmp.Or(settingText(s.read(r)), id[s.key])
		}
	}
	hosts, server, build := []of{{"client", r.Environment.facts()}}, []of(nil), []of(nil)
	for _, x := range r.Clients {
		if x.Host != nil {
			hosts = append(hosts, of{fmt.Sprintf("client %d", x.Number), x.Host.facts()})
		}
	}
	for _, n := range c.Nodes {
		name := fmt.Sprintf("node %d", n.ID)
		if n.Host != nil {
			hosts = append(hosts, of{name, n.Host.facts()})
		}
		if n.Err == "" {
			server, build = append(server, of{name, n.Settings}), append(build, of{name, n.Build})
		}
	}
	id.add("host", together(hosts))
	var disks []string // of nodes with hosts of their own
	for _, n := range c.Nodes {
		if n.Host != nil && n.DeviceModel != "" {
			disks = append(disks, n.DeviceModel)
		}
	}
	slices.Sort(disks)
	id["host.data"] = cmp.Or(strings.Join(slices.Compact(disks), ", "), id["host.data"])
	id.add("server", together(server))
	id.normalize()
	parts := together(build)
	id["program"] = parts["program"]
	delete(parts, "program")
	id.add("build", parts)
	for name, value := range id {
		// One line, and no end of an entry within a group.
		if value = strings.ReplaceAll(oneLine(value), ";", ","); value == "" || value == unknown {
			delete(id, name)
		} else {
			id[name] = value
		}
	}
	return id
}

func (r *Run) nodesText() any {
	if n := len(r.Cluster.NonVoters()); n > 0 {
		return fmt.Sprintf("%d voting and %d non-voting", len(r.Cluster.Nodes)-n, n)
	}
	return len(r.Cluster.Nodes)
}

func (r *Run) topologyText() any {
	if r.Cluster.Emulated && r.Conditions != nil {
		return r.Cluster.Topology + " (emulated: " + r.Conditions.identity() + ")"
	}
	return fmt.Sprint(r.Cluster.Topology, when(r.Cluster.Emulated, unknownConditions))
}

func (id Identity) add(group string, values map[string]string) {
	for name, value := range values {
		id[group+"."+name] = value
	}
}

// of is what one host or node says.
type of struct {
	who    string
	values map[string]string
}

// together gives the values that all agree on, and for the others who says what.
func together(all []of) map[string]string {
	merged := map[string]string{}
	for _, x := range all {
		for name := range x.values {
			if _, done := merged[name]; done {
				continue
			}
			value := func(y of) string { return cmp.Or(y.values[name], unknown) }
			merged[name] = value(x)
			if !slices.ContainsFunc(all, func(y of) bool { return value(y) != value(x) }) {
				continue
			}
			var words []string
			for _, y := range all {
				words = append(words, y.who+" "+value(y))
			}
			merged[name] = strings.Join(words, ", ")
		}
	}
	return merged
}

// Column gives a column's value, a group's as "a=1; b=2"; empty when nothing of
// it is known.
func (id Identity) Column(column string) string {
	if !slices.Contains(Groups, column) {
		return id[column]
	}
	var words []string
	for _, name := range slices.Sorted(maps.Keys(id)) {
		if rest, ok := strings.CutPrefix(name, column+"."); ok {
			words = append(words, rest+"="+id[name])
		}
	}
	return strings.Join(words, "; ")
}

// SetColumn takes what Column gave.
func (id Identity) SetColumn(column, value string) {
	if !slices.Contains(Groups, column) {
		if value != "" {
			id[column] = value
		}
		return
	}
	for word := range strings.SplitSeq(value, "; ") {
		if name, value, ok := strings.Cut(word, "="); ok && value != "" {
			id[column+"."+name] = secret.Setting(name, value) // older releases wrote secrets
		}
	}
	id.dropIgnored()
	id.normalize()
}

// Difference is a name for which two runs have not the same value, or not both a
// known one.
type Difference struct{ Name, A, B string }

// Column that the name is in.
func (d Difference) Column() string {
	column, _, _ := strings.Cut(d.Name, ".")
	return column
}

func (d Difference) String() string {
	absent := cmp.Or(implied[d.Name], unknown)
	return fmt.Sprintf("%s is %s, not %s", d.Name, cmp.Or(d.B, absent), cmp.Or(d.A, absent))
}

// Differences of b from a, in the order of Columns. A value that only one of them
// knows is a difference; of what neither knows there is none.
func (id Identity) Differences(b Identity) []Difference {
	var all []Difference
	names := maps.Clone(id)
	maps.Copy(names, b)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if id[name] != b[name] {
			all = append(all, Difference{name, id[name], b[name]})
		}
	}
	slices.SortStableFunc(all, func(x, y Difference) int {
		return cmp.Compare(slices.Index(Columns, x.Column()), slices.Index(Columns, y.Column()))
	})
	return all
}

// Unknown are the columns of which nothing is known.
func (id Identity) Unknown() []string {
	return slices.DeleteFunc(slices.Clone(Columns), func(c string) bool { return id.Column(c) != "" })
}
