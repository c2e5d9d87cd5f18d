package raftrigcmd

import (
	"cmp"
	"context"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig"
)

// measureFigures measures what figures/ holds, and rewrites the tables. With LONG, it first runs
// the fault campaign, whose options and console are those of figures.
func measureFigures(ctx context.Context, w rig.Workspace, plans planner, campaign faultCampaign) (err error) {
	if w.Installed() {
		return exit.Usagef("figures requires a checkout of raftrig")
	}
	campaign.out.Last = false
	options, streams := campaign.options, campaign.out.Streams
	var campaignErr error
	if options.On(option.LONG) {
		campaign.options = options.For("faults").Without(option.SLO, option.QUICK).With( // those two are meant for choose
			option.NAME.Is("figures-"+record.Commit),
			option.REPEATS.Is(cmp.Or(options.Text(option.REPEATS), "1")),
			option.FIGURES.Is(cmp.Or(options.Text(option.FIGURES), "figures")))
		series, openErr := campaign.openSeries() // it also outlasts an interruption of choose
		if openErr != nil {
			return openErr
		}
		defer func() { err = cmp.Or(err, series.Close(ctx)) }()
		if campaignErr = campaign.measure(ctx, series); isFailure(campaignErr) {
			return campaignErr
		}
	}
	if err = plans.compare(ctx, options, streams); isFailure(err) { // the tables mark what is INVALID
		return err
	}
	return cmp.Or(w.Make(ctx, streams, "table"), err, campaignErr)
}
