package loadgen

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"raftrig/internal/results/limit"
	"raftrig/internal/results/proof"
	"raftrig/record"
)

// Limits are what a run is judged by. Shares are fractions, 0.01 for 1 %.
type Limits struct {
	// Achieved: how far the answered rate may stay below the offered one.
	Achieved float64
	// Queue: how far what is outstanding may grow within the window, beside all
	// that was offered.
	Queue float64
	// Dropped: the share of offered requests from which drops by the rig
	// invalidate the run.
	Dropped float64
	// Errors: the share of failed and unanswered requests from which they do.
	Errors float64
	// LagP50 and LagP99: how large the rig's lag may be beside the latency
	// at the same percentile.
	LagP50, LagP99 float64
	// Little: how far throughput x latency / outstanding may lie from 1.
	Little float64
	// SpinShare: the least share of its core that a spinning lane must get.
	SpinShare float64
	// GCPause: the longest pause of the garbage collector in the window. A window of two
	// minutes or more may have longer ones if their sum is negligible.
	GCPause time.Duration
	// Others, Stolen and Throttled: the largest share of a host's CPU time that
	// other processes take, the hypervisor, or what a CPU quota keeps the run from.
	Others, Stolen, Throttled float64
	// Away: for how much of the window the client may have been stopped.
	Away float64
}

// DefaultLimits of law 9.
func DefaultLimits() Limits {
	return Limits{
		Achieved: 0.01, Queue: 0.005, Dropped: 0.001, Errors: 0.001,
		LagP50: 0.10, LagP99: 0.33,
		Little: 0.10, SpinShare: 0.95, GCPause: 500 * time.Microsecond,
		Others: 0.08, Stolen: 0.05, Throttled: 0.01, Away: 0.01,
	}
}

// Map of the limits by flag name, for the record.
func (l Limits) Map() map[string]string {
	f := func(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }
	return map[string]string{
		"max-off": f(l.Achieved), "max-queue": f(l.Queue), "max-dropped": f(l.Dropped), "max-errors": f(l.Errors),
		"max-lag-p50": f(l.LagP50), "max-lag-p99": f(l.LagP99), "max-little": f(l.Little),
		"min-spin-share": f(l.SpinShare), "max-gc-pause": l.GCPause.String(),
		"max-others": f(l.Others), "max-stolen": f(l.Stolen), "max-throttled": f(l.Throttled), "max-away": f(l.Away),
	}
}

