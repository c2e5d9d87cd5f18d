package engine

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/record"
)

// Settings returns the options on which the results of runs depend, as sorted NAME=value,
// wherever they were set. They are the knobs and the cluster's location, and with servers
// also all that applies to starting and loading it. Builds are left to the records, except
// for SERVER_VERSION. A journal is compared with this list, so another form of it needs another journal format.
func (e *Engine) Settings(servers bool) []string {
	values := map[string]string{}
	set := func(name, value string) {
		if o := option.Lookup(name); o != nil {
			if canonical, err := o.Parse(value); err == nil {
				value = canonical
			}
		}
		if name == option.SERVER_FLAGS.String() && option.FlagsOf(e.Name, value) != value {
			if value = option.FlagsOf(e.Name, value); value != "" {
				value = e.Name + "@" + value // a plan pools the settings of its products
			}
		}
		values[name] = value
	}
	// fleet reads these only from .env; elsewhere they are options for creating a fleet.
	stored := func(name string) bool { return option.In(name, option.TOPOLOGY, option.RTT) || name == "DELAY" }
	for _, v := range e.Product.Options().Written(option.Environment) {
		if o := option.Lookup(v.Name); o != nil && !o.Group.Hidden && !stored(v.Name) && e.affects(v.Name, servers) {
			set(v.Name, v.Value)
		}
	}
	for _, v := range e.Product.Options().Written(option.EnvFile, option.PrivateFleet) {
		if c := new(record.Conditions); v.Name == option.EMULATION.String() && json.Unmarshal([]byte(v.Value), c) == nil {
			for _, requested := range c.Options() { // and not what was measured
				v, _ := option.ParseVar(requested)
				set(v.Name, v.Value)
			}
			continue
		}
		if option.Lookup(v.Name) == nil && !stored(v.Name) { // the user's own, which may be a secret
			v.Value = fmt.Sprintf("sha256:%.4x", sha256.Sum256([]byte(v.Value)))
		}
		if e.affects(v.Name, servers) {
			set(v.Name, v.Value)
		}
	}
	for _, v := range e.Product.Options().Written(option.CommandLine) {
		if !stored(v.Name) && e.affects(v.Name, servers) {
			set(v.Name, v.Value)
		}
	}
	for _, v := range option.ParseVars(e.Knobs) {
		if o := option.Lookup(v.Name); o == nil || o.Group != option.Build && o.Group != option.Control || v.Name == option.SERVER_VERSION.String() {
			set(v.Name, v.Value)
		}
	}
	var all []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != "" {
			all = append(all, name+"="+values[name])
		}
	}
	return all
}

// SetPerCommand are the options that the engine sets itself for the commands that it runs.
var SetPerCommand = []option.Key{option.OUT, option.SIG, option.NODES, option.REPEATS}

// affects reports whether an option that is not a knob belongs to Settings.
func (e *Engine) affects(name string, servers bool) bool {
	o := option.Lookup(name)
	switch {
	case strings.HasPrefix(name, "SSH_") || strings.HasPrefix(name, "RAFTRIG_") || option.In(name, option.REMOTE_DIR, option.NETNS, option.NODE_RTT):
		return false
	case option.In(name, option.CLUSTER, option.NON_VOTERS, option.SPARES): // a running cluster keeps them
		return servers
	case option.In(name, option.ENDPOINTS, option.RTT) || name == "DELAY" || o != nil && o.Group == option.Fleet:
		return true
	case !servers || o != nil && o.PerRun || option.In(name, SetPerCommand...):
		return false
	case o == nil || !o.Of(e.Name):
		return slices.Contains(e.Product.Uses(), name)
	}
	return name == option.SERVER_VERSION.String() || slices.Contains([]*option.Group{option.Load, option.Server, option.Products, option.Makefile}, o.Group)
}
