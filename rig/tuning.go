package rig

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/tunable"
	"raftrig/internal/system/exit"
)

// try returns the user's TRY, or else the TUNABLE of a Makefile.
func (c *call) try() string {
	if slices.Contains(c.uses, option.TRY.String()) { // the Makefile has the name for something else
		return c.desc.Tunable
	}
	return cmp.Or(c.options.Text(option.TRY), c.desc.Tunable)
}

// extended returns the options to which a variant adds words. A plan cannot read the Makefile's values itself.
func (c *call) extended() []option.Key {
	keys := []option.Key{option.SERVER_FLAGS}
	if c.options.Command() != "tune" {
		return keys
	}
	settings, _ := tunable.Of(c.Name, c.try()) // checkTuning reports it
	for _, s := range settings {
		if s.Appends() && !option.In(s.Name(), keys...) {
			keys = append(keys, option.Named(s.Name()))
		}
	}
	return keys
}

// checkTuning refuses a search that could only measure noise, because its settings would not reach the servers.
func (c *call) checkTuning() error {
	if c.existing() {
		return exit.Usagef("ENDPOINTS names an existing cluster, but tune restarts the servers for every run: remove it, and give that cluster's settings to a test cluster")
	}
	settings, err := tunable.Of(c.Name, c.try())
	if err != nil {
		return UsageError{Err: err}
	}
	if c.try() == "" { // tests check the declared ones
		return nil
	}
	for _, s := range settings {
		if err := c.checkReaches(s); err != nil {
			return exit.Usagef("TRY: %v", err)
		}
	}
	return nil
}

func (c *call) checkReaches(s tunable.Setting) error {
	if s.IsLoad() {
		return nil
	}
	if s.IsSwitch() && slices.Contains(strings.Fields(c.options.Text(option.SERVER_FLAGS)), s.Name()) {
		return fmt.Errorf("the starting point has %s already: remove it from SERVER_FLAGS", s.Name())
	}
	if !s.IsFlag() && !c.inConfig(c.ctx, s.Name()) {
		problems, err := option.Selection{Products: []option.Product{c.selected()}}.Check([]option.Var{{Name: s.Name(), Value: s.Values[0]}})
		switch {
		case err != nil:
			return err
		case problems != nil && problems[0].Unknown:
			return fmt.Errorf("%w (for the servers' environment, write %s%s)", problems[0], option.ServerEnv, s.Name())
		case problems != nil:
			return problems[0]
		}
	}
	start, reaches := c.launch(), false
	for _, value := range s.Values {
		options, _ := tunable.Options(c.options, tunable.Change{Setting: s, Value: value})
		with, err := c.with(options...)
		if err != nil {
			return err
		}
		if _, err := with.template(); err != nil {
			return err
		}
		reaches = reaches || with.launch() != start
	}
	switch {
	case reaches:
		return nil
	case s.IsFlag() && c.ignores(option.SERVER_FLAGS.String()):
		return fmt.Errorf("%s ignores flags: add $(call split,$(SERVER_FLAGS)) to SERVER_CMD in its Makefile", c.Name)
	}
	return fmt.Errorf("no value of %s changes how %s is started: give other values, or use it in SERVER_CMD or SERVER_CONFIG", s.Name(), c.Name)
}

// launch returns a text that differs if the servers, a process beside them or the client get other settings.
func (c *call) launch() string {
	config, _ := c.template()
	variables, _ := c.optionsIn(config) // a start reports both errors
	return fmt.Sprint(strings.Join(slices.Concat(c.desc.Server.Command, c.desc.Sidecar.Command, c.desc.Client.Flags), "\x00"), config, variables)
}
