package run

import (
	"context"

	"raftrig/internal/system/lanethread"
	"raftrig/record"
)

// setUpLane prepares the calling thread for a lane.
func (r *Run) setUpLane(lane int) error {
	if r.can.AnyThread {
		lanethread.AllowMoves()
	}
	return r.placement.SetUpLane(lane)
}

// noteSharedCore covers what the verdict cannot see: a spinning lane that gets all of a core
// leaves the servers waiting for it.
func (r *Run) noteSharedCore(_ context.Context, run *record.Run) {
	if warning := r.placement.Warning; warning != "" {
		run.Verdict.Notes = append(run.Verdict.Notes, warning)
	}
}
