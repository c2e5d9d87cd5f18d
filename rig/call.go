package rig

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/text/typed"
)

// call is one command of a product under way.
type call struct {
	*Product
	*description
	Streams
	ctx context.Context
}

func (p *Product) call(ctx context.Context, s Streams) (*call, error) {
	d, err := p.describe(ctx)
	return &call{p, d, s, ctx}, err
}

// explicit returns an option that the caller has set.
func (p *Product) explicit(name string) (string, bool) {
	if i := slices.IndexFunc(p.vars, func(v option.Var) bool { return v.Name == name }); i >= 0 {
		return p.vars[i].Value, true
	}
	return "", false
}

// value returns an option as make would: from the caller, then .env or the Makefile,
// then the environment.
func (c *call) value(name string) string {
	value, ok := c.explicit(name)
	if name == "QUICK" { // elsewhere it is meant for choose and reproduce
		return value
	}
	if !ok {
		value, ok = c.values[name]
	}
	if !ok {
		value = c.getenv(name)
	}
	if name == "CHECK_READS" && slices.Contains(c.uses, name) && !strings.EqualFold(value, "linearizable") {
		return "" // an older Makefile has the name for something else
	}
	return value
}

// getenv returns the product's part of an option in the environment.
func (p *Product) getenv(name string) string {
	if name == option.ServerFlags {
		return option.FlagsOf(p.Name, option.Getenv(name))
	}
	return option.Getenv(name)
}

// on returns a boolean option.
func (c *call) on(name string) (bool, error) {
	on, err := typed.Bool(cmp.Or(c.value(name), "0"))
	if err != nil {
		return false, usagef("%s=%s: %v", name, c.value(name), err)
	}
	return on, nil
}

// flags turns pairs of flag and option into arguments, for the options that are set.
func (c *call) flags(pairs ...string) []string { return Flags(c.value, pairs...) }

// Flags turns pairs of flag and option name into arguments, for the options that have
// a value.
func Flags(value func(name string) string, pairs ...string) []string {
	var args []string
	for pair := range slices.Chunk(pairs, 2) {
		if v := value(pair[1]); v != "" {
			args = append(args, "-"+pair[0], v)
		}
	}
	return args
}

func (c *call) out() string { return cmp.Or(c.value("OUT"), "results/"+c.Name) }

// options are the caller's, resolved.
func (p *Product) options() []string {
	var all []string
	for _, v := range p.vars {
		all = append(all, v.String())
	}
	return all
}

// env passes the options to a program, and that this product needs no further build.
func (c *call) env() []string { return append(bequeath(c.options()), builtEnv+"="+c.Folder) }

// slowVerbs of fleet may be silent for seconds, and show no progress of their own.
var slowVerbs = map[string]string{"push": "copying the programs of", "start": "starting", "stop": "stopping"}

func (c *call) fleet(s Streams, args ...string) error {
	// A leased cluster ends with this process, so its client is interrupted and writes its record.
	leased := c.held != nil
	s.outlives = s.outlives && !leased
	if doing := slowVerbs[args[0]]; doing != "" {
		var end func()
		s, end = s.waiting(doing + " " + c.Name)
		defer end()
	}
	return s.run(c.ctx, command{argv: append([]string{c.Bin("fleet")}, args...), dir: c.Root, env: c.env(), cleansUp: leased || args[0] != "client", lease: c.held})
}

// nodes runs a verb of fleet on the selected nodes.
func (c *call) nodes(s Streams, verb string, args ...string) error {
	return c.fleet(s, slices.Concat([]string{verb, "-product", c.Name}, c.flags("nodes", "NODES"), args)...)
}

// everywhere runs a program on every node.
func (c *call) everywhere(argv ...string) error {
	return c.fleet(c.aside(), append([]string{"exec", "-product", c.Name, "-nodes", "all", "--"}, argv...)...)
}

func (c *call) printf(format string, args ...any) {
	if c.Stdout != nil {
		fmt.Fprintf(c.Stdout, format, args...)
	}
}

// once runs f unless it has succeeded under that key, and returns its result.
func (c *call) once(key string, f func() (string, error)) (string, error) {
	c.cache.Lock()
	result, done := c.cache.done[key]
	c.cache.Unlock()
	if done {
		return result, nil
	}
	result, err := f()
	if err == nil {
		c.cache.Lock()
		c.cache.done[key] = result
		c.cache.Unlock()
	}
	return result, err
}

