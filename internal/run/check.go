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
	// auditEvidence describes what the product's own check of its watches and leases, the audit, has found
	// violated. It is empty if there is nothing.
	auditEvidence string
	output        *output
	console       *console
}

// check completes the record and sets its verdict. Each step may use what the earlier ones have added.
//
// It cannot fail: what it cannot find out is recorded as not checked. ctx may have ended, because an
// interrupted run is checked too.
func (m *measuredRun) check(ctx context.Context) *checkedRun {
	prepared, run := m.prepared, m.record
	run.Cluster.Nodes = slices.Clone(run.Cluster.Nodes) // the partial records that were saved during the run share this slice
	m.recordEvents(ctx)
	auditEvidence := m.checkCorrectness(ctx)
	m.judge(ctx)
	redact.Learned(run) // masks secrets, including those that the servers were given

	conn := prepared.cluster.conn
	return &checkedRun{
		record: run, result: m.result, auditEvidence: auditEvidence, output: m.instruments.output, console: prepared.console,
		transcript: safety.Transcript{Run: run, History: m.result.History, Config: prepared.knobs.Config, Levels: safety.Levels(conn.target.Product), Has: conn.can.Safety},
	}
}

// recordEvents records what happened during the run. The script and the faults are nil in a run without
// faults, and their methods allow that.
func (m *measuredRun) recordEvents(ctx context.Context) {
	prepared, instruments, run := m.prepared, m.instruments, m.record
	knobs, conn := prepared.knobs, prepared.cluster.conn

	// The history of operations gets the probes' requests, and what was known about the keys before the run.
	instruments.probes.nodes.Finish(m.result.History)
	describeKeys(m.result.History, knobs.WantPreload, conn.keyless())
	instruments.probes.finishGroups(run, m.result.History)

	// These compare the nodes' status at the opening of the window with that at its close.
	recordGroups(run, instruments.window.status)
	recordApply(run, instruments.window.status)

	// The later steps need a healed cluster.
	instruments.faults.awaitUndoAndRecord(ctx, run, m.result, knobs.Config)
	if !prepared.script.injects() { // an injector records the exits itself
		prepared.logs.recordExits(run)
	}

	// Signals are the servers' own metrics, and polls are requests for their Raft status. A product's last
	// signals may include that status, so the signals come first.
	instruments.signals.record(ctx, run, summary.Window(knobs.Window))
	instruments.polls.record(run)
	recordMembers(ctx, run, conn, prepared.members, instruments.usage.addNode) // a node that has joined counts towards the hosts' usage
	recordOtherWrites(ctx, run, conn, prepared.cluster.nodes)                  // those of other clients of an existing cluster
	// The percentiles of the answered requests alone are stored for readers that decode no histogram.
	run.Served = served.Of(run)
}

// checkCorrectness checks safety and liveness, and returns the evidence of the product's audit.
func (m *measuredRun) checkCorrectness(ctx context.Context) (auditEvidence string) {
	prepared, instruments, run := m.prepared, m.instruments, m.record
	knobs, conn := prepared.knobs, prepared.cluster.conn

	checker := safetyCheck{
		system: conn.cluster.System, nodes: cluster.Numbers(prepared.cluster.nodes), audit: instruments.audit, probe: instruments.probes.nodes,
		options: safety.Options{Skip: knobs.SkipSafety, Inspect: knobs.Inspect, Members: conn.target.Roster.Members(), Levels: safety.Levels(conn.target.Product)},
	}
	auditEvidence = checker.check(ctx, run, m.result.History)
	if run.Rig.Misconfigured { // the safety check has found that the client does not work as it declares
		m.result.History = nil // checking it later would blame the servers for the client's mistake
	}
	remarkOnTerms(run, prepared.members.TermAnomalies())
	// The hosts' usage must precede the liveness check, which accuses no node on a busy host.
	instruments.usage.record(run)
	if instruments.faults != nil {
		checkLiveness(ctx, run, m.result, instruments.faults.runner, conn.cluster)
	}
	return auditEvidence
}

// judge decides whether the figures can be trusted, and explains them.
func (m *measuredRun) judge(ctx context.Context) {
	prepared, instruments, run := m.prepared, m.instruments, m.record
	knobs, conn := prepared.knobs, prepared.cluster.conn

	prepared.emulation.record(run, len(conn.hosts))
	prepared.cluster.compilers.judge(run, instruments.window.status, knobs.Warmup) // whether the JVMs' JIT compilers had finished
	instruments.warmup.record(run, instruments.usage, prepared.cluster.nodes, instruments.window.status.closed)
	judgeSLO(run, instruments.slo, m.result)
	judgeValidity(run, knobs.Limits, summary.Window(knobs.Window))
	attributeSLO(run) // a miss that the rig may have caused is not the product's
	// The verdict cannot see that a thread of the load generator busy-waits on a core that the servers need.
	addNote(run, prepared.lanes.placement.Warning)
	addNote(run, prepared.description.membershipNote)
	addNote(run, connectionQueueNote(run, conn.target.Product))
	diagnose(run)
	hasFaults := prepared.script != nil
	prepared.logs.quote(ctx, run, m.result.History, hasFaults) // adds notable lines of the servers' logs to the diagnosis
	instruments.metrics.Finish(run)
}

// judgeValidity sets the verdict. The steps before it write to other parts of the record, and only later ones add notes.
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
