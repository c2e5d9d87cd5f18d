package raftrigcmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/osfile"
	"raftrig/record"
	"raftrig/rig"
)

// privateFleet runs a command line again, in namespaces whose network and disks are emulated.
// Those hosts last only as long as that command.
type privateFleet struct {
	workspace rig.Workspace
	products  productOpener
	options   option.Set
	out       console
}

// run takes the goals twice: parsed, and as the words of the command line without its options.
func (f privateFleet) run(ctx context.Context, c *record.Conditions, goals []goal, words []string) error {
	emulated := []option.Key{option.EMULATE}
	for _, name := range conditions.Names {
		emulated = append(emulated, option.Named(name))
		if warning := conditions.Warning(name, f.options.ByName(name)); warning != "" {
			f.out.say("warning: %s", warning)
		}
	}
	if slices.Contains(goals, goal{command: "clean"}) {
		f.out.say("warning: under conditions, clean sees only this command's own fleet: run it separately to clean this host")
	}
	if kind := fleetKindOf(f.options); kind.netnsExists && kind.netnsRTT > 0 {
		f.out.say("the netns fleet cannot change its conditions, so this command has a private one: %s", c)
	}
	built, err := f.buildFor(ctx, goals)
	if err != nil {
		return err
	}
	var own []string
	if len(c.SyncUS) > 0 && !choosesDurability(f.options) && f.impliesSynced(ctx, goals) {
		own = append(own, "DURABLE="+record.Synced)
	}
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	var size []string
	for _, k := range []option.Key{option.CLUSTER, option.NON_VOTERS, option.SPARES, option.CLIENTS, option.NODE_DISK} {
		if value := f.options.Text(k); value != "" {
			size = append(size, k.Is(value))
		}
	}
	args := control.AloneRequest{Conditions: c, Command: []string{"env", "-C", here, "RAFTRIG_ROOT=" + f.workspace.Root, f.workspace.Bin("raftrig")}}.Args()
	return f.workspace.Exec(ctx, f.out.ToResult(), append(size, rig.BuiltEnv(built), rig.OwnEnv(own...)), "fleet", slices.Concat(args, words, passedOn(f.options, emulated...), own)...)
}

// buildFor builds what the goals need, because the private fleet cannot download anything. It returns the
// folders of the products that need no further build there.
func (f privateFleet) buildFor(ctx context.Context, goals []goal) (complete []string, err error) {
	if f.workspace.Home != "" { // otherwise only the product's Makefile knows raftrig's folder
		if err := f.workspace.Build(ctx, f.out.Streams, "raftrig", "fleet", "common-client"); err != nil {
			return nil, err
		}
	}
	var versions []string
	for _, v := range typedOptions(f.options) {
		if o := option.Lookup(v.Name); o != nil && o.Group == option.Build {
			versions = append(versions, v.String())
		}
	}
	quiet := f.out.aside()
	quiet.Stdout = io.Discard // what is skipped is named again inside
	built := map[string]bool{}
	for _, g := range goals {
		products, err := f.products.ofGoal(ctx, f.options, g)
		if err != nil {
			return nil, err
		}
		for _, p := range products {
			if ruledOut(ctx, f.options, p, g.command) != "" { // it is refused or skipped inside
				continue
			}
			p, err = p.With(versions...)
			if err == nil && !built[p.Folder] {
				built[p.Folder] = true
				err = p.Do(ctx, quiet, "buildable")
				if err == nil && f.isComplete(ctx, p, g) {
					complete = append(complete, p.Folder)
				}
			}
			if err == nil && g.command == "ab" {
				err = f.buildSides(ctx, p, quiet)
			}
			if err != nil && (g.product != nil || ctx.Err() != nil) { // a comparison goes on with the others
				return nil, err
			}
		}
	}
	return complete, nil
}

// isComplete reports whether a product's build was the one that a goal needs. A product of a
// comparison was built without most options, on which a user's Makefile or the client may depend.
func (f privateFleet) isComplete(ctx context.Context, p *rig.Product, g goal) bool {
	missing, err := p.Missing(ctx)
	return err == nil && missing == "" && (g.product != nil || p.Uses() == nil && !f.options.Given(option.FRONTEND))
}

func (f privateFleet) buildSides(ctx context.Context, p *rig.Product, streams rig.Streams) error {
	for _, side := range []option.Key{option.A, option.B} {
		of := f.options.Text(side)
		flags, settings, _ := option.ParseSide(of) // the option's type has checked it
		if of == "" || flags != "" || settings != nil || osfile.IsRegular(osfile.From(f.workspace.Root, of)) {
			continue
		}
		if info, err := os.Stat(osfile.From(f.workspace.Root, of)); err == nil && info.IsDir() {
			of = filepath.Clean(osfile.From(f.workspace.Root, of))
		} else if of == record.Stock || of == record.Tuned {
			continue // a profile needs no build
		}
		variant, err := f.products.open(p.Folder, append(passedOn(f.options), "OF="+of, "AS="+side.String())...)
		if err == nil {
			if _, err = variant.Side(ctx, of); err != nil {
				return option.About(side, fmt.Errorf("%s=%s: %w", side, of, err))
			}
			err = variant.Do(ctx, streams, option.VariantTarget(p.Name, of))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// choosesDurability reports whether the user's DURABLE overrides the one that an emulated disk
// implies. A disk on the command line overrides .env, but that of a default preset does not.
func choosesDurability(options option.Set) bool {
	if options.Given(option.DURABLE) {
		return true
	}
	stored := options.Get(option.DURABLE)
	return stored.Value != "" && stored.Err == nil && !slices.ContainsFunc([]option.Key{option.CONDITIONS, option.SYNC_LATENCY, option.DISK}, options.Has)
}

// impliesSynced reports whether an emulated disk selects DURABLE=synced. That of a preset does
// not if a product cannot sync.
func (f privateFleet) impliesSynced(ctx context.Context, goals []goal) bool {
	if f.options.Given(option.SYNC_LATENCY) || f.options.Given(option.DISK) {
		return true
	}
	for _, g := range goals {
		products, _ := f.products.ofGoal(ctx, f.options, g) // check has reported an error
		for _, p := range products {
			if p, err := p.With("DURABLE="); err == nil && p.Uses() != nil {
				if offered := p.Durabilities(ctx); len(offered) > 0 && !slices.Contains(offered, record.Synced) {
					return false
				}
			}
		}
	}
	return true
}