// includes says which other build targets a target covers.
var includes = map[string][]string{
	"build":     buildTargets,
	"buildable": {"programs", "asker", "rig-tools"},
	"measurer":  {"programs", "asker", "rig-tools"},
	"programs":  {"asker", "rig-tools"},
	"asker":     {"rig-tools"},
}

// build has make build a target, once.
func (c *call) build(target string) error {
	if target == "" {
		return nil
	}
	if (target == "measurer" || target == "buildable") && c.word("missing") == "" && !c.existing() {
		target = "build" // the same, and then it covers all commands
	}
	_, err := c.once(target, func() (string, error) {
		root, err := c.makeRoot()
		if err != nil {
			return "", err
		}
		argv := makeArgs(c.Folder, append(assignments(c.vars), "RAFTRIG_ROOT="+root, "-o", "known", target)...)
		s, end := c.waiting("building " + c.Name)
		defer end()
		if err := s.make(c.ctx, command{argv: argv, dir: c.Root}); err != nil {
			return "", buildError(err)
		}
		c.cache.Lock()
		defer c.cache.Unlock()
		if target != "rig-tools" && target != "asker" {
			clear(c.cache.descriptions) // they may depend on what was built
			maps.DeleteFunc(c.cache.done, func(key, _ string) bool { return strings.HasPrefix(key, "push\x00") })
		}
		for _, other := range includes[target] {
			c.cache.done[other] = ""
		}
		return "", nil
	})
	return err
}

// existing reports whether the cluster is not raftrig's, so that no server is needed.
func (c *call) existing() bool { return c.value("ENDPOINTS") != "" }

// delegate leaves a command to the Makefile.
func (c *call) delegate(target string) error {
	args, env := append(assignments(c.vars), target), []string(nil)
	if c.fields != nil {
		root, err := c.makeRoot()
		if err != nil {
			return err
		}
		args = append(args, "RAFTRIG_ROOT="+root)
	}
	c.cache.Lock()
	_, built := c.cache.done["build"]
	c.cache.Unlock()
	if built {
		args, env = append(args, "-o", "known", "-o", "programs", "-o", "server"), []string{builtEnv + "=" + c.Folder}
	}
	streams, format := c.formatThroughMake(target)
	return streams.make(c.ctx, command{argv: makeArgs(c.Folder, append(args, format...)...), dir: c.Root, env: append(env, "RAFTRIG_GOALS=none"), lease: c.held})
}

// knobNames are the knobs that the product's client has.
func (c *call) knobNames() ([]string, error) {
	out, err := c.once("knobs", func() (string, error) {
		return output(c.ctx, command{argv: []string{c.word("client"), "knobs"}, dir: c.Root})
	})
	return strings.Fields(out), err
}

// knobs returns those that are set, as NAME=value, without the excepted ones. A knob
// that was given explicitly and that the client lacks is an error.
func (c *call) knobs(except ...string) ([]string, error) {
	names, err := c.knobNames()
	if err != nil {
		return nil, err
	}
	for _, v := range c.vars {
		if v.Value != "" && v.String() != "READS=0" && !slices.Contains(names, v.Name) && !slices.Contains(c.uses, v.Name) && option.IsKnob(v.Name) {
			return nil, usagef("%s: the client of %s does not support this option", v.Name, c.Name)
		}
	}
	var knobs []string
	for _, name := range names {
		if o := option.Lookup(name); o != nil && o.Of(c.Name) && !o.ForValue(c.value(name)).Of(c.Name) {
			continue // the value is for another product
		}
		if value := c.value(name); value != "" && !slices.Contains(except, name) {
			knobs = append(knobs, name+"="+value)
		}
	}
	return knobs, nil
}

// known refuses options that nothing would read.
func (c *call) known() error {
	problems, err := option.Selection{Products: []option.Product{{Name: c.Name, Uses: c.uses}}}.Check(c.given)
	if err != nil {
		return UsageError{err}
	}
	if i := slices.IndexFunc(problems, func(p option.Problem) bool { return p.Unknown }); i >= 0 {
		return UsageError{problems[i]}
	}
	_, err = c.knobs()
	return err
}
