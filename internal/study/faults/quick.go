package faults

import (
	"io"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/faultcost"
	"raftrig/internal/results/quick"
	"raftrig/internal/run/safety"
	"raftrig/record"
)

// fullFaultRuns is the default REPEATS of faults.
const fullFaultRuns = 5

// quickFaultWarmup can be short, because a script takes its own baseline before its first calm step.
const quickFaultWarmup = 2 * time.Second

// MarkQuick adds to each product what its runs lack, compared with faults without QUICK.
func MarkQuick(all []*faultcost.Product) {
	for _, d := range all {
		runs := d.Records()
		leftOut := []string{quick.Fewer(d.Runs, fullFaultRuns, "runs")}
		steps, _ := fault.Parse(runs[0].Script, fault.AnyNode)
		sameKind := func(a, b fault.Step) bool { return a.Fault.Kind == b.Fault.Kind }
		withoutKills := !steps.Has(fault.Kill) && slices.EqualFunc(steps, promised(fault.Quick(), d.Durable, io.Discard), sameKind)
		if withoutKills {
			leftOut = append(leftOut, "pauses, transfers, further partitions, slow nodes, delays and overlapping faults")
		} else if steps.IsDefault() && !steps.Has(fault.Pause) {
			leftOut = append(leftOut, "follower crashes, pauses, transfers, one-way partitions, slow nodes, full disks, delays and overlapping faults")
			if !slices.ContainsFunc(runs, partitioned) {
				leftOut = append(leftOut, "the partition, which could not be injected")
			}
			if safety.Unreached(runs...) != "" {
				leftOut = append(leftOut, "a restart after a reported snapshot")
			}
		}
		d.Quick = quick.New(d.Uncertainty(), leftOut...)
	}
}

func partitioned(run *record.Run) bool {
	return slices.ContainsFunc(run.Faults, func(f record.Fault) bool { return fault.Kind(f.Kind()) == fault.Cut && f.UndoneAtS != nil })
}
