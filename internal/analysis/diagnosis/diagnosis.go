package diagnosis

import (
	"cmp"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/record"
)

// The values of record.Cause.Name.
const (
	None              = "none"
	Unknown           = "unknown"
	DiskLatency       = "disk-latency"
	DiskThroughput    = "disk-throughput"
	DiskStalls        = "disk-stalls"
	RoundTrip         = "round-trip"
	Placement         = "placement"
	TCPWindow         = "tcp-window"
	Bandwidth         = "bandwidth"
	ReplicationWindow = "replication-window"
	Concurrency       = "concurrency"
	ServerCPU         = "server-cpu"
	Pauses            = "pauses"
	Snapshots         = "snapshots"
	SlowApply         = "slow-apply"
	LaggingReplica    = "lagging-replica"
	LoadGenerator     = "load-generator"
	NodeDown          = "node-down"
	WritesRefused     = "writes-refused"
	RequestsRejected  = "requests-rejected"
	Partition         = "partition"
	ExpensiveRequests = "expensive-requests"
	Watchers          = "watchers"
	Defragmentation   = "defragmentation"
	NoQuorum          = "no-quorum"
	LimitReached      = "limit-reached"
	ConsumerStalled   = "consumer-stalled"
	SlowClients       = "slow-clients"
	APIFailing        = "api-failing"
)

// memberRules find members that are lost or left behind, which is a symptom in itself.
var memberRules = []rule{
	pastOutage, restarts, downNodes, hungStorage, absences, partitions, unaddressedNodes, rejections,
	singleGroup(laggingReplicas), groupElections,
}

// failures are the ways in which the cluster does not work, the gravest first. They precede every other cause.
func failures(e evidence.Evidence) []finding {
	// A server that is out of storage also loses its groups, so that limit comes before them.
	all := allOf(e, alarms, reachedWriteLimits, deadGroups, reachedClientLimits, troubledParts)
	if len(all) == 0 { // any of them makes API requests fail
		return failingAPI(e)
	}
	return all
}

// diagnose also reports whether there is a symptom. Without one, the answer may still lack the evidence for "none".
func diagnose(e evidence.Evidence) (d *record.Diagnosis, symptom bool) {
	d = &record.Diagnosis{
		AdviceRevision: AdviceRevision, Limits: limitUses(e), Covered: surveyText(e.Parts), SinceStart: sinceStart(e),
		FloorUS: 1e6 * e.Baseline.Floor, Latency: latencyText(e), Grew: grew(e), Replicas: slices.Clone(e.Replicas),
	}
	d.Median, d.Tail = accounts(e)

	var findings []finding
	d.Elections, findings = explainElections(e)
	findings = append(findings, allOf(e, memberRules...)...)
	findings = withLatencyCauses(e, findings)

	failed := failures(e)
	if len(failed) > 0 { // they leave no latency unexplained
		findings = results.Where(findings, func(f finding) bool { return f.Name != Unknown || f.priority == sideIssue })
	} else {
		findings = append(findings, malfunction(e, findings)...)
	}

	// Every closed loop has a limit, which is no symptom.
	onlyLimit := len(findings) == 1 && findings[0].Limit && !e.Slow() && e.Latency.MissedSLO == ""
	symptom = len(failed) > 0 || len(findings) > 0 && !onlyLimit
	if !symptom {
		answer := withoutSymptom(e)
		d.Healthy = answer.Name == None && len(d.Elections) == 0
		if len(findings) == 0 {
			findings = []finding{answer}
		}
	}
	d.Causes = rankCauses(failed, findings, advisorFor(e.Setup))
	return d, symptom
}

// rankCauses lists the failures, and then the other findings by priority and cost. Of several
// findings with one name only the first remains, unless a later one states a closed loop's limit.
func rankCauses(failed, findings []finding, advice advisor) []record.Cause {
	causes := results.Map(failed, advice.complete)
	for _, f := range slices.SortedStableFunc(slices.Values(findings), func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(b.cost, a.cost))
	}) {
		switch i := slices.IndexFunc(causes, func(c record.Cause) bool { return c.Name == f.Name }); {
		case i < 0:
			causes = append(causes, advice.complete(f))
		case f.Limit && f.Name != Unknown:
			causes[i] = advice.complete(f)
		case f.Name == Unknown && len(causes[i].Nodes) == 0: // a further symptom
			causes[i].Evidence = append(causes[i].Evidence, f.Summary)
		}
	}
	return causes
}
