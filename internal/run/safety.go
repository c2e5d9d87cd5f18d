package run

import (
	"context"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/internal/run/safety"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

// startAudit tells the system what the safety check will ask of it, and sets up the system's own audit
// of watches and leases. It returns nil if the run has no audit.
func startAudit(conn *connection, load loadgen.Config, scripted bool, cleanups *cleanupStack) (proof.Audit, error) {
	if load.History == loadgen.NoHistory {
		return nil, nil
	}
	if archive := conn.can.Safety.ArchiveWrites; archive != nil {
		archive(load.First + 1)
	}
	if conn.can.Safety.Audit == nil {
		return nil, nil
	}
	audit, err := conn.can.Safety.Audit(load, scripted)
	if err != nil || audit == nil {
		return nil, err
	}
	cleanups.add(func() { audit.Finish() })
	return audit, nil
}

// auditObserver starts an audit with the load. The audit may be nil.
func auditObserver(audit proof.Audit) observer {
	if audit == nil {
		return observer{}
	}
	return observer{begin: audit.Start}
}

// describeKeys tells a history, which may be nil, what the rig does not know about its keys.
func describeKeys(h *history.History, preloaded, keyless bool) {
	if h == nil {
		return
	}
	h.Preloaded = preloaded
	if keyless {
		h.Keys = 0 // -keys only sized the preload
	}
}

// safetyCheck compares the replies that a run has received with what the nodes hold.
type safetyCheck struct {
	system  loadgen.System
	nodes   []int // the members before the load
	options safety.Options
	audit   proof.Audit   // nil if the run has none
	probe   *safety.Probe // nil if the run has none
}

// check sets the record's Proof, and returns the evidence of violated watch and lease guarantees. If the
// client turns out to be misconfigured, it records that instead.
//
// An interrupted run is checked too; a further interrupt ends the check.
func (c safetyCheck) check(ctx context.Context, run *record.Run, h *history.History) (auditEvidence string) {
	var watches, leases proof.Audited
	if c.audit != nil {
		watches, leases = c.audit.Finish()
	}
	ctx, stop := signal.NotifyContext(context.WithoutCancel(ctx), os.Interrupt, syscall.SIGTERM)
	defer stop()
	result := safety.Result{Proof: safety.Misconfigured(), Err: c.probe.Err()}
	if result.Err == nil && !run.Rig.Misconfigured {
		result = safety.Check(ctx, c.system, h, run, c.options)
	}
	run.Proof = result.Proof
	if result.Err != nil {
		run.Rig.Fault, run.Rig.Misconfigured = result.Err.Error(), true
	}
	if run.Rig.Misconfigured {
		return ""
	}
	c.probe.Qualify(&run.Proof, c.nodes)
	for node, text := range result.Behind {
		if n := run.Cluster.Node(node); n != nil {
			n.Behind = text
		}
	}
	from, why := excuse(run)
	if why != "" && proof.Violated(run) {
		safety.Excuse(&run.Proof, h, from, why)
	}
	auditEvidence = safety.AddAudit(&run.Proof, watches, leases, from, why)
	safety.AddMembers(ctx, c.system, run, c.options)
	return auditEvidence
}

// remarkOnTerms notes terms that Raft rules out, unless the nodes were allowed to forget theirs.
func remarkOnTerms(run *record.Run, anomalies []string) {
	_, forgotten := safety.Forgotten(run)
	if len(anomalies) > 0 && !forgotten && !run.Rig.Misconfigured {
		run.Proof.Remark = strings.Join(anomalies, ", and ") + ": Raft rules that out unless a node loses its data; see the nodes' logs"
	}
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

// violation returns the operations of a history that are not linearizable. It returns nil if there is
// no history, or if the safety check has found no violation or has excused it.
func violation(run *record.Run, h *history.History) *history.Violation {
	if h == nil || !proof.Violated(run) {
		return nil
	}
	_, v := h.Check()
	return v
}
