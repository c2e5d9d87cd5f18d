package record

import (
	"fmt"
	"slices"
	"time"
)

// Contradictions lists the statements of a record that cannot be true of its own
// cluster and settings, such as a leader that is not a member. It does not recompute
// measurements; loadgen.Rejudge does.
func (r *Run) Contradictions() []string {
	var c contradictions
	c.cluster(r)
	c.results(r)
	return c
}

type contradictions []string

// add a contradiction if wrong is true. A few are enough to refuse a record.
func (c *contradictions) add(wrong bool, format string, args ...any) {
	if wrong && len(*c) < 20 {
		*c = append(*c, fmt.Sprintf(format, args...))
	}
}

// cluster checks every reference to a node, a client or a lane.
func (c *contradictions) cluster(r *Run) {
	n := max(len(r.Cluster.Nodes), r.Cluster.Addresses)
	c.add(len(r.Cluster.Nodes) == 0, "the cluster has no nodes")
	node := func(what string, id int) { // 0 is unknown
		c.add(id < 0 || id > n, "%s is node %d, but the cluster has %d nodes", what, id, n)
	}
	node("the leader before the run", r.Cluster.LeaderBefore)
	node("the leader after the run", r.Cluster.LeaderAfter)
	for i, x := range r.Cluster.Nodes {
		ascends := x.ID > i && x.ID <= n && (i == 0 || x.ID > r.Cluster.Nodes[i-1].ID)
		c.add(!ascends, "node %d is listed in position %d", x.ID, i+1)
		c.add(x.Cost != nil && min(x.Cost.CPUS, float64(x.Cost.MemoryBytes)) < 0, "node %d has a negative CPU time or memory size", x.ID)
	}
	for _, x := range r.Readers {
		node("a server of reads", x.Node)
	}
	for _, e := range r.Events {
		node("the subject of an event", e.Node)
	}
	for _, f := range r.Faults {
		for _, id := range slices.Concat(f.Nodes, f.Ended, f.Restarted) {
			node("the target of a fault", id)
		}
	}
	for _, e := range r.Exits {
		node("the subject of an exit", e.Node)
	}
	placed := map[int]bool{}
	for _, h := range r.Hosts {
		for _, m := range h.Members {
			node("a member of a host", max(m, 0))
			c.add(m == -1 || m < -max(1, r.Knobs.Clients), "a host ran client %d, which is not an additional client of this run", -m)
			c.add(placed[m], "%s is on two hosts", HostShare{Members: []int{m}}.Title())
			placed[m] = true
		}
	}
}

// results checks the settings, and the summaries against what they summarize.
func (c *contradictions) results(r *Run) {
	k, p := r.Knobs, r.Proof
	c.add(r.Product == "", "the product has no name")
	c.add(k.Reads < 0 || k.Reads > 1, "the fraction of reads is %v", k.Reads)
	c.add(k.Lanes < 1 || k.Size < 0 || k.Keys < 0, "%d lanes, %d bytes per request and %d keys are not a possible load", k.Lanes, k.Size, k.Keys)
	if k.SizeMix != "" {
		largest := -1
		if mix, err := ParseSizeMix(k.SizeMix); err == nil && mix.String() == k.SizeMix {
			_, largest = mix.Range()
		}
		c.add(largest != k.Size, "%q is not a canonical mix whose largest size is %d bytes", k.SizeMix, k.Size)
	}
	c.add(min(k.WarmupS, k.MeasureS, k.DrainTimeoutS, r.DrainedS, r.Silence.S) < 0, "a duration is negative")

	answered := r.Warmup.OK + r.Measured.OK
	c.add(r.AckedTotal < 0 || r.AckedTotal > answered || k.Reads == 0 && r.AckedTotal != answered,
		"%d writes were acknowledged, but %d requests were answered with READS=%v", r.AckedTotal, answered, k.Reads)
	c.add(r.Verdict.Valid && len(r.Verdict.Reasons) > 0, "the verdict is VALID but lists reasons against the run")
	failed := slices.ContainsFunc([]Property{p.Writes, p.Replicas, p.History, p.Watches, p.Leases, p.Members}, func(x Property) bool { return x.Result == Failed })
	c.add(p.State == Held && (p.Lost > 0 || failed), "the safety check passed but reports lost writes or a failed property")
	c.add(p.Keys < 0 || p.Keys > p.Operations, "the safety check covered %d keys with %d operations", p.Keys, p.Operations)

	c.add(r.Script == "" && len(r.Faults) > 0, "the run has faults but no fault script")
	for _, f := range r.Faults {
		c.add(min(f.OutageS, f.LostS) < 0, "fault %q has a negative cost", f.Line)
	}
	if r.SLO == nil {
		return
	}
	slo, err := ParseSLO(r.SLO.SLO)
	c.add(err != nil, "the SLO cannot be read: %v", err)
	c.add(r.SLO.Met && r.SLO.Missed != "", "the SLO is marked as met, but lists missed bounds")
	c.add(slo.Applies(k.Reads) != nil, "the SLO %s names requests that READS=%v excludes", r.SLO.SLO, k.Reads)
	c.add(slo.AppliesTo(k.Workload, 0.5) != nil, "the SLO %s names operations of another workload", r.SLO.SLO)
	for _, b := range slo.Rates() {
		c.add(r.SLO.Met && r.RateOf(b) <= float64(b.Rate), "the SLO %s is marked as met, but %s is %.0f req/s", r.SLO.SLO, b.name(), r.RateOf(b))
	}
	for _, b := range slo.Latencies() {
		// The margin covers the resolution of the histogram.
		at, ok := r.KindOf(b).Latency.At(b.Rank)
		c.add(ok && r.SLO.Met && at.US > 1.01*float64(b.Under)/float64(time.Microsecond), "the SLO %s is marked as met, but %s is %.0f us", r.SLO.SLO, b.name(), at.US)
	}
}
