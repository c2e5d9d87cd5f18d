package rig

import (
	"context"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// Do carries out a command with everything that it depends on, such as the build.
// A word that is no command of raftrig is a target of the product's Makefile.
func (p *Product) Do(ctx context.Context, s Streams, name string) error {
	if options, ok := savedLogsOptions(p.Name, p.line, name); ok {
		return diagnoseLogs(ctx, s, p.identity(), options)
	}
	a, err := p.assemble(ctx, "")
	if err != nil {
		return err
	}
	if err := p.PrecheckCommand(ctx, name); err != nil {
		return err
	}
	if name == "up" || name == "start" { // before a build that may take minutes
		if err := checkRequirements(a.described); err != nil {
			return err
		}
	}
	if option.StartsOrLoads(name) {
		if err := checkServerRequirements(a.described); err != nil {
			return err
		}
	}
	step, isStep := steps[name]
	if !isStep && slices.Contains(buildTargets, name) {
		return a.build(ctx, s, name)
	}
	hooks := hooksOf(a.described.desc)
	if !isStep || hooks.changes(name) {
		if err := a.build(ctx, s, buildTargetOf(name)); err != nil {
			return err
		}
		return a.runTarget(ctx, s, name)
	}
	if name == "restart" {
		if p, err = p.With(restarting.Is(1)); err != nil {
			return err
		}
	}
	for _, before := range hooks.commandsBefore(name) {
		if err := p.Do(ctx, s.aside(), before); err != nil {
			return err
		}
	}
	if err := a.build(ctx, s, step.build); err != nil {
		return err
	}
	return p.Step(ctx, s, name)
}

// Step carries out a command without what it depends on, which make has done.
func (p *Product) Step(ctx context.Context, s Streams, name string) error {
	if options, ok := savedLogsOptions(p.Name, p.line, name); ok {
		return diagnoseLogs(ctx, s, p.identity(), options)
	}
	step, ok := steps[name]
	if !ok {
		return exit.Usagef("unknown command %q", name)
	}
	if step.run == nil {
		return nil
	}
	a, err := p.assemble(ctx, name)
	if err != nil {
		return err
	}
	d := a.described
	if err := d.options.CheckBooleans(); err != nil {
		return UsageError{Err: err}
	}
	if name == "push" || name == "stop" { // push precedes every start, and stop every clean
		if err := d.runFolder().checkOwned(hooksOf(d.desc)); err != nil {
			return err
		}
		a.reserver().removeAbandoned(ctx, s)
	}
	if err := d.runFolder().trackFrontend(d.options, d.desc.Capabilities.Frontend == record.Common); err != nil {
		return err
	}
	if err := a.cluster().checkRelease(ctx); err != nil {
		return err
	}
	return d.withOrigins(step.run(ctx, s, a))
}
