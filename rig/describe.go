package rig

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"raftrig/internal/option"
	"raftrig/internal/option/derive"
	"raftrig/internal/system/exit"
	"raftrig/rig/internal/describe"
)

// describer asks make for a product's descriptions, and keeps them until the next build.
type describer struct {
	product identity

	// mu is held while make runs, so that concurrent commands do not ask for the same description.
	mu sync.Mutex
	// answers are kept by make's arguments.
	answers map[string]makeAnswer

	// templates has the text of each SERVER_CONFIG. It is read once, so that all clusters of a plan are alike.
	templates memo[string]
	// secretsLearned has the command lines whose secrets this process masks.
	secretsLearned memo[struct{}]
}

// makeAnswer is the result of one run of make.
type makeAnswer struct {
	desc *describe.Description
	// settings has the options of all sources but the command line, as they were when make ran.
	settings option.Set
}

// describe returns the product with the options of a command line. Without DURABLE, a product that
// is not built in is described with the first durability that it offers.
func (r *describer) describe(ctx context.Context, line commandLine) (*described, error) {
	answer, err := r.askMake(ctx, line)
	if err != nil {
		return nil, err
	}
	d := r.combine(line, answer)
	// Any use of a description may print a part of it, so its secrets are masked first.
	_, _ = r.secretsLearned.do(strings.Join(option.Strings(line.canonical), "\x00"), func() (struct{}, error) {
		newSecretFinder(d).learn(nil)
		return struct{}{}, nil
	})
	can := d.desc.Capabilities
	if can.BuiltIn || can.Durabilities == nil && can.Unsupported == "" || d.options.Has(option.DURABLE) {
		return d, nil
	}
	for _, durability := range candidateDurabilities(can) {
		if answer, supported := r.askWithDurability(ctx, line, durability); supported {
			d = r.combine(line, answer)
			d.defaultDurability = durability
			return d, nil
		}
	}
	return d, ctx.Err()
}

func (r *describer) combine(line commandLine, answer makeAnswer) *described {
	d := described{identity: r.product, desc: answer.desc, settings: answer.settings, describer: r}
	return d.withLine(line)
}

// askWithDurability is askMake with another DURABLE, which the Makefile's UNSUPPORTED may rule out.
func (r *describer) askWithDurability(ctx context.Context, line commandLine, durability string) (_ makeAnswer, supported bool) {
	line, err := line.with(r.product.forOptions(), option.DURABLE.Is(durability))
	if err != nil {
		return makeAnswer{}, false
	}
	answer, err := r.askMake(ctx, line)
	return answer, err == nil && answer.desc.Capabilities.Unsupported == ""
}

// askMake runs make once for each set of the options that the Makefile may read.
func (r *describer) askMake(ctx context.Context, line commandLine) (makeAnswer, error) {
	if err := r.product.workspace.Link(); err != nil { // the Makefile looks for the installed programs
		return makeAnswer{}, err
	}
	vars := slices.DeleteFunc(slices.Clone(line.canonical), func(v option.Var) bool { return !r.mayAffectDescription(v) })
	key := strings.Join(slices.Sorted(slices.Values(assignments(vars))), "\x00")
	r.mu.Lock()
	defer r.mu.Unlock()
	if answer, known := r.answers[key]; known {
		return answer, nil
	}
	answer, err := r.runMake(ctx, vars)
	if err != nil {
		return makeAnswer{}, err
	}
	if err := r.complete(ctx, answer.desc, answer.settings.Add(option.CommandLine, vars...).From()); err != nil {
		return makeAnswer{}, err
	}
	if r.answers == nil {
		r.answers = map[string]makeAnswer{}
	}
	r.answers[key] = answer
	return answer, nil
}

// mayAffectDescription is false for options such as RATE, so that the runs of a plan share a description.
func (r *describer) mayAffectDescription(v option.Var) bool {
	o := option.Lookup(v.Name)
	perCall := o != nil && o.Group.PerCall || strings.HasPrefix(v.Name, "RAFTRIG_") || v.Name == option.KINDS.String()
	unusualSize := option.In(v.Name, option.CLUSTER) && v.Value != option.CLUSTER.Row().Default // it may be UNSUPPORTED
	return !perCall || unusualSize || r.product.refersTo(v.Name)
}

func (r *describer) runMake(ctx context.Context, vars []option.Var) (makeAnswer, error) {
	product, workspace := r.product, r.product.workspace
	root, err := workspace.makeRoot()
	if err != nil {
		return makeAnswer{}, err
	}
	stored, _, err := workspace.Stored(product.forOptions())
	if err != nil {
		return makeAnswer{}, err
	}
	args := slices.Sorted(slices.Values(assignments(vars)))
	args = append(args, "-p", "-r", "rig-describe", "RAFTRIG_ROOT="+root, "RAFTRIG_NAMES="+strings.Join(option.Names(), " "))
	env := []string{"LC_ALL=C"}
	for _, v := range stored.Written(option.Environment) { // make gets only this product's part
		if own, applies := v.For(product.name); !applies {
			args = append(args, "--eval=undefine "+v.Name)
		} else if own != v {
			env = append(env, own.String())
		}
	}
	if delays, known := derive.ReadDelays(stored.Add(option.CommandLine, vars...)); known {
		args = append(args, "rig-delays="+delays.String())
	}
	out, err := output(ctx, command{argv: makeArgs(product.folder, args...), dir: workspace.Root, env: env})
	if ctx.Err() != nil {
		return makeAnswer{}, ctx.Err()
	}
	if out == "" && err != nil { // make has not run, because it prints its database even after an error
		return makeAnswer{}, err
	}
	desc := describe.Parse(out, root, workspace.Root)
	if err != nil || desc.Product == "" {
		// A mistyped line says more than make does.
		mistyped := checkMakefileLines(product, new(describe.Description), func() template { return template{} })
		return makeAnswer{}, cmp.Or(mistyped, exit.Usagef("%s: %w", product.name, cmp.Or(err, errors.New("its Makefile does not describe a product"))))
	}
	return makeAnswer{desc, stored.Add(option.ProductMakefile, desc.Options...)}, nil
}

// complete adds to a description what make does not know.
func (r *describer) complete(ctx context.Context, desc *describe.Description, options option.Set) error {
	can := &desc.Capabilities
	can.BuiltIn = r.product.builtIn()
	can.Library = r.product.forOptions().IsLibrary()
	can.Profiles = r.product.hasOption(option.PROFILE)
	if err := applyRules(ctx, r.product.folder, desc, options); err != nil {
		return err
	}
	if options.Has(option.SERVER_FLAGS) { // they may change the replication window
		desc.Client.Window = describe.Window{}
	}
	return nil
}

// forget drops the descriptions, which may depend on what has been built.
func (r *describer) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.answers)
}

// assignments are options as arguments of make.
func assignments(vars []option.Var) []string {
	var args []string
	for _, v := range vars {
		args = append(args, strings.ReplaceAll(v.String(), "$", "$$"))
	}
	return args
}
