package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/check"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// A requirement is something that the cause "none" must have evidence for.
type requirement func(*view) outcome

// outcome says what is wrong if a requirement is violated, and what is missing if it is not checked.
type outcome struct {
	check.Result
	text, advice string
}

var (
	// working are the requirements of a cluster that works, at whatever speed.
	working = []requirement{noAlarm, requestsSucceed, writesAreAccepted, hasLeader, membersAnswer, membersConnect}
	// ruledOut are the grounds on which the silence of the rules counts. Each passes if the signals
	// of its rules were read, or if the client's latency leaves no room for their causes.
	ruledOut = []requirement{normalLatency, normalTail, noSlowSyncs, noDistance, noStalls, noSaturation, noLag, allPartsWork}
)

func passedIf(evidence bool, missing string) outcome {
	if evidence {
		return outcome{Result: check.Passed}
	}
	return outcome{text: missing}
}

func violated(advice, format string, args ...any) outcome {
	return outcome{check.Violated, fmt.Sprintf(format, args...), advice}
}

func (v *view) outcomes(of ...[]requirement) []outcome {
	return results.Map(slices.Concat(of...), func(r requirement) outcome { return r(v) })
}

// malfunction reports the first requirement of a working cluster that is violated.
func (v *view) malfunction() []finding {
	for _, o := range v.outcomes(working) {
		if o.Result == check.Violated {
			f := found(Unknown, 0, nil, "%s", o.text).fix("%s", o.advice)
			if v.aborted || !v.loaded && (v.failedWrites() > 0 || len(v.errorsOf(signals.FailedRequests)) > 0) {
				return []finding{f.as(failure)}
			}
			if v.unserved > 0.01 {
				f.cost = v.window
			}
			return []finding{f.as(aside)}
		}
	}
	return nil
}

// withoutFinding is the answer if no rule applies, and the only source of the cause "none".
func (v *view) withoutFinding() (f finding) {
	all := v.outcomes(working, ruledOut)
	switch {
	case check.All(results.Map(all, func(o outcome) check.Result { return o.Result })...) != check.Passed:
		f = v.unproven(results.Where(all, func(o outcome) bool { return o.Result != check.Passed }))
	case v.loaded:
		f = found(None, 0, nil, "the cluster sustains this load at normal latency")
	default:
		f = found(None, 0, nil, "nothing that was observed is slow or saturated")
	}
	for _, n := range v.nodes {
		if why, ok := v.handicap(n); ok {
			f = f.because("%s, without a visible effect on commits", why.Summary)
		}
	}
	blind := v.blindSpots()
	if !v.loaded {
		if v.p50 == 0 {
			blind = append(blind, "write latency")
		}
		if slices.ContainsFunc(v.nodes, func(n int) bool {
			return v.whole(signals.Reads, n).increase() > 0 && !v.whole(signals.ReadTime, n).known()
		}) {
			blind = append(blind, "read latency")
		}
		blind = append(blind, "requests that wait in a proxy or an HTTP gateway")
	}
	if f.Name == None && len(blind) > 0 {
		f = f.because("not observed: %s", strings.Join(blind, ", "))
	}
	return f
}

// unproven names the evidence that is missing, and how to get it.
func (v *view) unproven(open []outcome) finding {
	summary, advice := "no fault is visible", "repeat the run, or measure these on the servers' hosts"
	switch {
	case v.scraped:
		advice = "check that Prometheus keeps these metrics of every member, or watch the cluster itself with ENDPOINTS"
		if v.idle() {
			summary, advice = "the cluster was idle, or refused writes", "check whether its clients got errors"
		}
	case v.idle():
		summary, advice = "the cluster is idle, or refuses writes", "check whether its clients get errors, or add a light load with FOREIGN=1"
	case !v.loaded:
		advice = "measure latency with FOREIGN=1, which adds a light load"
	}
	f := found(Unknown, 0, nil, "%s; not observed: %s", summary, strings.Join(results.Map(open, func(o outcome) string { return o.text }), ", "))
	return v.withMissing(f.fix("%s", advice))
}

const readLogs = "read the errors in the clients' and the servers' logs"