// Judge a run by law 9: every reason not to trust it, each with its figure,
// its limit and what to do.
func Judge(run *record.Run, l Limits) record.Verdict {
	v := record.Verdict{Limits: l.Map()}
	fail := func(code string, value, limit float64, format string, args ...any) {
		v.Reasons = append(v.Reasons, record.Reason{Code: code, Value: value, Limit: limit, Text: fmt.Sprintf(format, args...)})
	}
	m := run.Measured
	open := run.Knobs.Mode == Open.String()
	offered := float64(m.Offered)
	// A script or a ramp is there to cause errors, drops and queues. A script may also cause
	// elections, but only a fault excuses a node that is down.
	healthy := run.Steady()
	injected := run.Script != "" && (len(run.Faults) > 0 || len(run.Spikes) == 0)

	for _, w := range []struct {
		name string
		record.Counters
	}{{"warm-up", run.Warmup}, {"measured window", m}} {
		if !w.Balanced() {
			fail("accounting", float64(w.Offered), 0, "BUG in the rig: the counters of the %s do not add up: offered %d, ok %d, failed %d, unanswered %d, dropped %d: report it with this record",
				w.name, w.Offered, w.OK, w.Failed, w.Unanswered, w.Dropped())
		}
	}
	if proof.Violated(run) {
		fail("violated", 1, 0, "safety violation: %s", run.Proof.Text)
	}
	if n := run.Rig.Violations; n > 0 {
		fail("accounting", float64(n), 0, "BUG in the client: %d completions were duplicated, missing, unsolicited or timestamped before their send: run the conformance suite", n)
	}
	if i := slices.IndexFunc(run.Events, func(e record.Event) bool { return e.Kind == record.Stray }); i >= 0 {
		fail("stray", run.Events[i].AtS, 0, "%s: this server's acknowledgements cannot be trusted", run.Events[i])
	}
	if err := run.Unrecovered(); err != nil {
		fail("unrecovered", 1, 0, "%v", err)
	}
	if run.Rig.Misconfigured {
		fail("fault", run.Rig.InterruptedAtS, 0, "%s", run.Rig.Fault)
	} else if run.Rig.Fault != "" {
		fail("fault", run.Rig.InterruptedAtS, 0, "%s: the run was aborted after %.1f s, with %.1f s of %g s measured", run.Rig.Fault, run.Rig.InterruptedAtS, run.MeasuredS, run.Knobs.MeasureS)
	} else if run.Rig.Interrupted {
		fail("interrupted", run.Rig.InterruptedAtS, 0, "interrupted after %.1f s, with %.1f s of %g s measured: let it run to completion",
			run.Rig.InterruptedAtS, run.MeasuredS, run.Knobs.MeasureS)
	}
	for _, c := range run.Clients {
		if c.Err != "" {
			fail("client", float64(c.Number), 0, "%s %s: its share of the load was missing afterwards", nameOf(run, c), c.Err)
		} else if !open && c.Measured.OK == 0 && m.OK > 0 {
			// It has then sent next to nothing, which is too small a share of errors.
			fail("client", float64(c.Number), 0, "%s received no reply in the measured window: check that its host can reach the leader", nameOf(run, c))
		}
	}
	if m.Offered == 0 {
		if !run.Rig.Interrupted {
			fail("achieved", 0, 0, "nothing was offered in the measured window: raise MEASURE or RATE, and check that a leader is available")
		}
		return v
	}
	rate := offered / run.MeasuredS
	if unserved := 1 - float64(m.OK)/offered; open && healthy && unserved > l.Achieved {
		fail("achieved", unserved, l.Achieved, "%s of the offered requests were not acknowledged (limit %s): %d dropped at the in-flight cap, %d without a leader, %d failed, %d unanswered",
			percent(unserved), percent(l.Achieved), m.DroppedCap, m.DroppedNoLeader, m.Failed, m.Unanswered)
	}
	if first, last, grown := queue(run); open && healthy && grown > l.Queue {
		fail("overload", grown, l.Queue, "the queue grew steadily from %.0f to %.0f requests, by %s of those offered (limit %s); the system answered %.1f/s of %.1f/s: lower RATE",
			first, last, percent(grown), percent(l.Queue), run.Throughput(), rate)
	} else if behind, limit := backlog(run), backlogLimit(run, l); open && healthy && behind/offered > limit {
		fail("overload", behind/offered, limit, "the queue grew by %.0f requests, %s of those offered (limit %s); the system answered %.1f/s of %.1f/s: lower RATE",
			behind, percent(behind/offered), percent(limit), run.Throughput(), rate)
	}
	if share := float64(m.Dropped()) / offered; healthy && share > 0 && share >= l.Dropped {
		todo := "lower RATE or raise MAX_INFLIGHT"
		if m.DroppedNoLeader > m.DroppedCap {
			todo = "check the server logs for why there was no leader"
		}
		fail("dropped", share, l.Dropped, "the rig dropped %d requests, %s of those offered (limit %s; cap %d, no leader %d): %s",
			m.Dropped(), percent(share), percent(l.Dropped), m.DroppedCap, m.DroppedNoLeader, todo)
	}
	if share := float64(m.Failed+m.Unanswered) / offered; healthy && share > 0 && share >= l.Errors {
		fail("errors", share, l.Errors, "%d failed and %d unanswered, %s of those offered (limit %s): check the server logs",
			m.Failed, m.Unanswered, percent(share), percent(l.Errors))
	}
	for _, c := range clientsOf(run) {
		judgeClient(run, c, l, fail)
	}
	judgeBacklog(run, l, v.Reasons, fail)
	judgeGroups(run, l, v.Reasons, fail)
	judgeTransient(run, fail)
	judgeObjective(run, fail)
	judgeSteps(run, fail)
	judgeRamp(run, l, fail)
	judgeTogether(run, l, fail)
	if off := run.Little - 1; !open && (off > l.Little || -off > l.Little) {
		todo := "check lag, errors and the client's CPU"
		if leaderChange(run.Cluster) != "" || run.Rig.Backpressure > 0 {
			todo = "threads waited for a leader to accept their requests: check the server logs"
		}
		fail("little", run.Little, l.Little, "Little's ratio %.3f is more than %s from 1: the number of outstanding requests was not constant; %s",
			run.Little, percent(l.Little), todo)
	}
	if c := run.Cluster; run.Script == "" && !run.Grouped() && leaderChange(c) != "" {
		fail("leader", float64(c.TermAfter), float64(c.TermBefore), "%s: check the server logs", leaderChange(c))
	}
	for _, n := range run.Cluster.Nodes {
		if !injected && n.Absent != "" {
			fail("node", float64(n.ID), 0, "%s: the cluster was degraded during the window; check the node's log", n.Absent)
		} else if slices.ContainsFunc(run.Exits, func(e record.Exit) bool { return e.Node == n.ID && e.Step == "" }) {
			fail("node", float64(n.ID), 0, "node %d exited, and no fault explains it: its log is in the record", n.ID)
		}
	}
	judgeLagging(run, fail)
	judgeReaders(run, fail)
	judgeCompilers(run, v, fail)
	memberNotes := judgeMembers(run, fail)
	hitNotes := judgeHits(run, fail)
	judgeHosts(run, l, fail)
	judgeCoverage(run, l, fail)
	judgeEmulation(run, l, fail)
	v.Notes = slices.Concat(notes(run, open), run.ClusterNotes(), stallNotes(run), memberNotes, hitNotes, crowded(run), hostNotes(run, v.Reasons), clocks(run, l), limitedBy(run, v.Reasons))
	v.Valid = len(v.Reasons) == 0
	return v
}

