package rig

import (
	"context"
	"os"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
)

// takesFlags reports whether the Makefile uses SERVER_FLAGS, itself or in a file that it includes.
func (p *Product) takesFlags(ctx context.Context) bool {
	if catalog.Find(p.Name).Class != "" || slices.Contains(p.uses, option.SERVER_FLAGS.String()) {
		return true
	}
	const probe = "-raftrig-probe"
	with, err := p.With(option.SERVER_FLAGS.Is(probe))
	if err != nil {
		return true // the command reports it
	}
	d, err := with.describe(ctx)
	return err != nil || d.desc.Server.Mentions(probe)
}

// ignores reports whether an option does not reach the servers, or their own configuration replaces it.
func (c *call) ignores(name string) bool {
	if name == option.SERVER_CONFIG.String() {
		return !c.desc.TakesConfig() && !slices.Contains(c.uses, name)
	}
	return slices.Contains(c.desc.Server.Ignored, name) || slices.Contains(c.replacedByConfig(), name) || name == option.SERVER_FLAGS.String() && !c.takesFlags(c.ctx)
}

// movesData reports whether the user's flags or configuration put the nodes' data outside their folders.
func (c *call) movesData() bool {
	flags := c.options.Text(option.SERVER_FLAGS)
	inside := c.desc.Server.Ignored == nil && (strings.Contains(flags, "{dir}") || strings.Contains(flags, "{memory}"))
	return c.desc.Server.FlagsMoveData && !inside && c.takesFlags(c.ctx)
}

// ownEnv has Product.own for the programs that a command runs, one option per line.
const ownEnv = "RAFTRIG_OWN_OPTIONS"

// WithOwn is With for options that a command has chosen, and not its user. No warning names them.
func (p *Product) WithOwn(options ...string) (*Product, error) {
	q, err := p.With(options...)
	if err == nil {
		q.own = slices.Concat(p.own, options)
	}
	return q, err
}

// OwnEnv returns the variable that tells another raftrig which of its options are those of WithOwn.
func OwnEnv(options ...string) string {
	return ownEnv + "=" + strings.Join(slices.Concat(inheritedOwn(), options), "\n")
}

func inheritedOwn() []string {
	return strings.FieldsFunc(os.Getenv(ownEnv), func(r rune) bool { return r == '\n' })
}

// setByUser returns those of some options that have a value from the user.
func (c *call) setByUser(names []string) []string {
	own := slices.Concat(inheritedOwn(), c.own)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		value := c.byUser().ByName(name)
		return value == "" || slices.Contains(own, name+"="+value)
	})
}

// warnOfIgnored says how the servers will differ from what the user's options suggest.
func (c *call) warnOfIgnored() {
	warn := func(applies bool, text string) {
		if applies {
			c.note("%s%s", terminal.WarningLabel(c.Name), text)
		}
	}
	replaced, ignored := c.setByUser(c.replacedByConfig()), c.setByUser(c.desc.Server.Ignored)
	flags := option.SERVER_FLAGS.String()
	warn(len(replaced) > 0, "ignores "+strings.Join(replaced, ", ")+": put the settings in its SERVER_CONFIG")
	warn(len(c.setByUser([]string{flags})) > 0 && c.ignores(flags), "ignores SERVER_FLAGS: add $(call split,$(SERVER_FLAGS)) to SERVER_CMD in its Makefile")
	warn(len(ignored) > 0, "has its own configuration file, and ignores "+strings.Join(ignored, ", "))
	warn(c.movesData(), "has its own data directory, which clean does not know and later clusters may reuse: remove it yourself")
}
