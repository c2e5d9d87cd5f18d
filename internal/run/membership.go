package run

import (
	"context"

	"raftrig/internal/cluster"
	"raftrig/record"
)

// checkMembership refuses nodes that are not one cluster.
func (r *Run) checkMembership(ctx context.Context) error {
	report, err := r.cluster.CheckMembership(ctx, r.nodes, cluster.ChangeTimeout)
	if err == nil {
		r.membershipNote, err = report.Verdict(r.knobs.Degraded)
	}
	if err != nil || cluster.LeaderAgreed(r.nodes) {
		return err
	}
	return r.awaitLeader(ctx) // the check may have waited for an election
}

// noteMembership records that the nodes were not shown to be one cluster.
func (r *Run) noteMembership(_ context.Context, run *record.Run) {
	if r.membershipNote != "" {
		run.Verdict.Notes = append(run.Verdict.Notes, r.membershipNote)
	}
}
