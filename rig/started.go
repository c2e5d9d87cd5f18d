package rig

import (
	"encoding/json"
	"slices"
	"strings"

	"raftrig/internal/option"
)

// serverOptions returns record.Cluster.Options as JSON. The Makefile's defaults are not among them,
// nor are options without effect.
func (c *call) serverOptions() string {
	options := []string{}
	names := slices.Concat(option.Names(), c.uses, []string{"SERVER_BIN", "SERVER_CMD"})
	config, _ := c.template() // the start has reported its error
	for _, v := range slices.Concat(option.ParseVars(c.desc.Server.Env), c.vars) {
		if strings.HasPrefix(v.Name, option.ServerEnv) || config.uses(v.Name) {
			names = append(names, v.Name)
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		key := option.Named(name)
		v := c.options.Get(key)
		if v.Value == "" || v.Value != c.byUser().Text(key) || !c.startsServers(v) || c.ignores(name) {
			continue
		}
		if !v.Shareable() || option.Lookup(name) == nil && !c.options.Given(key) { // records are published
			v.Value = ""
		}
		options = append(options, v.String())
	}
	text, _ := json.Marshal(append(options, c.folderOption()...))
	return string(text)
}

// startsServers reports whether a value that the user has set affects the servers' start.
func (c *call) startsServers(v option.Value) bool {
	o, given, used := option.Lookup(v.Name), v.Origin.Source == option.CommandLine, slices.Contains(c.uses, v.Name)
	switch {
	case o == nil: // the environment has many variables that a Makefile merely mentions
		return v.Origin.Source != option.Environment
	case o.Group.Hidden:
		return given
	case option.In(v.Name, option.DURABLE, option.DATA_DIR, option.ELECTION_TIMEOUT):
		return c.Takes(c.ctx, v.Name)
	}
	return !o.Group.PerCall && o.AppliesTo("up") && (o.Of(c.Name) || given || used)
}
