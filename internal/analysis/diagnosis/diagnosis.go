package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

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

const (
	// realShare is how much of a symptom a measured wait must explain.
	realShare = 0.25
	// saturated is the utilization from which a resource explains a queue.
	saturated = 0.8
	// slowStep is the least time of a sync, an apply or a socket's queue that is evidence.
	slowStep = 0.005
	// tailWeight converts a delay of few requests into a cost.
	tailWeight = 0.1
)

// standing orders the findings before their costs do.
type standing int

const (
	// failure means that a part of the cluster does not work.
	failure standing = iota - 1
	ordinary
	// aside explains no latency that the clients see.
	aside
)

type finding struct {
	record.Cause
	standing standing
	// cost is the latency that it explains.
	cost float64
	// topic selects advice other than its cause's.
	topic string
}

func found(name string, cost float64, nodes []int, format string, args ...any) finding {
	return finding{Cause: record.Cause{Name: name, Nodes: nodes, Summary: fmt.Sprintf(format, args...)}, cost: cost}
}

func (f finding) because(format string, args ...any) finding {
	f.Evidence = append(slices.Clip(f.Evidence), fmt.Sprintf(format, args...))
	return f
}

func (f finding) fix(format string, args ...any) finding {
	f.Advice = fmt.Sprintf(format, args...)
	return f
}

func (f finding) as(s standing) finding {
	f.standing = s
	return f
}

func (f finding) costing(latency float64) finding {
	f.cost = latency
	return f
}

func (f finding) about(topic string) finding {
	f.topic = topic
	return f
}

// A rule returns the causes for which it has evidence.
type rule func(*view) []finding

func findingIf(f finding, applies bool) []finding {
	if !applies {
		return nil
	}
	return []finding{f}
}

// memberRules find members that are lost or left behind, which is a symptom in itself.
var memberRules = []rule{pastOutage, restarts, downNodes, absences, partitions, unaddressedNodes, rejections, ofOneLeader(laggingReplicas), groupElections}

// diagnose also reports whether there is a symptom. Without one, the answer may still lack the evidence for "none".
func (v *view) diagnose() (d *record.Diagnosis, symptom bool) {
	d = &record.Diagnosis{
		AdviceRevision: AdviceRevision, Limits: v.limits(), Covered: v.covered(), SinceStart: v.sinceStart(),
		FloorUS: 1e6 * v.floor, Latency: v.latencyText(), Grew: v.grew(), Replicas: v.replicas(),
	}
	d.Median, d.Tail = v.accounts()
	var all []finding
	d.Elections, all = v.elections()
	for _, r := range memberRules {
		all = append(all, r(v)...)
	}
	all = v.withLatencyCauses(all)

	// An alarm precedes every other cause, and leaves nothing unexplained.
	alarms := v.failures()
	if alarms != nil {
		all = results.Where(all, func(f finding) bool { return f.Name != Unknown || f.standing == aside })
	} else {
		all = append(all, v.malfunction(all)...)
	}
	onlyLimit := len(all) == 1 && all[0].Limit && !v.slow() && v.sloMissed == ""
	symptom = len(alarms) > 0 || len(all) > 0 && !onlyLimit
	if !symptom {
		answer := v.withoutSymptom()
		d.Healthy = answer.Name == None && len(d.Elections) == 0
		if len(all) == 0 {
			all = append(all, answer)
		}
	}

	slices.SortStableFunc(all, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.standing, b.standing), cmp.Compare(b.cost, a.cost))
	})
	d.Causes = results.Map(alarms, func(f finding) record.Cause { return f.Cause })
	for _, f := range all {
		switch i := slices.IndexFunc(d.Causes, func(c record.Cause) bool { return c.Name == f.Name }); {
		case i < 0:
			d.Causes = append(d.Causes, v.advised(f))
		case f.Limit && f.Name != Unknown:
			d.Causes[i] = v.advised(f)
		case f.Name == Unknown && len(d.Causes[i].Nodes) == 0: // a further symptom
			d.Causes[i].Evidence = append(d.Causes[i].Evidence, f.Summary)
		}
	}
	return d, symptom
}
