package raftrigcmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/rig"
)

// typedOptions returns the options of the command line, as they were written.
func typedOptions(options option.Set) []option.Var { return options.Written(option.CommandLine) }

// passedOn returns them as NAME=value, for another program or a product.
func passedOn(options option.Set, except ...option.Key) []string {
	return option.Strings(typedOptions(options.Without(except...)))
}

// checkedOptions are a command line's options, together with those of the environment and the files.
type checkedOptions struct {
	options  option.Set
	warnings []string
	// productVariables are those of the selected products' Makefiles, which .env may set too.
	productVariables []string
	// serverOptions were typed, and have an effect only if client starts a cluster.
	serverOptions []string
}

// read replaces all options that were not typed with what the environment and the files have.
func (c *checkedOptions) read(w rig.Workspace) error {
	stored, warnings, err := w.Stored(option.Product{Uses: c.productVariables})
	c.options, c.warnings = stored.Add(option.CommandLine, typedOptions(c.options)...), warnings
	return err
}

// refuseServerOptions is for a client whose cluster is already up.
func (c *checkedOptions) refuseServerOptions() error {
	if len(c.serverOptions) == 0 {
		return nil
	}
	return exit.Usagef("%s does not apply to client on a cluster that was already started: give it to up, or stop the cluster first", c.serverOptions[0])
}

// optionChecker validates options against the commands and the products that are to read them.
type optionChecker struct {
	workspace rig.Workspace
	products  productOpener
	// dashed are the spellings of the options that were typed as --name.
	dashed map[string]string
}

// check reads the stored options, and validates all for the goals. With an error, it returns those
// that it has read, whose origins the message may name.
func (o optionChecker) check(ctx context.Context, goals []goal, typed option.Set) (checkedOptions, error) {
	c := checkedOptions{options: typed}
	selection, err := o.read(ctx, goals, &c)
	if err != nil {
		return c, err
	}
	for _, v := range c.options.Overridden() {
		os.Unsetenv(v.Name) // fleet takes its environment for a command line
		c.warnings = append(c.warnings, overriddenWarning(v))
	}
	c.warnings = append(c.warnings, option.Ambiguities(c.options.Written(option.EnvFile, option.CommandLine))...)
	if c.serverOptions, err = o.validate(ctx, goals, selection, c.options); err != nil {
		return c, rig.UsageError{Err: err}
	}
	return c, nil
}

// read adds the stored options to c, and returns the commands and products that the goals select.
func (o optionChecker) read(ctx context.Context, goals []goal, c *checkedOptions) (selection option.Selection, err error) {
	if slices.ContainsFunc(goals, func(g goal) bool { return g.command != "version" }) {
		err = c.read(o.workspace)
	}
	if err == nil && slices.ContainsFunc(goals, goal.writesEnv) {
		err = option.CheckEnvWritable(o.workspace.EnvFiles()[0])
	}
	if err != nil {
		return selection, rig.UsageError{Err: err}
	}
	for _, g := range goals {
		selection.Commands = append(selection.Commands, g.command)
		products, err := o.products.ofGoal(ctx, c.options, g)
		if err != nil {
			return selection, err
		}
		for _, p := range products {
			selection.Products = append(selection.Products, option.Product{Name: p.Name, Uses: p.Uses()})
			c.productVariables = append(c.productVariables, p.Uses()...)
		}
	}
	// The file may have selected the products, whose own variables may show that it is raftrig's.
	if c.productVariables != nil {
		err = c.read(o.workspace)
	}
	return selection, err
}

// validate returns the first problem, or else the options that only a temporary cluster can use.
func (o optionChecker) validate(ctx context.Context, goals []goal, selection option.Selection, options option.Set) (serverOptions []string, err error) {
	problems, err := selection.Check(typedOptions(options))
	if err == nil {
		err = selection.CheckRelease(options.Text(option.SERVER_VERSION))
	}
	for _, g := range goals {
		options := options.For(g.command)
		err = cmp.Or(err, options.CheckRefusals())
	}
	if err != nil {
		return nil, err
	}
	release := options.From(option.CommandLine).Text(option.SERVER_VERSION)
	for _, problem := range append(problems, selection.UnusedRelease(release)...) {
		takesIt := func(g goal) bool { return g.product != nil && g.product.Takes(ctx, problem.Name) }
		switch {
		case problem.Unknown && slices.ContainsFunc(goals, takesIt):
		case problem.Unknown && o.dashed[problem.Name] != "":
			return nil, option.UnknownDashed(o.dashed[problem.Name])
		case problem.ForTemporary:
			serverOptions = append(serverOptions, problem.Name)
		default:
			return nil, problem
		}
	}
	return serverOptions, nil
}

func overriddenWarning(v option.Value) string {
	return fmt.Sprintf("%s in %s overrides the environment: to replace it give %[1]s on the command line", v.Name, v.Origin)
}
