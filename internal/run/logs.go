package run

import (
	"context"
	"time"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/analysis/logs"
	"raftrig/internal/fault"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/past"
	"raftrig/internal/results/proof"
	"raftrig/record"
	"raftrig/record/history"
)

// serverLogs reads the servers' logs through the fleet, which alone knows where they are.
type serverLogs struct {
	dial  fleetDialer    // nil if this run must not use the fleet
	marks map[int]string // where each node's log ended before the load; nil if that is unknown
}

// newServerLogs returns the logs of a run with that Options.LockDir. Runs that have one overlap in one
// process, whose only stream to the fleet belongs to the run that injects faults.
func newServerLogs(dial fleetDialer, lockDir string, injectsFaults bool) serverLogs {
	if lockDir != "" && !injectsFaults {
		return serverLogs{}
	}
	return serverLogs{dial: dial}
}

// fleet returns nil if the logs cannot be read.
func (l *serverLogs) fleet() *fault.Fleet {
	if l.dial == nil {
		return nil
	}
	fleet, err := l.dial()
	if err != nil {
		return nil
	}
	return fleet
}

// mark notes where the logs end before the load, because their lines may have no times.
func (l *serverLogs) mark(ctx context.Context) {
	if fleet := l.fleet(); fleet != nil {
		l.marks = fleet.MarkLogs(ctx)
	}
}

// recordExits keeps the logs of the absent nodes whose processes have exited.
func (l *serverLogs) recordExits(run *record.Run) {
	var absent []int
	for _, n := range run.Cluster.Nodes {
		if n.Absent != "" {
			absent = append(absent, n.ID)
		}
	}
	if absent == nil || run.Cluster.Foreign {
		return
	}
	if fleet := l.fleet(); fleet != nil {
		for _, exit := range fleet.Dead(context.Background(), absent) {
			run.Exits = append(run.Exits, record.Exit{Node: exit.Node, Log: exit.Log})
		}
	}
}

// quote adds the servers' most notable lines to the diagnosis of a run that was slow or failed.
func (l *serverLogs) quote(ctx context.Context, run *record.Run, h *history.History, scripted bool) {
	defer func() { _ = recover() }() // a rule that panics must not lose the record; the diagnosis has reported it
	period, bad := badPeriod(run, h, scripted)
	if !bad || ctx.Err() != nil || l.marks == nil {
		return
	}
	// The margin is for logs with whole seconds, and for the clocks of other hosts. It must not
	// include the preparation, whose leadership transfer causes warnings.
	const margin = time.Second
	period.From, period.To = period.From.Add(-margin), period.To.Add(margin)
	if period.From.Before(run.Started) {
		period.From = run.Started
	}
	exited := results.Map(run.Exits, func(e record.Exit) int { return e.Node })
	for _, f := range run.Faults {
		exited = append(exited, results.Map(f.Unrecovered, func(n record.NodeFailure) int { return n.Node })...)
	}
	run.Diagnosis.Log = logs.Quote(l.fleet().RecentLogs(ctx, l.marks), exited, period, time.Now())
}

// badPeriod returns when a run failed or was slow. A scripted run is meant to be slow, so only its
// failure counts.
func badPeriod(run *record.Run, h *history.History, scripted bool) (_ past.Period, bad bool) {
	at := func(s float64) time.Time { return run.Started.Add(time.Duration(s * 1e9)) }
	if v := violation(run, h); v != nil {
		last := len(v.Ops) - 1
		return past.Period{From: at(float64(v.Ops[max(0, last-1)].Call) / 1e9), To: at(float64(v.Ops[last].Call) / 1e9)}, true
	}
	if proof.Violated(run) || proof.Liveness(run).Result() == check.Violated || run.Unrecovered() != nil || len(run.Exits) > 0 || run.Rig.Fault != "" {
		return past.Period{From: run.Started, To: time.Now()}, true
	}
	if scripted {
		return past.Period{}, false
	}
	from, to, bad := diagnosis.BadPeriod(run)
	return past.Period{From: at(run.Knobs.WarmupS + from), To: at(run.Knobs.WarmupS + to)}, bad
}
