package rig

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/hint"
)

// call is one command of a product under way.
type call struct {
	*Product
	*description
	Streams
	ctx     context.Context
	options option.Set
}

func (p *Product) call(ctx context.Context, s Streams) (*call, error) {
	d, err := p.describe(ctx)
	if err != nil {
		return nil, err
	}
	return &call{p, d, s, ctx, p.optionsWith(d)}, nil
}

// callFor is call with the options as a command reads them.
func (p *Product) callFor(ctx context.Context, s Streams, command string) (*call, error) {
	c, err := p.call(ctx, s)
	if err == nil {
		c.options = c.options.For(command)
	}
	return c, err
}

// with returns the same command with further options.
func (c *call) with(options ...string) (*call, error) {
	p, err := c.With(options...)
	if err != nil {
		return nil, err
	}
	return p.callFor(c.ctx, c.Streams, c.options.Command())
}

func (c *call) out() string { return cmp.Or(c.options.Text(option.OUT), "results/"+c.Name) }

// env passes the options to a program, and that this product needs no further build.
func (c *call) env() []string {
	return append(option.Strings(c.vars), c.origins().Env(), OwnEnv(c.own...), builtEnv+"="+c.Folder, hint.ProductEnv+"="+c.Argument())
}

// hosts returns the product's hosts, of which each request takes its usual ones.
func (c *call) hosts() hosts {
	return hosts{root: c.Root, product: c.Name, env: c.env(), reporter: control.Reporter{Origins: c.origins()}, lease: c.held}
}

// nodes returns the hosts that NODES selects.
func (c *call) nodes() hosts { return c.hosts().only(control.Selection(c.options.Text(option.NODES))) }

// everywhere runs a program on every node.
func (c *call) everywhere(argv ...string) error {
	return c.hosts().only(control.AllNodes).exec(c.ctx, c.Streams, argv...)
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
	if (target == "measurer" || target == "buildable") && c.desc.Missing == "" && !c.existing() {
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
			return "", buildError(c.ctx, err)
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
func (c *call) existing() bool { return c.options.Has(option.ENDPOINTS) }

// delegate leaves a command to the Makefile.
func (c *call) delegate(target string) error {
	root, err := c.makeRoot()
	if err != nil {
		return err
	}
	args, env := append(assignments(c.vars), target, "RAFTRIG_ROOT="+root), []string(nil)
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
		return output(c.ctx, command{argv: []string{c.desc.Client.Program, "knobs"}, dir: c.Root})
	})
	return strings.Fields(out), err
}

// knobs returns those that are set, as NAME=value, without the excepted ones. A knob
// that was given explicitly and that the client lacks is an error.
func (c *call) knobs(except ...option.Key) ([]string, error) {
	names, err := c.knobNames()
	if err != nil {
		return nil, err
	}
	for _, v := range c.vars {
		if v.Value != "" && v.String() != option.READS.Is(0) && !slices.Contains(names, v.Name) && !slices.Contains(c.uses, v.Name) && option.IsKnob(v.Name) {
			return nil, exit.Usagef("%s: the client of %s does not support this option", v.Name, c.Name)
		}
	}
	var knobs []string
	for _, name := range names {
		value := c.options.Text(option.Named(name))
		if !option.IsKnob(name) { // a client's own knob may have any name
			value = c.options.From().Text(option.Named(name))
		}
		if o := option.Lookup(name); o != nil && o.Of(c.Name) && !o.ForValue(value).Of(c.Name) {
			continue // the value is for another product
		}
		if value != "" && !option.In(name, except...) {
			knobs = append(knobs, name+"="+value)
		}
	}
	return knobs, nil
}

// known refuses options that nothing would read.
func (c *call) known() error {
	problems, err := option.Selection{Products: []option.Product{c.selected()}}.Check(c.given)
	if err != nil {
		return UsageError{Err: err}
	}
	if i := slices.IndexFunc(problems, func(p option.Problem) bool { return p.Unknown && !c.inConfig(c.ctx, p.Name) }); i >= 0 {
		return UsageError{Err: problems[i]}
	}
	_, err = c.knobs()
	return err
}
