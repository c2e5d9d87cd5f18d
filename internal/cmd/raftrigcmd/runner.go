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

// goalRunner carries out the goals of a command line, such as up, client and stop, and cleans up after a
// failure. The values of their options have been checked.
//
// It is reached in two ways. "raftrig etcd up client stop" runs all goals in this process, with runAll.
// "make -C etcd up client stop" starts raftrig once for each recipe, which runs one goal with runForMake.
type goalRunner struct {
	workspace rig.Workspace
	products  productOpener
	plans     planner
	checked   checkedOptions
	// byMake means that a recipe has started this process, so make has done the goal's prerequisites.
	byMake bool
}

// runAll runs the goals in order, and returns the error that sets the exit status. An error is either a
// failure or the result of a measurement: an INVALID run or a missed SLO. After a result the remaining
// goals still run, and after a failure only those that clean up.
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
		// The last program may replace this process, unless an earlier error has yet to set the exit status.
		goalOut := out
		goalOut.Last = out.Last && first == nil && last
		err := r.run(goalCtx, goalOut.reservingStdoutForCSV(r.checked.options, goals, g), g)
		if g.product == nil && isFleetCommand(g.command) && !last { // such as deploy, which writes .env for the later goals
			r.workspace.Reload()
			err = cmp.Or(err, r.checked.read(r.workspace))
		}
		failed = failed || ctx.Err() != nil || isFailure(err)
		if err != nil && !last {
			err = rig.ExitError(out.reportError(ctx, err)) // reported now, before the next goal's output
		}
		first = graver(first, err)
	}
	return cmp.Or(first, ctx.Err())
}

// graver returns the error that sets the exit status: the first failure, or else the first result.
func graver(earlier, later error) error {
	if earlier == nil || isResult(earlier) && isFailure(later) {
		return later
	}
	return earlier
}

// runForMake runs the goal of one recipe. After any error, also a result, make skips the later
// goals. Their clean-up is therefore done here, as after a failure.
func (r goalRunner) runForMake(ctx context.Context, out console, goals []goal, this goal) error {
	out = out.reservingStdoutForCSV(r.checked.options, goals, this)
	at := slices.Index(goals, this)
	// The user has not typed a prerequisite, such as "start" of "up". It takes the place of the first goal that
	// does work, because goals that clean up have no prerequisites that can fail.
	if at < 0 {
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
	err = rig.ExitError(out.reportError(ctx, err)) // reported now, before the clean-up's output
	r.byMake = false                               // make will not handle the clean-up's prerequisites
	for _, g := range goals[at+1:] {
		if g, runs := afterFailure(ctx, g); runs && g.product != nil { // a product's nodes must not be left running
			out.reportError(ctx, r.run(context.WithoutCancel(ctx), out, g))
		}
	}
	return err
}

// afterFailure returns what is still done of a goal once an earlier one has failed. Nodes are
// stopped, but logs, data and hosts stay for the user to examine.
func afterFailure(ctx context.Context, g goal) (_ goal, runs bool) {
	switch {
	case !g.cleansUp():
		return g, false
	case ctx.Err() == nil && outputClosed():
		// The reader of the output has ended, as grep -q does after a match. That leaves nothing to
		// examine, so the clean-up is complete, unless Ctrl-C is what has ended the reader.
		return g, true
	case g.product == nil: // such as destroy
		return g, false
	}
	return goal{product: g.product, command: "stop"}, true
}

func (r goalRunner) run(ctx context.Context, out console, g goal) error {
	options := r.checked.options.For(g.command)
	out.locateOptions(options)            // so that an error can say which file has set an option
	os.Setenv(hint.CommandEnv, g.command) // so that the hints of this process and its programs can name the command
	if g.cleansUp() {
		out.Streams = hidingClosedPipe(out.Streams)
	}
	r.fetchStranded(ctx, out, options, g.command)
	if g.product != nil {
		return r.runProduct(ctx, out, options, g)
	}
	if run, ok := rootCommands[g.command]; ok {
		if err := options.CheckBooleans(); err != nil { // a product does so itself, with its Makefile's options
			return rig.UsageError{Err: err}
		}
		return run(ctx, rootInputs{r.workspace, r.products, r.plans, options, out})
	}
	// Any other goal is a target of the root Makefile, which an installed raftrig does not have.
	if r.workspace.Installed() {
		return exit.Usagef("%s requires a checkout of raftrig", g.command)
	}
	return r.workspace.Make(ctx, out.Streams, append(passedOn(options), g.command)...)
}

// runProduct carries out a product's goal.
func (r goalRunner) runProduct(ctx context.Context, out console, options option.Set, g goal) error {
	do := (*rig.Product).Do // with its prerequisites, such as the build
	if r.byMake {
		do = (*rig.Product).Step // without them
	}
	run := func(p *rig.Product, streams rig.Streams) error { return do(p, ctx, streams, g.command) }
	if g.command == "faults" && option.IsAll(options.Text(option.FAULTS)) { // FAULTS=all is the whole suite of safety checks
		return checkSafety(ctx, out, r.plans, options, []*rig.Product{g.product})
	}
	if g.command != "client" {
		return run(g.product, out.Streams)
	}

	// The goal "client" starts a temporary cluster if none is up. The runs of a plan do not come this way,
	// because they must fail when their cluster is gone.
	if r.byMake {
		g.product.AssumeBuilt()
	}
	label := options.RunName(g.product.Uses()) // NAME labels the run, unless the Makefile has a NAME of its own
	labelled, err := g.product.With(label...)
	if err != nil {
		return err
	}
	check := func(startsCluster bool) error {
		if !startsCluster {
			return r.checked.refuseServerOptions() // they would have no effect on the running nodes
		}
		if r.byMake {
			parent.Follow() // this process must end with make, which passes no signal on if it is killed
		}
		loadCheck := precheck{workspace: r.workspace, plans: r.plans, options: options, streams: out.aside(), byMake: r.byMake}
		return loadCheck.temporaryClient(ctx, g)
	}
	return labelled.OnCluster(ctx, out.Streams, check, run)
}

// fetchStranded fetches the records that a lost connection has left on the client's host, before a
// command that uses the fleet or the records. deploy and destroy fetch all records themselves.
func (r goalRunner) fetchStranded(ctx context.Context, out console, options option.Set, command string) {
	usesFleet := option.TRANSPORT.Row().AppliesTo(command) || command == "extend" // TRANSPORT says how hosts are reached
	usesRecords := command == "report" || command == "timeline"
	offline := command == "build" || command == "doctor" || command == "diagnose" && options.Has(option.LOGS)
	if !usesFleet && !usesRecords || offline || !fleet.HasStranded(r.workspace.Root) {
		return
	}
	// A failure is printed, but it is not this command's.
	const noProduct = ""
	_ = r.workspace.OnFleet(ctx, rig.Streams{Stderr: out.Stderr}, passedOn(options), noProduct, func(hosts control.Controller) error { return hosts.PullStranded(ctx) })
}
