package raftrigcmd

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"raftrig/internal/cmd/recordcmd"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/wait"
	"raftrig/record"
	"raftrig/rig"
)

// rootInputs are what the table of root commands builds each command from.
type rootInputs struct {
	workspace rig.Workspace
	products  productOpener
	plans     planner
	options   option.Set // as that command reads them
	out       console
}

type rootCommand func(context.Context, rootInputs) error

// rootCommands implement option.RootCommands.
var rootCommands = newRootCommands()

func newRootCommands() map[string]rootCommand {
	demos := func(in rootInputs) demo { return demo{in.workspace, in.products, in.options, in.out} }
	campaigns := func(in rootInputs) faultCampaign {
		return faultCampaign{in.workspace.Root, in.products, in.plans, in.options, in.out}
	}
	fleets := func(in rootInputs) fleetCommands { return fleetCommands{in.workspace, in.options, in.out} }
	all := map[string]rootCommand{
		"demo":      func(ctx context.Context, in rootInputs) error { return demos(in).run(ctx) },
		"calm":      func(ctx context.Context, in rootInputs) error { return demos(in).calm(ctx) },
		"faults":    func(ctx context.Context, in rootInputs) error { return campaigns(in).run(ctx) },
		"node-rtt":  func(ctx context.Context, in rootInputs) error { return fleets(in).nodeRTT(ctx) },
		"partition": func(ctx context.Context, in rootInputs) error { return fleets(in).partition(ctx) },
		"heal":      func(ctx context.Context, in rootInputs) error { return fleets(in).heal(ctx) },
		"figures": func(ctx context.Context, in rootInputs) error {
			return measureFigures(ctx, in.workspace, in.plans, campaigns(in))
		},
		"power": func(ctx context.Context, in rootInputs) error {
			return in.out.collectJSON(func(s rig.Streams) error { return onEachProduct(ctx, in, s, "power") })
		},
		"predict": func(ctx context.Context, in rootInputs) error {
			return predictor{in.workspace, in.products, in.options, in.out}.run(ctx)
		},
		"recheck": func(ctx context.Context, in rootInputs) error {
			return rechecker{in.workspace, in.products, in.options, in.out}.run(ctx)
		},
		"doctor": func(ctx context.Context, in rootInputs) error {
			return doctor{in.workspace.Installed(), in.products, in.options, in.out}.run(ctx)
		},
		"report": func(ctx context.Context, in rootInputs) error {
			return writeReport(ctx, in.workspace, in.options, in.out.Stdout, in.out.Stderr)
		},
		"clean": func(ctx context.Context, in rootInputs) error {
			return clean(ctx, in.workspace, in.products, in.options, in.out)
		},
		"submit": func(ctx context.Context, in rootInputs) error {
			return submit(ctx, in.workspace.Root, in.options, in.out)
		},
		"version": func(_ context.Context, in rootInputs) error { return printVersion(in.workspace, in.out) },
		"build":   build,
		"compare": compareAndReport,
	}
	for _, c := range option.Comparisons {
		if c.Several() && all[c.Name] == nil {
			all[c.Name] = func(ctx context.Context, in rootInputs) error {
				return in.plans.compare(ctx, in.options.For(c.Name), in.out.Streams)
			}
		}
	}
	for _, name := range []string{"plan", "deploy", "extend", "env", "destroy"} {
		all[name] = func(ctx context.Context, in rootInputs) error { return fleets(in).deploy(ctx, name) }
	}
	return all
}

// onEachProduct runs a command of every selected product.
func onEachProduct(ctx context.Context, in rootInputs, streams rig.Streams, command string) error {
	products, err := in.products.configured(ctx, in.options)
	if err != nil {
		return err
	}
	return despiteFailures(ctx, in.out.messages, slices.Values(products), func(p *rig.Product) error { return p.Do(ctx, streams, command) })
}

func build(ctx context.Context, in rootInputs) error {
	if err := in.workspace.Build(ctx, in.out.Streams, "raftrig", "fleet"); err != nil {
		return err
	}
	return onEachProduct(ctx, in, in.out.aside(), "buildable")
}

// compareAndReport also writes the report page, if there are results.
func compareAndReport(ctx context.Context, in rootInputs) error {
	err := in.plans.compare(ctx, in.options, in.out.Streams)
	if isFailure(err) {
		return err
	}
	stderr := in.out.Stderr // the standard output may be JSON
	return cmp.Or(writeReport(ctx, in.workspace, in.options, stderr, stderr), err)
}

func printVersion(w rig.Workspace, out console) error {
	version := record.Commit
	if text, err := os.ReadFile(filepath.Join(w.Home, "VERSION")); err == nil && w.Installed() {
		version = string(text[:max(0, len(text)-1)])
	}
	out.printf("raftrig %s %s %s/%s\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
	return out.writeJSON(map[string]string{"version": version, "go": runtime.Version(), "os": runtime.GOOS, "arch": runtime.GOARCH})
}

func submit(ctx context.Context, root string, options option.Set, out console) error {
	file := options.Text(option.RECORD)
	if file == "" {
		return exit.Usagef("submit requires a record: submit RECORD=FILE")
	}
	// Checking a history can take long.
	result, err := wait.For(ctx, 0, func() (render.Result, error) { return recordcmd.Submit(root, file, out.Stderr) })
	return out.writeAny(options, result, err)
}
