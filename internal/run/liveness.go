package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/faultrun"
	"raftrig/internal/fault/liveness"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/run/safety"
	"raftrig/loadgen"
	"raftrig/record"
)

// checkLiveness completes the Proof of a fault run, after its safety check.
func checkLiveness(ctx context.Context, run *record.Run, result *loadgen.Result, runner *faultrun.Run, c *cluster.Cluster) {
	if ctx.Err() != nil {
		liveness.Skip(&run.Proof, "interrupted")
		return
	}
	runner.CheckLiveness(run, result)
	if proof.Safety(run).Result() == check.NotChecked && !run.Rig.Misconfigured {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		reportVanished(run, c.Status(ctx))
	}
}

// reportVanished fails the safety check if the cluster did not recover, and every member reports
// that its data is gone. The check itself requires a leader, which such a cluster lacks.
func reportVanished(run *record.Run, nodes []loadgen.NodeStatus) {
	keeps := func(n loadgen.NodeStatus) bool { return !errors.Is(n.Err, liveness.ErrVanished) }
	if _, excused := safety.Forgotten(run); excused || run.AckedTotal == 0 || run.Unrecovered() == nil || len(nodes) == 0 || slices.ContainsFunc(nodes, keeps) {
		return
	}
	p := &run.Proof
	p.Lost = uint64(run.AckedTotal)
	p.Writes = record.Property{Result: record.Failed, Code: "vanished", Text: fmt.Sprintf("every node has lost all %d acknowledged writes: %v", run.AckedTotal, nodes[0].Err)}
	proof.Conclude(p)
}
