package record

import (
	"maps"
	"slices"
	"strings"
)

// With a configuration file, etcd ignores its flags. Releases up to aefe450 recorded them anyway,
// and this one among them.
const configFile, ignoredFlag = "config-file", "unsafe-no-fsync"

// dropIgnored gives such a record the form that it has today.
func (c *Cluster) dropIgnored() {
	for _, n := range slices.Concat(c.Nodes, c.Joined) {
		if n.Settings[configFile] != "" && n.Settings[ignoredFlag] != "" {
			maps.DeleteFunc(n.Settings, func(name, _ string) bool { return name != configFile })
			n.Settings[Profile], c.Durable, c.Log = Custom, "", ""
		}
	}
}

// dropIgnored does the same for a row of a CSV file.
func (id Identity) dropIgnored() {
	if file := id["server."+configFile]; file != "" && id["server."+ignoredFlag] != "" {
		maps.DeleteFunc(id, func(name, _ string) bool { return name == "durable" || strings.HasPrefix(name, "server.") })
		id["server."+configFile], id[profileName] = file, Custom
	}
}
