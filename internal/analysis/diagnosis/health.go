package diagnosis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// That no rule applies does not show that a cluster is healthy, because a signal that was not read
// looks like one that showed nothing. The cause "none" therefore has requirements of its own.

// A requirement is something that the cause "none" must have evidence for.
type requirement func(evidence.Evidence) outcome

// outcome says what is wrong if a requirement is violated, and what is missing if it is not checked.
type outcome struct {
	check.Result
	text, advice string
}

var (
	// working are the requirements of a cluster that works, at whatever speed.
	working = []requirement{noAlarm, requestsSucceed, writesAreAccepted, hasLeader, membersAnswer, membersConnect}
	// observed are the grounds on which the absence of a symptom counts. They are in observed.go.
	observed = []requirement{latencyRead, lagRead, allPartsRead, stallsRead, syncsRead, roundTripsRead, queuesRead}
)

var passed = outcome{Result: check.Passed}

func notObserved(missing string) outcome { return outcome{Result: check.NotChecked, text: missing} }

func passedIf(shown bool, missing string) outcome {
	if shown {
		return passed
	}
	return notObserved(missing)
}

func violated(advice, format string, args ...any) outcome {
	return outcome{check.Violated, fmt.Sprintf(format, args...), advice}
}

func outcomes(e evidence.Evidence, requirements ...[]requirement) []outcome {
	return results.Map(slices.Concat(requirements...), func(r requirement) outcome { return r(e) })
}

// malfunction reports the first requirement of a working cluster that is violated, unless a finding accounts for it.
func malfunction(e evidence.Evidence, findings []finding) []finding {
	if failuresExplained(e, findings) {
		return nil
	}
	requirements := working
	if slices.ContainsFunc(findings, isAboutLostMember) { // a lost follower accounts for all but failed requests
		requirements = []requirement{requestsSucceed}
	}
	for _, o := range outcomes(e, requirements) {
		if o.Result != check.Violated {
			continue
		}
		f := found(Unknown, nil, "%s", o.text).withAdvice("%s", o.advice)
		if e.Load.Aborted || e.Load.ManyUnserved() || e.Load.Watch && requestsSucceed(e).Result == check.Violated {
			return only(f.withPriority(failure))
		}
		return only(f.withPriority(sideIssue))
	}
	return nil
}

func isAboutLostMember(f finding) bool { return f.Name == NodeDown || f.Name == Partition }

// timeoutStall is the length from which a stall makes any client's requests time out. Empirical.
const timeoutStall = 10 * evidence.Stall

// failuresExplained reports whether an overload, or a known cause of an outage, a queue, a stall or
// an election, accounts for whatever else does not work.
func failuresExplained(e evidence.Evidence, findings []finding) bool {
	if len(findings) == 0 {
		return false
	}
	hasQueue := queued(e)
	if hasQueue && e.Load.ManyUnserved() {
		return true
	}
	// A run's own limits can turn a short stall into failures, but other clients wait for longer.
	slow := e.Tail.Periods
	stallCoversFailures := !e.Load.Watch && stalling(e) && slow.Excess() >= evidence.SignificantShare*e.Load.Unserved*e.Signals.Duration()
	disrupted := hasQueue || stallCoversFailures || slow.Worst().Excess >= timeoutStall || e.Elections.Occurred()
	return slices.ContainsFunc(findings, func(f finding) bool {
		return f.priority != sideIssue && f.Name != Unknown && (disrupted || isAboutLostMember(f))
	})
}

// withoutSymptom is the only source of the cause "none".
func withoutSymptom(e evidence.Evidence) finding {
	unmet := results.Where(outcomes(e, working, observed), func(o outcome) bool { return o.Result != check.Passed })
	if len(unmet) > 0 {
		return unproven(e, unmet)
	}
	if !e.Load.Watch {
		return found(None, nil, "the cluster sustains this load at normal latency")
	}
	var blind []string
	if e.Latency.P50 == 0 {
		blind = append(blind, "write latency")
	}
	if slices.ContainsFunc(e.Members.Nodes, func(n int) bool {
		return e.Signals.Node(signals.Reads, n).Increase() > 0 && !e.Signals.Node(signals.ReadTime, n).Known()
	}) {
		blind = append(blind, "read latency")
	}
	blind = append(blind, "requests that wait in a proxy or an HTTP gateway")
	return found(None, nil, "the servers report no symptom").because("not observed: %s", strings.Join(blind, ", "))
}

