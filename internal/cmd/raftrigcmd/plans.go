package raftrigcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/report"
	"raftrig/internal/study"
	"raftrig/internal/study/commands"
	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/rig"
)

// planner carries out the commands that make several runs, such as sweep and compare.
type planner struct {
	workspace rig.Workspace
	messages  *messages
}

// run prints the error of a plan, and returns only its status.
func (r planner) run(ctx context.Context, p rig.Plan) error {
	err := inRoot(r.workspace.Root, func() error {
		if p.Options.Command() == "timeline" {
			return timeline(p)
		}
		return commands.Run(ctx, r.command(p), p.Streams.ToResult().Stdout)
	})
	if err != nil {
		r.messages.printError(err)
		return rig.ExitError(commands.Status(err))
	}
	return nil
}

// compare carries out a comparison of products: the command that the options are for.
func (r planner) compare(ctx context.Context, options option.Set, streams rig.Streams) error {
	if err := r.workspace.Link(); err != nil {
		return err
	}
	return r.run(ctx, rig.Plan{Options: options, Streams: streams})
}

func (r planner) command(p rig.Plan) *study.Command {
	return &study.Command{
		Options: p.Options, Workspace: r.workspace, Product: p.Product, Knobs: p.Knobs,
		Progress: record.Printable(cmp.Or(p.Streams.Stderr, io.Discard)), Again: p.Streams.Again, Executor: study.OnFleet,
	}
}

// dryRun returns the usage error that a plan would end with, as far as that is known without a build
// or a cluster, and its estimated time, or 0.
func (r planner) dryRun(ctx context.Context, p rig.Plan) (time.Duration, error) {
	p.Streams = rig.Streams{}
	c := r.command(p)
	c.Check = true
	if err := commands.Run(ctx, c, io.Discard); errors.As(err, new(rig.UsageError)) { // the command itself reports any other
		return 0, err
	}
	return c.Estimate, nil
}

// inRoot calls f in the root, from which the paths in options and results count.
func inRoot(root string, f func() error) error {
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	enter := func(dir string) error { return errors.Join(os.Chdir(dir), os.Setenv("PWD", dir)) }
	if err := errors.Join(os.Setenv(option.WorkdirEnv, option.Workdir()), enter(root)); err != nil {
		return err
	}
	return cmp.Or(f(), enter(here))
}

// timeline draws a run beside its record, and lists it if a FORMAT asks for that.
func timeline(p rig.Plan) error {
	file := p.Options.Text(option.RECORD)
	run, err := record.Read(file)
	if err != nil {
		return rig.UsageError{Err: err}
	}
	picture := textfile.Stem(file) + ".svg"
	if err := report.DrawTimeline(run, picture); err != nil {
		return err
	}
	fmt.Fprintf(record.Printable(p.Streams.Stdout), "wrote %s\n", picture)
	if p.Streams.Result == nil {
		return nil
	}
	return render.Write(p.Streams.Result, p.Options.Text(option.FORMAT), report.TimelineResult(run, false))
}