// failedWrites are those that the servers have counted.
func (v *view) failedWrites() (count float64) {
	for _, n := range v.nodes {
		count += v.whole(signals.FailedWrites, n).increase()
	}
	return count
}

// requestsSucceed judges a run by its own requests, and a watch by the servers' counters.
func requestsSucceed(v *view) outcome {
	switch {
	case v.aborted:
		return violated("see the reason in the verdict", "an error aborted the run")
	case v.loaded && v.unserved > 0:
		offered := v.offered * v.window
		return violated(readLogs, "%.0f of %.0f requests were not served", v.unserved*offered, offered)
	case !v.loaded && v.errorsOf(signals.FailedRequests) != nil:
		return violated(readLogs, "the servers failed their clients' requests: %s", errorsText(v.errorsOf(signals.FailedRequests)))
	case !v.loaded && v.failedWrites() > 0:
		return violated(readLogs, "the servers failed %.0f of their clients' writes", v.failedWrites())
	}
	return passedIf(v.loaded || v.read(v.atBothEnds, v.nodes, signals.FailedWrites), "failed requests")
}

// progress names the signal that grows with each accepted write.
func (v *view) progress() string {
	if slices.Contains(v.unsupported, signals.Revision) {
		return signals.Applied
	}
	return signals.Revision
}

// idle reports whether a watch has seen that no write was accepted.
func (v *view) idle() bool {
	_, advanced := v.lastAdvance(v.progress())
	return !v.loaded && !advanced && v.atBothEnds(key{v.progress(), v.leader, 0})
}

// writesAreAccepted requires a recent write, because a cluster that has begun to refuse them may
// merely look idle.
func writesAreAccepted(v *view) outcome {
	if v.loaded {
		return passedIf(v.unserved < 1, "a served request")
	}
	last, ok := v.lastAdvance(v.progress())
	if !ok {
		return outcome{text: "an accepted write"}
	}
	return passedIf(last.from >= v.window*2/3-v.missed(), fmt.Sprintf("an accepted write after %.0f s", last.to))
}

func hasLeader(v *view) outcome {
	if v.withoutLeader() {
		return violated(checkMembers, "no node reports that it leads")
	}
	lost := results.Where(v.readings(), func(p period) bool {
		return len(v.nodes) > 0 && every(v.nodes, func(n int) bool {
			leads := v.whole(signals.Leads, n).within(p)
			return leads.known() && leads.peak() == 0
		})
	})
	if len(lost) > 0 && !v.loaded {
		return violated(checkMembers, "no member had a leader %s", timesOf(lost))
	}
	sameTerm := v.before.term > 0 && v.before.term == v.after.term
	return passedIf(v.before.leader != 0 && v.after.leader != 0 && (sameTerm || v.read(v.throughout, v.nodes, signals.Leads)), "leadership")
}

func membersAnswer(v *view) outcome {
	for _, n := range v.nodes {
		if up := v.whole(signals.Up, n); up.known() && up.least() == 0 {
			return violated(checkNode, "node %d did not answer at %.0f s", n, max(0, up.at[slices.Index(up.values, 0)]))
		}
		if !v.loaded && v.restarted(n, period{0, v.window}) {
			return violated(checkNode, "node %d has restarted", n)
		}
	}
	if replicas, _ := strconv.Atoi(v.setting(record.Replicas)); replicas > len(v.nodes) {
		return outcome{text: fmt.Sprintf("%d of the %d replicas (add them to ENDPOINTS)", replicas-len(v.nodes), replicas)}
	}
	return passedIf(v.read(v.throughout, v.nodes, signals.Up) && (v.loaded || v.read(v.atBothEnds, v.nodes, signals.StartTime)), "every node's uptime")
}

// membersConnect asks the leader, because some servers report their peers only while they lead.
func membersConnect(v *view) outcome {
	return passedIf(v.loaded || v.read(v.throughout, []int{v.leader}, signals.Peers), "the members' connections")
}