// unproven names the evidence that is missing, and how to get it.
func unproven(e evidence.Evidence, unmet []outcome) finding {
	idle := e.Load.Watch && e.Replication.Idle(e.Leader)
	summary, advice := "no fault is visible", "repeat the run, or measure these on the servers' hosts"
	switch scraped := e.Signals.Scraped(); {
	case scraped && idle:
		summary, advice = "the cluster was idle, or refused writes", "check whether its clients got errors"
	case scraped:
		advice = "check that Prometheus keeps these metrics of every member, or watch the cluster itself with ENDPOINTS"
	case idle:
		summary, advice = "the cluster is idle, or refuses writes", "check whether its clients get errors, or add a light load with FOREIGN=1"
	case e.Load.Watch:
		advice = "measure latency with FOREIGN=1, which adds a light load"
	}
	missing := results.Map(unmet, func(o outcome) string { return o.text })
	f := found(Unknown, nil, "%s; not observed: %s", summary, strings.Join(missing, ", ")).withAdvice("%s", advice)
	return withMissingSources(f, e.Signals)
}

// noAlarm needs no signal if every write of a run was acknowledged.
func noAlarm(e evidence.Evidence) outcome {
	allAcknowledged := !e.Load.Watch && !e.Load.ReadOnly && e.Load.Unserved == 0
	return passedIf(allAcknowledged || e.Signals.ReadThroughout([]int{e.Leader}, evidence.Alarms()...), "alarms")
}

const readLogs = "read the errors in the clients' and the servers' logs"

// requestsSucceed judges a run by its own requests, and a watch by the servers' counters.
func requestsSucceed(e evidence.Evidence) outcome {
	switch load := e.Load; {
	case load.Aborted:
		return violated("see the reason in the verdict", "an error aborted the run")
	case !load.Watch && load.Unserved > 0:
		offered := load.Offered * e.Signals.Duration()
		return violated(readLogs, "%.0f of %.0f requests were not served", load.Unserved*offered, offered)
	case !load.Watch:
		return passed
	}
	if errors := e.Requests.Errors(signals.FailedRequests); len(errors) > 0 {
		return violated(readLogs, "the servers failed their clients' requests: %s", errorsText(errors))
	}
	if failed := e.Requests.FailedWrites(); failed > 0 {
		return violated(readLogs, "the servers failed %.0f of their clients' writes", failed)
	}
	return passedIf(e.Signals.ReadAtBothEnds(e.Members.Nodes, signals.FailedWrites), "failed requests")
}

// writesAreAccepted requires a write in the window's last third, because a cluster that has begun to
// refuse them may merely look idle.
func writesAreAccepted(e evidence.Evidence) outcome {
	if !e.Load.Watch {
		return passedIf(e.Load.Unserved < 1, "a served request")
	}
	last, ok := e.Replication.LastAdvance(e.Replication.ProgressSignal())
	if !ok {
		return notObserved("an accepted write")
	}
	recent := last.From >= lastThird(e.Signals.Duration()).From-e.Signals.MaxGap()
	return passedIf(recent, fmt.Sprintf("an accepted write after %.0f s", last.To))
}

// hasLeader needs no signal if the term is the same at both ends of the window.
func hasLeader(e evidence.Evidence) outcome {
	nodes, before, after := e.Members.Nodes, e.Elections.Before, e.Elections.After
	if reportsNoLeader(e.Members, e.Elections) {
		return violated(checkMembers, "no node reports that it leads")
	}
	leaderless := results.Where(e.Signals.Intervals(), func(p evidence.Period) bool {
		return len(nodes) > 0 && every(nodes, func(n int) bool { return e.Signals.Node(signals.Leads, n).Within(p).AlwaysZero() })
	})
	if len(leaderless) > 0 && e.Load.Watch {
		return violated(checkMembers, "no member had a leader %s", timesOf(leaderless))
	}
	sameTerm := before.Number > 0 && before.Number == after.Number
	return passedIf(before.Leader != 0 && after.Leader != 0 && (sameTerm || e.Signals.ReadThroughout(nodes, signals.Leads)), "leadership")
}

// membersAnswer also requires a watch to have read the start times, which show a restart between two readings.
func membersAnswer(e evidence.Evidence) outcome {
	nodes := e.Members.Nodes
	for _, n := range nodes {
		up := e.Signals.Node(signals.Up, n)
		for at, value := range up.All() {
			if value == 0 && up.EverZero() {
				return violated(checkNode, "node %d did not answer at %.0f s", n, max(0, at))
			}
		}
	}
	if replicas, _ := strconv.Atoi(e.Setup.Settings[record.Replicas]); replicas > len(nodes) {
		return notObserved(fmt.Sprintf("%d of the %d replicas (add them to ENDPOINTS)", replicas-len(nodes), replicas))
	}
	restartsVisible := !e.Load.Watch || e.Signals.ReadAtBothEnds(nodes, signals.StartTime)
	return passedIf(e.Signals.ReadThroughout(nodes, signals.Up) && restartsVisible, "every node's uptime")
}

// membersConnect asks the leader, because some servers report their peers only while they lead.
func membersConnect(e evidence.Evidence) outcome {
	return passedIf(!e.Load.Watch || e.Signals.ReadThroughout([]int{e.Leader}, signals.Peers), "the members' connections")
}