// leaderChange says how the leadership differed at the two ends of the window, or returns "".
func leaderChange(c record.Cluster) string {
	before, after := reign(c.LeaderBefore, c.TermBefore), reign(c.LeaderAfter, c.TermAfter)
	switch {
	case before == after:
		return ""
	case c.LeaderBefore > 0 && c.LeaderAfter == 0:
		return fmt.Sprintf("no node answered as the leader when the measured window closed; %s led when it opened", before)
	case c.LeaderBefore == 0 && c.LeaderAfter > 0:
		return fmt.Sprintf("no node answered as the leader when the measured window opened; %s led when it closed", after)
	}
	return fmt.Sprintf("the leader changed in the measured window: %s before, %s after", before, after)
}

// reign names a leader, with its term if it reports one.
func reign(node int, term uint64) string {
	if term == 0 {
		return fmt.Sprintf("node %d", node)
	}
	return fmt.Sprintf("node %d term %d", node, term)
}

// notes are what a reader of the figures has to know, and no fault of the run.
func notes(run *record.Run, open bool) (notes []string) {
	for _, n := range run.Cluster.Nodes {
		if n.Err != "" {
			notes = append(notes, fmt.Sprintf("node %d was down before the run: the results are those of a degraded cluster", n.ID))
		}
	}
	if !run.Steady() {
		return notes // it was not to be steady
	}
	if s := run.Settling; s != nil && s.Unsettled != "" {
		notes = append(notes, fmt.Sprintf("the warm-up reached its limit while %s: a longer WARMUP shows whether that ends", s.Unsettled))
	}
	var values []float64
	for _, s := range whole(run) {
		if !open {
			values = append(values, float64(s.OK))
		} else if s.OK > 0 { // a second without replies has no latency
			values = append(values, s.MeanUS)
		}
	}
	first, second, drifts := drift(values)
	switch {
	case !drifts:
	case open:
		notes = append(notes, fmt.Sprintf("no steady state: mean latency was %s in the first half of the window and %s in the second", human(first), human(second)))
	default:
		notes = append(notes, fmt.Sprintf("no steady state: %.0f/s in the first half of the window and %.0f/s in the second", first, second))
	}
	return notes
}

// crowded says that the client itself took from servers on its host what they could have
// used.
func crowded(run *record.Run) []string {
	if limit.ApplyFull(run) { // more cores would not help
		return nil
	}
	for _, h := range run.Hosts {
		servers := slices.ContainsFunc(h.Members, func(m int) bool { return m > 0 })
		if took := run.Rig.CPUShare / float64(max(1, h.Cores)); servers && slices.Contains(h.Members, 0) && h.Cores > 0 && h.Idle < 0.1 && took > 0.25 {
			return []string{fmt.Sprintf("the client used %s of a saturated host's CPU: dedicated servers would sustain more", percent(took))}
		}
	}
	return nil
}

func percent(share float64) string {
	return strconv.FormatFloat(100*share, 'g', 3, 64) + " %"
}

// human writes microseconds with a unit that keeps the figure readable.
func human(us float64) string {
	switch {
	case us < 1000:
		return fmt.Sprintf("%.1f us", us)
	case us < 1e6:
		return fmt.Sprintf("%.1f ms", us/1e3)
	}
	return fmt.Sprintf("%.2f s", us/1e6)
}
