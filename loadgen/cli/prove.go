package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"raftrig/internal/load/safety"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

const inspectUsage = "with an existing cluster, download each node's data for the safety check"

// probes reports whether the run includes the per-node probe.
func (k *knobs) probes(p loadgen.Product) bool {
	return k.faults != "" && len(p.Reads) > 0 && !p.Keyless && k.History != loadgen.NoHistory
}

// prepareSafety tells the system, before the load, what the safety check will ask of it.
func (k *knobs) prepareSafety(sys loadgen.System) {
	if a, ok := sys.(safety.Archiver); ok && k.History != loadgen.NoHistory {
		a.ArchiveWrites(k.First + 1)
	}
}

// checkSafety runs the safety check and stores its result in run. An interrupted run is
// checked too; a further interrupt ends the check.
func (k *knobs) checkSafety(ctx context.Context, sys loadgen.System, members []int, h *history.History, run *record.Run) {
	ctx, stop := signal.NotifyContext(context.WithoutCancel(ctx), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if h != nil {
		h.Preloaded = k.preload
	}
	// k.History is also NoHistory when none can be kept; counts and digests are checked then.
	result := safety.Check(ctx, sys, h, run, safety.Options{Skip: k.history == loadgen.NoHistory.String(), Inspect: k.inspect, Members: members})
	run.Proof = result.Proof
	for node, text := range result.Behind {
		if n := run.Cluster.Node(node); n != nil {
			n.Behind = text
		}
	}
	if from, ok := forgotten(run); ok && run.Proof.State == record.Violated {
		safety.Excuse(&run.Proof, h, from, "a majority lost its in-memory logs (DURABLE=written survives that)")
	}
}
