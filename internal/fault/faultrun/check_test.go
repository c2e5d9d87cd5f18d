package faultrun

import (
	"context"

	"raftrig/record"
)

// Check is CheckRun without a load, and so without evidence that would end the wait early.
func (r *Run) Check(ctx context.Context) []record.Fault {
	<-r.loop.ended
	r.recovery.run(ctx, func(nodes []int) (violating, undecided []int) { return nil, nodes })
	return r.Faults()
}
