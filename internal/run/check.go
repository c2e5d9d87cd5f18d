package run

import (
	"context"
	"slices"

	"raftrig/internal/cluster"
	"raftrig/internal/report/summary"
	"raftrig/internal/results/served"
	"raftrig/internal/run/safety"
	"raftrig/internal/text/redact"
	"raftrig/loadgen"
	"raftrig/record"
)

// checkedRun is a run whose record is complete and judged.
type checkedRun struct {
	record *record.Run
	result *loadgen.Result
	// transcript can print the operations of a linearizability violation.
	transcript safety.Transcript
	// auditEvidence describes violated watch and lease guarantees. It is empty if there are none.
	auditEvidence string
	output        *output
	console       *console
}

// check completes the record and sets its verdict. Each step may use what the earlier ones have added.
//
// It cannot fail: what it cannot find out is recorded as not checked. ctx may have ended, because an
// interrupted run is checked too.
func (m *measuredRun) check(ctx context.Context) *checkedRun {
	p, run := m.prepared, m.record
	run.Cluster.Nodes = slices.Clone(run.Cluster.Nodes) // earlier partial records share them
	m.recordEvents(ctx)
	auditEvidence := m.checkCorrectness(ctx)
	m.judge(ctx)
	redact.Learned(run)

	conn := p.cluster.conn
	return &checkedRun{
		record: run, result: m.result, auditEvidence: auditEvidence, output: m.instruments.output, console: p.console,
		transcript: safety.Transcript{Run: run, History: m.result.History, Config: p.knobs.Config, Levels: safety.Levels(conn.target.Product), Has: conn.can.Safety},
	}
}

// recordEvents records what happened during the run.
func (m *measuredRun) recordEvents(ctx context.Context) {
	p, in, run := m.prepared, m.instruments, m.record
	k, conn := p.knobs, p.cluster.conn

	in.probes.nodes.Finish(m.result.History)
	describeKeys(m.result.History, k.WantPreload, conn.keyless())
	in.probes.finishGroups(run, m.result.History)
	recordGroups(run, in.window.status)
	recordApply(run, in.window.status)
	// This returns when all faults are undone, so the later steps see a healed cluster.
	in.faults.record(ctx, run, m.result, k.Config)
	if !p.script.injects() { // an injector records the exits itself
		p.logs.recordExits(run)
	}
	in.signals.record(ctx, run, summary.Window(k.Window))
	in.polls.record(run) // after the signals, whose last readings count as polls
	recordMembers(ctx, run, conn, p.members, in.usage.addNode)
	recordOtherWrites(ctx, run, conn, p.cluster.nodes)
	run.Served = served.Of(run) // for readers that decode no histogram
}

// checkCorrectness checks safety and liveness, and returns the evidence of the product's audit.
func (m *measuredRun) checkCorrectness(ctx context.Context) (auditEvidence string) {
	p, in, run := m.prepared, m.instruments, m.record
	k, conn := p.knobs, p.cluster.conn

	safetyCheck := safetyCheck{
		system: conn.cluster.System, nodes: cluster.Numbers(p.cluster.nodes), audit: in.audit, probe: in.probes.nodes,
		options: safety.Options{Skip: k.SkipSafety, Inspect: k.Inspect, Members: conn.target.Roster.Members(), Levels: safety.Levels(conn.target.Product)},
	}
	auditEvidence = safetyCheck.check(ctx, run, m.result.History)
	if run.Rig.Misconfigured {
		m.result.History = nil // checking it later would blame the servers for the client's mistake
	}
	remarkOnTerms(run, p.members.TermAnomalies())
	in.usage.record(run) // the liveness check accuses no node on a busy host
	if in.faults != nil {
		checkLiveness(ctx, run, m.result, in.faults.runner, conn.cluster)
	}
	return auditEvidence
}

// judge decides whether the figures can be trusted, and explains them.
func (m *measuredRun) judge(ctx context.Context) {
	p, in, run := m.prepared, m.instruments, m.record
	k, conn := p.knobs, p.cluster.conn

	p.emulation.record(run, len(conn.hosts))
	p.cluster.compilers.judge(run, in.window.status, k.Warmup)
	in.warmup.record(run, in.usage, p.cluster.nodes, in.window.status.closed)
	judgeSLO(run, in.slo, m.result)
	judgeValidity(run, k.Limits, summary.Window(k.Window))
	attributeSLO(run)
	// The verdict cannot see that a lane spins on a core for which the servers wait.
	addNote(run, p.lanes.placement.Warning)
	addNote(run, p.description.membershipNote)
	addNote(run, connectionQueueNote(run, conn.target.Product))
	diagnose(run)
	p.logs.quote(ctx, run, m.result.History, p.script != nil)
	in.metrics.Finish(run)
}

// judgeValidity sets the verdict, and so replaces any earlier note.
func judgeValidity(run *record.Run, limits loadgen.Limits, window summary.Window) {
	run.Verdict = loadgen.Judge(run, limits)
	run.Verdict.Notes = append(run.Verdict.Notes, window.Notes(run)...)
	addNote(run, run.Cluster.SyncNote())
}

// addNote adds a note to the verdict, unless it is empty.
func addNote(run *record.Run, note string) {
	if note != "" {
		run.Verdict.Notes = append(run.Verdict.Notes, note)
	}
}
