package raftrigcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/option"
	"raftrig/internal/results/quick"
	"raftrig/internal/study/hostspeed"
	"raftrig/internal/study/recheck"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/rig"
)

// rechecker measures the published figures again on this host, and compares them.
type rechecker struct {
	workspace rig.Workspace
	products  productOpener
	options   option.Set
	out       console
}

func (r rechecker) run(ctx context.Context) error {
	format, err := r.options.Format()
	if err != nil {
		return err
	}
	for _, v := range r.options.Written(option.EnvFile, option.PrivateFleet) {
		if o := option.Lookup(v.Name); o != nil && o.AppliesTo("compare") && o.Group != option.Build && !option.In(v.Name, option.PRODUCTS, option.QUICK, option.REPEATS) {
			return exit.Usagef(".env sets %s, and the published figures have the defaults on one host: run recheck without that file", v.Name)
		}
	}
	filter, err := r.filter(ctx)
	if err != nil {
		return err
	}
	folder, options := filepath.Join(r.workspace.Home, "figures"), passedOn(r.options, option.PRODUCTS, option.CONDITIONS, option.ONLY, option.FORMAT, option.QUICK)
	if slices.Equal(filter.Kinds, []string{recheck.OnlyHost}) {
		return recheck.WriteHost(ctx, r.out.ToResult().Stdout, format, folder)
	}
	figures, err := recheck.Published(folder, filter)
	var note *quick.Note
	if all := figures; err == nil && r.options.On(option.QUICK) {
		figures, err = recheck.Published(folder, filter.Quick())
		note = recheck.QuickNote(figures, all)
	}
	if r.options.On(option.QUICK) { // each figure keeps its method
		options = append(options, "QUICK=0")
	}
	if err != nil {
		return err
	} else if len(figures) == 0 {
		return exit.Usagef("no published figure matches PRODUCTS, CONDITIONS and ONLY: see docs/results.md")
	}
	recheck.DeclineOthers(figures, func(product string) string { return selectedRelease(r.options, product) })
	if err := r.workspace.Build(ctx, r.out.Streams, "raftrig"); err != nil {
		return err
	}
	defaults := []string{option.DURABLE.Is(""), option.PACE.Is("")} // instead of the environment's
	recheck.Run(ctx, figures, func(args []string) ([]byte, error) {
		var out bytes.Buffer
		streams := r.out.aside()
		streams.Stdout = &out
		r.out.say("%s", strings.Join(args, " "))
		err := r.workspace.Exec(ctx, streams, defaults, "raftrig", append(args, options...)...)
		return out.Bytes(), err
	}, hostspeed.Measure)
	err = r.out.writeResult(format, note.Add(recheck.Report(figures)))
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	if err = recheck.Conclude(figures); errors.Is(err, recheck.ErrUnmeasured) {
		return fmt.Errorf("recheck: %w", err)
	} else if errors.Is(err, recheck.ErrDeclined) {
		r.out.say("%v", err)
		return rig.ExitError(exit.Invalid)
	} else if err != nil {
		r.out.say("%v", err)
		return rig.ExitError(exit.Missed)
	}
	return nil
}

// filter selects the figures by ONLY, CONDITIONS and PRODUCTS.
func (r rechecker) filter(ctx context.Context) (recheck.Filter, error) {
	filter := recheck.Filter{Kinds: typed.List(r.options.Text(option.ONLY))}
	for _, kind := range filter.Kinds {
		if !slices.Contains(recheck.Kinds, kind) && (kind != recheck.OnlyHost || len(filter.Kinds) > 1) {
			return filter, option.About(option.ONLY, exit.Usagef("ONLY=%s: recheck has the parts %s, or host alone", r.options.Text(option.ONLY), strings.Join(recheck.Kinds, ", ")))
		}
	}
	filter.Presets = conditions.PresetNames()
	if preset := r.options.Text(option.CONDITIONS); preset != "" {
		filter.Presets, filter.NoLoopback = []string{preset}, true
	}
	var err error
	filter.Products, err = r.products.names(ctx, r.options)
	return filter, err
}
