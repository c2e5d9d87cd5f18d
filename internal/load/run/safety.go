package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"raftrig/internal/load/optional"
	"raftrig/internal/load/safety"
	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

const inspectUsage = "with an existing cluster, download each node's data for the safety check"

// probes reports whether the run includes the per-node probe.
func (k *knobs) probes(p loadgen.Product) bool {
	return k.faults != "" && len(p.Reads) > 0 && !p.Keyless && k.History != loadgen.NoHistory
}

// audit is a system's own part of the safety check, if it has one.
type audit struct{ safety.Audit }

func (a audit) start(origin time.Time) {
	if a.Audit != nil {
		a.Start(origin)
	}
}

func (a audit) finish() (watches, leases safety.Audited) {
	if a.Audit != nil {
		watches, leases = a.Finish()
	}
	return watches, leases
}

// prepareSafety tells the system, before the load, what the safety check will ask of it.
func (k *knobs) prepareSafety(sys loadgen.System) (a audit, err error) {
	if k.History == loadgen.NoHistory {
		return a, nil
	}
	if archiver, ok := sys.(optional.Archiver); ok {
		archiver.ArchiveWrites(k.First + 1)
	}
	if auditor, ok := sys.(optional.Auditor); ok {
		a.Audit, err = auditor.Audit(k.Config, k.faults != "")
	}
	return a, err
}

// checkSafety runs the safety check, stores its result in run, and returns the audit's evidence.
// An interrupted run is checked too; a further interrupt ends the check.
func (k *knobs) checkSafety(ctx context.Context, sys loadgen.System, members []int, h *history.History, a audit, run *record.Run) (evidence string) {
	watches, leases := a.finish()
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
	from, why := excuse(run)
	if why != "" && proof.Violated(run) {
		safety.Excuse(&run.Proof, h, from, why)
	}
	return safety.AddAudit(&run.Proof, watches, leases, from, why)
}

// excuse returns why the servers' configuration permits violations from some time on, or "".
func excuse(run *record.Run) (from time.Duration, why string) {
	switch from, ok := safety.Forgotten(run); {
	case !ok:
		return 0, ""
	case run.Cluster.Durable == record.Memory:
		return from, "a majority lost its in-memory logs (DURABLE=written survives that)"
	default:
		return from, "nodes lost power with unsynced logs (DURABLE=synced survives that)"
	}
}