// normalLatency passes in a watch of servers that time no writes; the answer then says so.
func normalLatency(v *view) outcome {
	switch {
	case v.p50 > v.justified:
		return outcome{text: "what takes " + duration(v.p50)}
	case v.loaded: // the window's median can hide a slow part
		return passedIf(v.p50 > 0 && (v.worst < slowStep || float64(len(v.seconds)) > v.window-missedReading), "each second's latency")
	}
	return passedIf(slices.Contains(v.unsupported, signals.WriteTime) || v.read(v.throughout, v.nodes, signals.Writes, signals.WriteTime, signals.WriteLongest), "write latency")
}

func normalTail(v *view) outcome {
	if v.sloMissed != "" {
		return outcome{text: "why the SLO " + v.sloMissed + " was missed"}
	}
	return passedIf(!v.uncomfortable && (v.loaded || v.leader != 0), "what raises the tail")
}

// quick reports whether the usual write is too fast to have waited for a slow step.
func (v *view) quick() bool { return v.p50 > 0 && v.p50 < 0.7*slowStep }

// noSlowSyncs leaves a server that times no syncs to normalLatency, which then allows for none.
func noSlowSyncs(v *view) outcome {
	untimed := v.p50 > 0 && slices.Contains(v.unsupported, signals.Syncs)
	return passedIf(v.quick() || untimed || v.readOnly || v.syncsObserved(), "sync latency")
}

func noDistance(v *view) outcome { return passedIf(v.quick() || v.tripsObserved(), "round trips") }

func noStalls(v *view) outcome {
	read := v.read(v.throughout, v.nodes, signals.ReplyTime, signals.Paused, signals.Snapshots, signals.SnapshotTime, signals.Compactions, signals.CompactionTime) &&
		(!v.synced || v.read(v.throughout, v.nodes, signals.Syncs, signals.SyncTime, signals.SyncLongest))
	if longest := max(v.worst, v.silence); v.loaded && longest >= stall {
		return passedIf(read, "what delayed a request by "+duration(longest))
	}
	return passedIf(read || v.loaded && len(v.reigns) < 2, "stalls")
}

func noSaturation(v *view) outcome {
	leader := []int{v.leader}
	read := v.read(v.atBothEnds, v.voters, signals.CPUTime, signals.Cores, signals.Throttled, signals.RunQueueTime) &&
		(v.existing || every(v.followers(), func(n int) bool { // whose connections the client cannot see
			return v.readTo(n, v.atBothEnds, leader, signals.RTT, signals.SentBytes, signals.ResentBytes, signals.UnsentBytes, signals.InFlightBytes, signals.CwndBytes)
		}))
	if v.loaded {
		tail := cmp.Or(v.p99, v.worst)
		what := "what raises p99 to " + duration(tail)
		if v.fewForP99 || v.unserved > 0.01 {
			what = "what delayed a request by " + duration(v.worst)
		}
		return passedIf(read || tail <= v.justified, what)
	}
	read = read && v.read(v.throughout, leader, signals.Pending, signals.LateHeartbeats, signals.Committed, signals.Applied, signals.Applies, signals.ApplyTime)
	return passedIf(read && v.queuesRead(), "CPU and queues")
}

// queuesRead reports whether the queues between the members were read, if the servers report any.
// Otherwise only the client's own connections have that signal.
func (v *view) queuesRead() bool {
	has := func(from int) bool {
		return slices.ContainsFunc(v.nodes, func(to int) bool { return v.signals[key{signals.UnsentBytes, from, to}].known() })
	}
	if !v.existing || slices.Contains(v.unsupported, signals.UnsentBytes) || has(0) && !slices.ContainsFunc(v.nodes, has) {
		return true
	}
	return every(v.followers(), func(n int) bool {
		return v.readTo(n, v.atBothEnds, []int{v.leader}, signals.SentBytes, signals.UnsentBytes) && v.readTo(v.leader, v.atBothEnds, []int{n}, signals.SentBytes, signals.UnsentBytes)
	})
}

func noLag(v *view) outcome {
	source := signals.Lag
	if slices.ContainsFunc(v.nodes, func(n int) bool { return v.whole(signals.Applied, n).known() }) {
		source = signals.Applied
	}
	return passedIf(len(v.nodes) == 1 || len(v.replicas()) == len(v.nodes)-1 && v.read(v.throughout, v.nodes, source), "replica lag")
}
