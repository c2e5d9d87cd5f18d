package raftrigcmd

import (
	"context"
	"iter"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/rig"
)

// productOpener opens products whose plans run in this process, instead of through make.
type productOpener struct {
	workspace rig.Workspace
	runPlan   func(context.Context, rig.Plan) error
}

// open takes a name or a folder, and the product's options as NAME=value.
func (o productOpener) open(name string, with ...string) (*rig.Product, error) {
	p, err := o.workspace.Product(name, with...)
	if err == nil {
		p.Planner = o.runPlan
	}
	return p, err
}

// names returns PRODUCTS, or else all.
func (o productOpener) names(ctx context.Context, options option.Set) ([]string, error) {
	if all := typed.List(options.Text(option.PRODUCTS)); len(all) > 0 {
		return all, nil
	}
	return o.workspace.Products(ctx)
}

// selected opens each of those names.
func (o productOpener) selected(ctx context.Context, options option.Set, with ...string) ([]*rig.Product, error) {
	names, err := o.names(ctx, options)
	if err != nil {
		return nil, err
	}
	var all []*rig.Product
	for _, name := range names {
		p, err := o.open(name, with...)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(all, func(q *rig.Product) bool { return q.Name == p.Name }) {
			return nil, option.About(option.PRODUCTS, exit.Usagef("PRODUCTS has two products named %s: remove one, or change PRODUCT in its Makefile", p.Name))
		}
		all = append(all, p)
	}
	return all, nil
}

// configured is selected, with the command line's other options passed on to each product.
func (o productOpener) configured(ctx context.Context, options option.Set, except ...option.Key) ([]*rig.Product, error) {
	return o.selected(ctx, options, passedOn(options.Without(option.PRODUCTS), except...)...)
}

// ofGoal returns the products that a goal acts on.
func (o productOpener) ofGoal(ctx context.Context, options option.Set, g goal) ([]*rig.Product, error) {
	switch {
	case g.product != nil:
		return []*rig.Product{g.product}, nil
	case g.command == "demo" || g.command == "calm":
		p, err := o.open(demoProduct)
		return []*rig.Product{p}, err
	case option.PRODUCTS.Row().AppliesTo(g.command):
		return o.selected(ctx, options)
	}
	return nil, nil
}

// ruledOut says which option of a command the product cannot take with any settings, or is empty.
func ruledOut(ctx context.Context, options option.Set, p *rig.Product, command string) string {
	capabilities, err := p.Capabilities(ctx)
	if err != nil { // the product's command reports it
		return ""
	}
	if o := options.For(command).RulesOut(capabilities); o != nil {
		return "it does not take " + o.Name
	}
	return ""
}

// despiteFailures calls do for each product until it is interrupted, and reports each error at once.
// A failure, such as a violation, decides the exit status even if an earlier product was undecided.
func despiteFailures(ctx context.Context, m *messages, products iter.Seq[*rig.Product], do func(*rig.Product) error) (worst error) {
	for p := range products {
		err := do(p)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		status := m.reportError(ctx, err)
		if status != exit.OK && (worst == nil || isResult(worst) || status == exit.Failure) {
			worst = rig.ExitError(status)
		}
	}
	return worst
}
