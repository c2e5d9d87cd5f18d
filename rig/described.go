package rig

import (
	"cmp"
	"context"
	"errors"
	"maps"

	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/text/hint"
	"raftrig/rig/internal/describe"
)

// described is a product with one set of options, and its description for them. It is an immutable
// value, from which the other parts of this package take their input.
type described struct {
	identity
	line commandLine
	desc *describe.Description
	// options has those of all sources, as the current command reads them.
	options option.Set

	// settings has the options of all sources but the command line, as they were when make ran.
	settings option.Set
	// defaultDurability was chosen for lack of DURABLE. It is empty if there was no need.
	defaultDurability string
	describer         *describer
}

// forCommand returns the product with the options as a command reads them. Commands differ in
// what they take from .env and the environment.
func (d *described) forCommand(command string) *described {
	other := *d
	other.options = d.options.For(command)
	return &other
}

// with describes the product again with further options.
func (d *described) with(ctx context.Context, options ...string) (*described, error) {
	line, err := d.line.with(d.forOptions(), options...)
	if err != nil {
		return nil, err
	}
	other, err := d.describer.describe(ctx, line)
	if err != nil {
		return nil, err
	}
	return other.forCommand(d.options.Command()), nil
}

// withLine replaces the command line and keeps the description, for options that are only passed on.
func (d *described) withLine(line commandLine) *described {
	other := *d
	other.line = line
	other.options = d.settings.Add(option.CommandLine, line.canonical...).For(d.options.Command())
	return &other
}

// outFolder is where the records go. It counts from the root.
func (d *described) outFolder() string { return cmp.Or(d.options.Text(option.OUT), "results/"+d.name) }

// env passes the options to a program, and tells it that this product requires no further build.
func (d *described) env() []string {
	return append(option.Strings(d.line.canonical), d.origins().Env(), OwnEnv(d.line.automatic...), builtEnv+"="+d.folder, hint.ProductEnv+"="+d.argument())
}

// origins says where the options are set that were not typed. Of a Makefile's, only those of the
// user's own count.
func (d *described) origins() terminal.Origins {
	origins := d.options.Origins(option.ProductMakefile)
	maps.DeleteFunc(origins, func(name, _ string) bool { return !d.refersTo(name) || !option.Lookup(name).Group.PerCall })
	maps.Copy(origins, d.options.Origins(option.EnvFile, option.Environment))
	return origins
}

// withOrigins adds to a usage error where the options that it names were set.
func (d *described) withOrigins(err error) error {
	if errors.As(err, new(UsageError)) {
		return d.origins().Locate(err)
	}
	return err
}
