package raftrigcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/fault/faultcost"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/render/terminal"
	"raftrig/internal/study"
	"raftrig/internal/study/faults"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/rig"
)

// faultCampaign is the root's command faults, which runs that of each selected product.
type faultCampaign struct {
	root     string
	products productOpener
	plans    planner
	options  option.Set
	out      console
}

func (c faultCampaign) run(ctx context.Context) error {
	switch script := c.options.Text(option.FAULTS); {
	case option.IsAll(script):
		products, err := c.products.configured(ctx, c.options)
		if err != nil {
			return err
		}
		return checkSafety(ctx, c.out, c.plans, c.options, products)
	case option.IsSearch(script):
		return c.out.collectJSON(func(streams rig.Streams) error { return c.search(ctx, streams) })
	}
	series, err := c.openSeries()
	if err != nil {
		return err
	}
	c.out.Last = false // the series must be closed
	err = c.measure(ctx, series)
	return cmp.Or(err, series.Close(ctx))
}

// name is that of each product's plan.
func (c faultCampaign) name() string {
	name := cmp.Or(c.options.Text(option.NAME), "faults")
	if c.options.On(option.QUICK) {
		name += option.QuickSuffix
	}
	return name
}

func (c faultCampaign) openSeries() (*study.Series, error) {
	return study.OpenSeries(filepath.Join(c.root, "results", "faults", filepath.Base(c.name())+".journal"))
}

// measure measures each product, also after one has failed, and prints them side by side.
func (c faultCampaign) measure(ctx context.Context, series *study.Series) error {
	if c.options.On(option.QUICK) && c.options.Has(option.FIGURES) {
		return option.About(option.FIGURES, exit.Usagef("FIGURES: a quick run has too few samples to publish: remove FIGURES or QUICK"))
	}
	products, err := c.products.configured(ctx, c.options, option.FIGURES)
	if err != nil {
		return err
	}
	var files []string
	// Each product's table is progress. A terminal keeps it in view, and elsewhere the result repeats it.
	each, shown := c.out.aside(), terminal.Is(c.out.Stdout)
	if !shown {
		each.Stdout = io.Discard
	}
	failed := despiteFailures(ctx, c.out.messages, c.queue(ctx, products), func(p *rig.Product) error {
		file := filepath.Join(cmp.Or(c.options.Text(option.OUT), filepath.Join("results", p.Name)), c.name()+".csv")
		current, err := series.Do(ctx, p.Name, osfile.From(c.root, file), func(replay bool) error {
			if replay {
				p, _ = p.With(option.RAFTRIG_REPLAY.Is(1)) // a valid option
			}
			return p.Do(ctx, each, "faults")
		})
		if isFailure(err) && ctx.Err() == nil {
			err = rig.ExitError(c.out.reportError(ctx, err))
			c.out.say("faults: %s failed; see above", p.Name)
			shown = false // perhaps before its table
		}
		// After a usage error, stored runs under that name are another plan's.
		if current && !errors.Is(err, rig.ExitError(exit.Usage)) && !slices.Contains(files, file) {
			files = append(files, file)
		}
		return err
	})
	if ctx.Err() != nil {
		return cmp.Or(inRoot(c.root, func() error { return violationIn(files) }), ctx.Err())
	}
	if files == nil {
		return cmp.Or(failed, errors.New("faults: no product could be measured: raftrig doctor lists what is missing"))
	}
	// Each product's command has judged its runs, and printed its error.
	return cmp.Or(inRoot(c.root, func() error { return c.writeCosts(files, shown) }), failed)
}

// violationIn returns an error for a safety violation in the CSV files of an interrupted series.
func violationIn(files []string) error {
	all, _ := faultcost.Read(files) // the resumed series reports a damaged file
	for _, p := range all {
		if p.Violated != nil {
			return fmt.Errorf("interrupted after a %w of %s (%s)", study.ErrViolation, p.Product, p.Violated[0].Record)
		}
	}
	return nil
}

// writeCosts prints the costs in the products' CSV files, or with brief only the table that compares them.
func (c faultCampaign) writeCosts(files []string, brief bool) error {
	all, err := faultcost.Read(files)
	if err != nil {
		return rig.UsageError{Err: err}
	}
	if c.options.On(option.QUICK) {
		faults.MarkQuick(all)
	}
	for _, p := range all {
		if folder := c.options.Text(option.FIGURES); folder != "" {
			if _, err := figures.KeepRuns(folder, p.Product, "faults", p.Files); err != nil {
				return err
			}
		}
	}
	result := faultcost.Report(all)
	if brief {
		result = render.With(result, faultcost.Comparison(all))
	}
	return c.out.writeResult(c.options.Text(option.FORMAT), result)
}

// search runs faults with FAULTS=random on each product, also after one has failed.
func (c faultCampaign) search(ctx context.Context, streams rig.Streams) error {
	if c.options.Has(option.FIGURES) {
		return option.About(option.FIGURES, exit.Usagef("FIGURES: a search has no figures to publish: remove it"))
	}
	products, err := c.products.configured(ctx, c.options)
	if err != nil {
		return err
	}
	var outcomes []string
	failed := despiteFailures(ctx, c.out.messages, c.queue(ctx, products), func(p *rig.Product) error {
		err := p.Do(ctx, streams, "faults")
		outcome := "passed"
		if isResult(err) {
			outcome = "undecided"
		} else if err != nil {
			outcome = "FAILED"
		}
		outcomes = append(outcomes, p.Name+" "+outcome)
		c.out.printf("\n")
		return err
	})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if outcomes == nil {
		return errors.New("faults: no product could be searched: raftrig doctor lists what is missing")
	}
	c.out.printf("%s\n", strings.Join(outcomes, ", "))
	return failed
}
