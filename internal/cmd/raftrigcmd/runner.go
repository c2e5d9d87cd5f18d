package raftrigcmd

import (
	"cmp"
	"context"
	"os"
	"slices"

	"raftrig/internal/fleet"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/parent"
	"raftrig/internal/text/hint"
	"raftrig/rig"
)

// goalRunner carries out goals whose options have been checked, and cleans up after a failure.
type goalRunner struct {
	workspace rig.Workspace
	products  productOpener
	plans     planner
	checked   checkedOptions
	byMake    bool
}

// runAll runs the goals in order. An INVALID run or a missed SLO is a result, so the remaining
// goals still run; after a failure only the clean-up does. The first failure counts, or else the first result.
func (r goalRunner) runAll(ctx context.Context, out console, goals []goal) error {
	var first error
	failed := false
	for i, g := range goals {
		goalCtx, last := ctx, i == len(goals)-1
		if failed {
			var runs bool
			if g, runs = afterFailure(ctx, g); !runs {
				continue
			}
			goalCtx = context.WithoutCancel(ctx)
		}
		goalOut := out
		goalOut.Last = out.Last && first == nil && last
		err := r.run(goalCtx, goalOut.forCSV(r.checked.options, goals, g), g)
		if g.product == nil && ofFleet(g.command) && !last { // it may have written .env
			r.workspace.Reload()
			err = cmp.Or(err, r.checked.read(r.workspace))
		}
		failed = failed || ctx.Err() != nil || isFailure(err)
		if err != nil && !last {
			err = rig.ExitError(out.status(ctx, err)) // reported now, before the next goal's output
		}
		if first == nil || isResult(first) && !isResult(err) {
			first = cmp.Or(err, first)
		}
	}
	return cmp.Or(first, ctx.Err())
}

// runForMake runs the goal of one recipe. If that fails, make skips the later goals, so their
// clean-up is done here.
func (r goalRunner) runForMake(ctx context.Context, out console, goals []goal, this goal) error {
	out = out.forCSV(r.checked.options, goals, this)
	at := slices.Index(goals, this)
	if at < 0 { // it is a prerequisite, as start is of up
		at = slices.IndexFunc(goals, func(g goal) bool { return !g.cleansUp() })
	}
	if at < 0 || !slices.ContainsFunc(goals[at+1:], goal.cleansUp) {
		return r.run(ctx, out, this)
	}
	out.Last = false
	err := r.run(ctx, out, this)
	if err == nil {
		return nil
	}
	err = rig.ExitError(out.status(ctx, err)) // reported now, before the clean-up's output
	r.byMake = false                          // make will not handle the clean-up's prerequisites
	for _, g := range goals[at+1:] {
		if g, runs := afterFailure(ctx, g); runs && g.product != nil {
			out.status(ctx, r.run(context.WithoutCancel(ctx), out, g))
		}
	}
	return err
}

// afterFailure returns what is still done of a goal once an earlier one has failed. Nodes are
// stopped, but logs, data and hosts stay for the user to examine. A closed pipe, as after
// grep -q, makes commands fail without leaving anything to examine.
func afterFailure(ctx context.Context, g goal) (_ goal, runs bool) {
	switch {
	case !g.cleansUp():
		return g, false
	case ctx.Err() == nil && outputClosed(): // Ctrl-C also ends the reader
		return g, true
	}
	return goal{g.product, "stop"}, g.product != nil
}

func (r goalRunner) run(ctx context.Context, out console, g goal) error {
	options := r.checked.options.For(g.command)
	out.locateOptions(options)
	os.Setenv(hint.CommandEnv, g.command)
	if g.cleansUp() {
		out.Streams = shielded(out.Streams)
	}
	r.fetchStranded(ctx, out, options, g.command)
	if g.product != nil {
		return r.runProduct(ctx, out, options, g)
	}
	if run, ok := rootCommands[g.command]; ok {
		if err := options.CheckBooleans(); err != nil {
			return rig.UsageError{Err: err}
		}
		return run(ctx, rootInputs{r.workspace, r.products, r.plans, options, out})
	}
	if r.workspace.Installed() {
		return exit.Usagef("%s requires a checkout of raftrig", g.command)
	}
	return r.workspace.Make(ctx, out.Streams, append(passedOn(options), g.command)...)
}

// runProduct carries out a product's goal. Only a client that the user has asked for may start a
// cluster: the runs of a plan must fail when theirs is gone.
func (r goalRunner) runProduct(ctx context.Context, out console, options option.Set, g goal) error {
	do := (*rig.Product).Do
	if r.byMake {
		do = (*rig.Product).Step
	}
	run := func(p *rig.Product, streams rig.Streams) error { return do(p, ctx, streams, g.command) }
	if g.command == "faults" && option.IsAll(options.Text(option.FAULTS)) {
		return checkSafety(ctx, out, options, []*rig.Product{g.product})
	}
	if g.command != "client" {
		return run(g.product, out.Streams)
	}
	if r.byMake {
		g.product.AssumeBuilt()
	}
	named, err := g.product.With(options.RunName(g.product.Uses())...)
	if err != nil {
		return err
	}
	check := func(temporary bool) error {
		if !temporary {
			return r.checked.refuseServerOptions()
		}
		if r.byMake {
			parent.Follow() // a killed make passes no signal on
		}
		return precheck{r.workspace, r.plans, options, out.aside(), r.byMake}.temporaryClient(ctx, g)
	}
	return named.OnCluster(ctx, out.Streams, check, run)
}

// fetchStranded fetches the records that a lost connection has left on the client's host, before a
// command that uses the fleet or the records. deploy and destroy fetch all records themselves.
func (r goalRunner) fetchStranded(ctx context.Context, out console, options option.Set, command string) {
	uses := option.TRANSPORT.Row().AppliesTo(command) || slices.Contains([]string{"extend", "report", "timeline"}, command)
	offline := command == "build" || command == "doctor" || command == "diagnose" && options.Has(option.LOGS)
	if !uses || offline || !fleet.HasStranded(r.workspace.Root) {
		return
	}
	// A failure is printed, but it is not this command's.
	_ = r.workspace.OnFleet(ctx, rig.Streams{Stderr: out.Stderr}, passedOn(options), "", func(hosts control.Controller) error { return hosts.PullStranded(ctx) })
}
