package rig

import (
	"context"
	"slices"
	"strings"
	"sync"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/rig/internal/describe"
)

// serverOptions knows which options reach a product's servers. One may be lost because the
// Makefile does not pass it on, or because the servers' configuration file replaces it.
type serverOptions struct {
	product identity
	desc    *describe.Description
	line    commandLine
	options option.Set
	// template and takesFlags are functions because most questions require neither the file nor
	// another run of make.
	template   func() template
	takesFlags func() bool
}

func newServerOptions(ctx context.Context, d *described) serverOptions {
	return serverOptions{
		product: d.identity, desc: d.desc, line: d.line, options: d.options, template: d.template,
		takesFlags: sync.OnceValue(func() bool { return passesServerFlags(ctx, d) }),
	}
}

// passesServerFlags reports whether the Makefile uses SERVER_FLAGS. It may do so in a file that it
// includes, so a marker is passed and then looked for in the servers' command.
func passesServerFlags(ctx context.Context, d *described) bool {
	if declaresOption(d.identity, option.SERVER_FLAGS.String()) {
		return true
	}
	const marker = "-raftrig-probe"
	marked, err := d.with(ctx, option.SERVER_FLAGS.Is(marker))
	return err != nil || marked.desc.Server.Mentions(marker) // the command reports the error
}

// declaresOption reports whether the Makefile's text alone shows that the servers take an option or variable.
func declaresOption(product identity, name string) bool {
	switch {
	case product.refersTo(name):
		return true
	case option.Lookup(name) == nil:
		return false
	}
	return product.builtIn() || product.refersTo("NODE_FLAGS") && name != option.SERVER_FLAGS.String()
}

// takes implements [Product.Takes].
func (o serverOptions) takes(name string) bool {
	switch {
	case declaresOption(o.product, name):
		return true
	case option.Lookup(name) == nil:
		return o.template().uses(name)
	case name == option.SERVER_FLAGS.String():
		return o.takesFlags()
	case o.template().uses(name):
		return true
	case slices.Contains(o.desc.Server.Command, "--durable"): // an included file has added NODE_FLAGS
		return true
	case name == option.DATA_DIR.String():
		return o.desc.Server.Mentions(o.desc.Server.Data) || managesData(o.desc, o.template())
	}
	return name == option.DURABLE.String() && (o.desc.Capabilities.Durabilities != nil || o.desc.HTTP)
}

// refuseUntaken fails if the command line has an option that would not reach the servers.
func (o serverOptions) refuseUntaken() error {
	for _, required := range []struct {
		key    option.Key
		remedy string
	}{
		{option.DURABLE, "declare what it offers in its Makefile, as in DURABILITIES := synced"},
		{option.DATA_DIR, "name its data folder as $(data) in SERVER_CMD, or as {data} in SERVER_CONFIG"},
		{option.ELECTION_TIMEOUT, "omit it, or pass $(ELECTION_TIMEOUT) to the server in SERVER_CMD"},
	} {
		if !typedOptions(o.options).Has(required.key) || o.takes(required.key.String()) {
			continue
		}
		if o.desc.Capabilities.Library { // its server was written for raftrig
			required.remedy = "add $(NODE_FLAGS) to SERVER_CMD in its Makefile"
		}
		return exit.Usagef("%s does not take %s: %s", o.product.name, required.key, required.remedy)
	}
	return nil
}

// ignores reports whether an option does not reach the servers, or their own configuration replaces it.
func (o serverOptions) ignores(name string) bool {
	if name == option.SERVER_CONFIG.String() {
		return !o.desc.TakesConfig() && !o.product.refersTo(name)
	}
	return slices.Contains(o.desc.Server.Ignored, name) || slices.Contains(o.replacedByConfig(), name) ||
		name == option.SERVER_FLAGS.String() && !o.takesFlags()
}

// replacedByConfig lists the options that reach the servers only through a placeholder which their file lacks.
func (o serverOptions) replacedByConfig() (names []string) {
	t := o.template()
	for _, placeholders := range o.desc.Config.Replaces {
		if !slices.ContainsFunc(placeholders, t.uses) {
			names = append(names, placeholders[0])
		}
	}
	return names
}

// movesData reports whether the user's flags or configuration put the nodes' data outside their folders.
func (o serverOptions) movesData() bool {
	flags := o.options.Text(option.SERVER_FLAGS)
	staysInside := o.desc.Server.Ignored == nil && (strings.Contains(flags, "{dir}") || strings.Contains(flags, "{memory}"))
	return o.desc.Server.FlagsMoveData && !staysInside && o.takesFlags()
}

// warnings say how the servers will differ from what the user's options suggest.
func (o serverOptions) warnings() (warnings []string) {
	if replaced := o.setByUser(o.replacedByConfig()...); len(replaced) > 0 {
		warnings = append(warnings, "ignores "+strings.Join(replaced, ", ")+": put the settings in its SERVER_CONFIG")
	}
	if flags := option.SERVER_FLAGS.String(); len(o.setByUser(flags)) > 0 && o.ignores(flags) {
		warnings = append(warnings, "ignores SERVER_FLAGS: add $(call split,$(SERVER_FLAGS)) to SERVER_CMD in its Makefile")
	}
	if ignored := o.setByUser(o.desc.Server.Ignored...); len(ignored) > 0 {
		warnings = append(warnings, "has its own configuration file, and ignores "+strings.Join(ignored, ", "))
	}
	if o.movesData() {
		warnings = append(warnings, "has its own data directory, which clean does not know and later clusters may reuse: remove it yourself")
	}
	return warnings
}

// setByUser returns those of some options that have a value from the user.
func (o serverOptions) setByUser(names ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		v := option.Var{Name: name, Value: userOptions(o.options).ByName(name)}
		return v.Value == "" || o.line.isAutomatic(v)
	})
}

// recorded returns record.Cluster.Options: those with which the user could start the same servers
// again. The Makefile's defaults are not among them, nor are options without effect.
func (o serverOptions) recorded() []string {
	names := slices.Concat(option.Names(), o.product.uses, []string{"SERVER_BIN", "SERVER_CMD"})
	config := o.template()
	for _, v := range slices.Concat(option.ParseVars(o.desc.Server.Env), o.line.canonical) {
		if strings.HasPrefix(v.Name, option.ServerEnv) || config.uses(v.Name) {
			names = append(names, v.Name)
		}
	}
	recorded := []string{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		key := option.Named(name)
		v := o.options.Get(key)
		if v.Value == "" || v.Value != userOptions(o.options).Text(key) || !o.affectsStart(v) || o.ignores(name) {
			continue
		}
		if !v.Shareable() || option.Lookup(name) == nil && !o.options.Given(key) { // records are published
			v.Value = ""
		}
		recorded = append(recorded, v.String())
	}
	if argument := o.product.argument(); argument != o.product.name {
		recorded = append(recorded, option.PRODUCTS.Is(argument))
	}
	return recorded
}

// affectsStart reports whether a value that the user has set affects the servers' start.
func (o serverOptions) affectsStart(v option.Value) bool {
	row, typed := option.Lookup(v.Name), v.Origin.Source == option.CommandLine
	switch {
	case row == nil: // the environment has many variables that a Makefile merely mentions
		return v.Origin.Source != option.Environment
	case row.Group.Hidden:
		return typed
	case option.In(v.Name, option.DURABLE, option.DATA_DIR, option.ELECTION_TIMEOUT):
		return o.takes(v.Name)
	}
	return !row.Group.PerCall && row.AppliesTo("up") && (row.Of(o.product.name) || typed || o.product.refersTo(v.Name))
}
