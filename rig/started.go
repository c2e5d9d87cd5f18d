package rig

import (
	"encoding/json"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/text/secret"
)

// serverOptions returns record.Cluster.Options as JSON. The Makefile's defaults are not among them,
// nor are options without effect.
func (c *call) serverOptions() string {
	file, _, _ := option.Product{Name: c.Name, Uses: c.uses}.ReadEnv(c.EnvFiles()...) // make has reported a bad file
	options := []string{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(option.Names(), c.uses, []string{"SERVER_BIN", "SERVER_CMD"})))) {
		o, v := option.Lookup(name), option.Var{Name: name, Value: c.value(name)}
		_, given := c.explicit(name)
		set := given || slices.ContainsFunc(file, func(x option.Var) bool { return x.Name == name }) || o != nil && !o.Group.Hidden && c.getenv(name) == v.Value
		if v.Value == "" || !set || c.ignores(name) || o != nil && !(!o.Group.PerCall && o.AppliesTo("up") && (o.Of(c.Name) || given || slices.Contains(c.uses, name))) {
			continue
		}
		if slices.Contains([]string{"DURABLE", "DATA_DIR", "ELECTION_TIMEOUT"}, name) && !c.Takes(c.ctx, name) {
			continue
		}
		if secret.Possible(v.String()) || o == nil && !given { // records are published
			v.Value = ""
		}
		options = append(options, v.String())
	}
	text, _ := json.Marshal(append(options, c.folderOption()...))
	return string(text)
}
