package raftrigcmd

import (
	"cmp"
	"context"

	"raftrig/internal/option"
	"raftrig/internal/results/quick"
	"raftrig/internal/study/safetycheck"
	"raftrig/rig"
)

// checkSafety is faults with FAULTS=all.
func checkSafety(ctx context.Context, out console, plans planner, options option.Set, products []*rig.Product) error {
	err := safetycheck.Precheck(ctx, products, func(p *rig.Product, command string) error {
		return precheck{plans: plans}.command(ctx, goal{product: p, command: command})
	})
	if err != nil {
		return err
	}
	streams := out.aside()
	streams.Stdout = out.Stderr // the parts' own results are progress
	result, err := safetycheck.Run(ctx, products, streams, func(err error) int { return out.reportError(ctx, err) })
	var note *quick.Note
	if options.On(option.QUICK) {
		note = quick.New("fewer faults miss rare bugs, and this script cannot find a stale read", "most steps of the script", "most power failures", "most of the search")
	}
	return cmp.Or(out.writeResult(options.Text(option.FORMAT), note.Add(result)), err)
}
