package run

import (
	"cmp"
	"context"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/results/proof"
	"raftrig/internal/run/safety"
	"raftrig/loadgen"
	"raftrig/record"
)

// startAudit tells the system what the safety check will ask of it, and starts its own audit.
func (r *Run) startAudit(context.Context) (_ observer, err error) {
	k := r.knobs
	if k.History == loadgen.NoHistory {
		return observer{}, nil
	}
	if archive := r.can.Safety.ArchiveWrites; archive != nil {
		archive(k.First + 1)
	}
	if audit := r.can.Safety.Audit; audit != nil {
		r.audit, err = audit(k.Config, k.Faults != "")
	}
	if err != nil || r.audit == nil {
		return observer{}, err
	}
	r.onClose(func() { r.audit.Finish() })
	return observer{begin: r.audit.Start}, nil
}

// wantsProbe reports whether the run includes the per-node probe, if the product's client allows it.
func (r *Run) wantsProbe() bool {
	return r.knobs.Faults != "" && len(r.target.Product.Reads) > 0 && !r.keyless() && r.knobs.History != loadgen.NoHistory
}

// keyless reports whether the writes ignore the keys of their operations.
func (r *Run) keyless() bool { return r.target.Product.Keyless || r.can.IgnoresKeys }

func (r *Run) startProbe(context.Context) (_ observer, err error) {
	if !r.wantsProbe() {
		return observer{}, nil
	}
	if r.probe, err = safety.NewProbe(r.cluster.System, len(r.hosts), r.knobs.Config); err != nil {
		return observer{}, err
	}
	r.onClose(r.probe.Close)
	if r.can.Safety.Inspector == nil && !r.knobs.Foreign { // an existing cluster gets as few keys as possible
		err = r.probe.AddMarkers(r.cluster.System, r.knobs.Config, safety.Levels(r.target.Product)[0])
	}
	return observer{begin: func(origin time.Time) {
		r.probe.Abort = r.rig.Stop
		if r.groupProbe != nil {
			r.probe.Reserved = r.groupProbe.Reserved
		}
		r.probe.Start(origin)
	}}, cmp.Or(err, r.probe.Err())
}

// finishHistory ends the probe, and adds its operations to the history.
func (r *Run) finishHistory(context.Context, *record.Run) {
	h := r.result.History
	r.probe.Finish(h)
	if h == nil {
		return
	}
	if h.Preloaded = r.knobs.WantPreload; r.keyless() {
		h.Keys = 0 // -keys only sized the preload
	}
}

// checkSafety compares what the run was told with what the nodes hold. An interrupted run is
// checked too; a further interrupt ends the check.
func (r *Run) checkSafety(ctx context.Context, run *record.Run) {
	var watches, leases proof.Audited
	if r.audit != nil {
		watches, leases = r.audit.Finish()
	}
	ctx, stop := signal.NotifyContext(context.WithoutCancel(ctx), os.Interrupt, syscall.SIGTERM)
	defer stop()
	h := r.result.History
	result := safety.Result{Proof: safety.Misconfigured(), Err: r.probe.Err()}
	options := safety.Options{
		Skip: r.knobs.SkipSafety, Inspect: r.knobs.Inspect, Members: r.target.Roster.Members(), Levels: safety.Levels(r.target.Product),
	}
	if result.Err == nil && !run.Rig.Misconfigured {
		result = safety.Check(ctx, r.cluster.System, h, run, options)
	}
	if run.Proof = result.Proof; result.Err != nil {
		run.Rig.Fault, run.Rig.Misconfigured = result.Err.Error(), true
	}
	if run.Rig.Misconfigured {
		r.result.History = nil // checking it later would blame the servers
		return
	}
	r.probe.Qualify(&run.Proof, cluster.Numbers(r.nodes))
	for node, text := range result.Behind {
		if n := run.Cluster.Node(node); n != nil {
			n.Behind = text
		}
	}
	from, why := excuse(run)
	if why != "" && proof.Violated(run) {
		safety.Excuse(&run.Proof, h, from, why)
	}
	r.output.evidence = safety.AddAudit(&run.Proof, watches, leases, from, why)
	safety.AddMembers(ctx, r.cluster.System, run, options)
}

// remarkOnTerms notes terms that Raft rules out, unless the nodes were allowed to forget theirs.
func (r *Run) remarkOnTerms(_ context.Context, run *record.Run) {
	_, forgotten := safety.Forgotten(run)
	if found := r.changes.TermAnomalies(); len(found) > 0 && !forgotten && !run.Rig.Misconfigured {
		run.Proof.Remark = strings.Join(found, ", and ") + ": Raft rules that out unless a node loses its data; see the nodes' logs"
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
