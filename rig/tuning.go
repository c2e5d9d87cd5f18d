package rig

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/option/tunable"
	"raftrig/internal/system/exit"
)

// tuning has the settings that the command tune varies.
type tuning struct {
	start *described
	// try is the user's TRY, or else the Makefile's TUNABLE. It is empty for the settings that a
	// built-in product declares.
	try string
}

func newTuning(d *described) tuning {
	if d.refersTo(option.TRY.String()) { // the Makefile has the name for something else
		return tuning{start: d, try: d.desc.Tunable}
	}
	return tuning{start: d, try: cmp.Or(d.options.Text(option.TRY), d.desc.Tunable)}
}

// appendedOptions returns the options to whose values a setting adds words, besides SERVER_FLAGS.
func (t tuning) appendedOptions() (keys []option.Key) {
	settings, _ := tunable.Of(t.start.name, t.try) // check reports it
	for _, s := range settings {
		if s.Appends() && !option.In(s.Name(), option.SERVER_FLAGS) && !option.In(s.Name(), keys...) {
			keys = append(keys, option.Named(s.Name()))
		}
	}
	return keys
}

// check refuses a search that could only measure noise, because its settings would not reach the servers.
func (t tuning) check(ctx context.Context) error {
	if existingCluster(t.start.options) {
		return option.About(option.ENDPOINTS, exit.Usagef("ENDPOINTS names an existing cluster, but tune restarts the servers for every run: remove it, and give that cluster's settings to a test cluster"))
	}
	settings, err := tunable.Of(t.start.name, t.try)
	if err != nil {
		return UsageError{Err: err}
	}
	if t.try == "" { // tests check the declared ones
		return nil
	}
	for _, s := range settings {
		if s.IsLoad() {
			continue
		}
		err := t.checkName(s)
		if err == nil {
			err = t.checkEffect(ctx, s)
		}
		if err != nil {
			return exit.Usagef("TRY: %v", err)
		}
	}
	return nil
}

// checkName refuses a switch that is on already, and a variable that nothing reads.
func (t tuning) checkName(s tunable.Setting) error {
	if s.IsSwitch() && slices.Contains(strings.Fields(t.start.options.Text(option.SERVER_FLAGS)), s.Name()) {
		return fmt.Errorf("the starting point has %s already: remove it from SERVER_FLAGS", s.Name())
	}
	if s.IsFlag() || t.start.template().uses(s.Name()) {
		return nil
	}
	problems, err := option.Selection{Products: []option.Product{t.start.forOptions()}}.Check([]option.Var{{Name: s.Name(), Value: s.Values[0]}})
	switch {
	case err != nil || problems == nil:
		return err
	case problems[0].Unknown:
		return fmt.Errorf("%w (for the servers' environment, write %s%s)", problems[0], option.ServerEnv, s.Name())
	}
	return problems[0]
}

// checkEffect describes the product with each value of a setting, of which one must change the start.
func (t tuning) checkEffect(ctx context.Context, s tunable.Setting) error {
	before, changed := launchFingerprint(ctx, t.start), false
	for _, value := range s.Values {
		options, _ := tunable.Options(t.start.options, tunable.Change{Setting: s, Value: value})
		variant, err := t.start.with(ctx, options...)
		if err != nil {
			return err
		}
		if _, err := variant.readTemplate(); err != nil {
			return err
		}
		changed = changed || launchFingerprint(ctx, variant) != before
	}
	switch {
	case changed:
		return nil
	case s.IsFlag() && newServerOptions(ctx, t.start).ignores(option.SERVER_FLAGS.String()):
		return fmt.Errorf("%s ignores flags: add $(call split,$(SERVER_FLAGS)) to SERVER_CMD in its Makefile", t.start.name)
	}
	return fmt.Errorf("no value of %s changes how %s is started: give other values, or use it in SERVER_CMD or SERVER_CONFIG", s.Name(), t.start.name)
}

// launchFingerprint returns a text that differs if the servers, their sidecar or the client get other settings.
func launchFingerprint(ctx context.Context, d *described) string {
	config := d.template()
	values, _ := d.variableValues(ctx, config.variables()) // a start reports the error
	words := slices.Concat(d.desc.Server.Command, d.desc.Sidecar.Command, d.desc.Sidecar.Ready, d.desc.Client.Flags)
	return fmt.Sprint(strings.Join(words, "\x00"), config, values)
}
