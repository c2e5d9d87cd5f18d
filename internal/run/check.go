package run

import (
	"context"
	"slices"

	"raftrig/internal/report/summary"
	"raftrig/internal/results/served"
	"raftrig/internal/text/redact"
	"raftrig/loadgen"
	"raftrig/record"
)

// checks complete the record after the load. Each may use what the earlier ones have added.
var checks = []func(*Run, context.Context, *record.Run){
	// What happened during the run.
	(*Run).finishHistory,
	(*Run).finishGroupProbe,
	(*Run).recordGroups,
	(*Run).recordApply,
	(*Run).recordFaults, // returns when all faults are undone, so the checks below see a healed cluster
	(*Run).recordDeadNodes,
	(*Run).recordSignals,
	(*Run).recordPolls, // after recordSignals, whose last readings count as polls
	(*Run).recordMembers,
	(*Run).recordOtherWrites,
	(*Run).recordServed,

	// Whether the cluster behaved correctly.
	(*Run).checkSafety,
	(*Run).remarkOnTerms,
	(*Run).recordHostUsage, // before checkLiveness, which accuses no node on a busy host
	(*Run).checkLiveness,

	// Whether the figures can be trusted, and what they mean.
	(*Run).recordEmulation,
	(*Run).judgeCompilers,
	(*Run).recordSettling,
	(*Run).judgeSLO,
	(*Run).judgeValidity,
	(*Run).attributeSLO,
	(*Run).noteSharedCore,
	(*Run).noteMembership,
	(*Run).noteConnectionQueue,
	(*Run).diagnose,
	(*Run).quoteLogs,
	(*Run).publishMetrics,
}

// Check returns the run's record, with its verdict. It cannot fail: what it cannot find out is
// recorded as not checked. ctx may have ended, because an interrupted run is checked too.
func (r *Run) Check(ctx context.Context) *record.Run {
	run := r.assemble(r.result)
	run.Cluster.Nodes = slices.Clone(run.Cluster.Nodes) // earlier partial records share them
	for _, check := range checks {
		check(r, ctx, run)
	}
	redact.Learned(run)
	return run
}

func (r *Run) judgeValidity(_ context.Context, run *record.Run) {
	run.Verdict = loadgen.Judge(run, r.knobs.Limits)
	run.Verdict.Notes = append(run.Verdict.Notes, summary.Window(r.knobs.Window).Notes(run)...)
	if note := run.Cluster.SyncNote(); note != "" {
		run.Verdict.Notes = append(run.Verdict.Notes, note)
	}
}

// recordServed stores the served requests' percentiles, for readers that decode no histogram.
func (r *Run) recordServed(_ context.Context, run *record.Run) { run.Served = served.Of(run) }
