package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/signals"
)

// unknown states a symptom, and the causes that could not be observed on the leader. It guesses none of them.
func unknown(e evidence.Evidence, format string, args ...any) finding {
	f := withMissingSources(found(Unknown, nil, format, args...), e.Signals).withAdvice("profile the leader, and read its log")
	if e.Setup.Existing {
		f = f.withAdvice("read the servers' logs of that time")
	}
	if blind := unobservedCauses(e); len(blind) > 0 {
		f.Evidence = slices.Insert(f.Evidence, 0, "not observed: "+strings.Join(blind, ", "))
	}
	return f
}

func unobservedCauses(e evidence.Evidence) (names []string) {
	followers := e.Path.Followers()
	hasTCPStatistics := func(n int) bool { return e.Focus.Link(signals.InFlightBytes, e.Leader, n).Known() }
	if e.Disks.Synced && !e.Focus.Node(signals.Syncs, e.Leader).Known() {
		names = append(names, "sync latency (a slow disk)")
	}
	if !e.CPUs.Inspected(e.Leader) {
		names = append(names, "waits for a core (a CPU quota or a busy host)")
	}
	if len(followers) > 0 && e.Path.QuorumRTT() == 0 {
		names = append(names, "round trips between nodes")
	}
	if len(followers) > 0 && !slices.ContainsFunc(followers, hasTCPStatistics) {
		names = append(names, "TCP statistics (packet loss or a full link)")
	}
	return names
}

// withMissingSources gives the first sources that could not be read as a finding's evidence.
func withMissingSources(f finding, all *evidence.Signals) finding {
	const shown = 3

	missing := all.Missing()
	f.Evidence = missing[:min(shown, len(missing))]
	return f
}

func unexplainedQueue(e evidence.Evidence) finding {
	f := unknown(e, "requests take %s, and nothing that was observed explains that", duration(e.Latency.P50))
	switch {
	case e.Load.ManyUnserved():
		f.Summary = percent(e.Load.Unserved) + " of the requests were not served"
	case !e.Slow():
		f.Summary = reportedBacklog(e)
	}
	// A user who knows the server's limit on writes in flight will recognize it.
	if !e.Load.Watch && e.Load.Rate > 0 && e.Path.QuorumRTT() >= evidence.SlowStep {
		f = f.because("%.0f writes commit per round trip, of %.0f outstanding", e.Load.WriteRate()*e.Path.CommitTime(), e.Load.Rate*e.Latency.Mean)
	}
	f.Nodes = slices.Clone(e.Path.SlowMembers)
	return f
}

// standoutFactor is how many times p99 and a stall the worst delay must be for the answer to state it instead of p99. Empirical.
const standoutFactor = 5

func unexplainedTail(e evidence.Evidence) finding {
	worst := unattributed(e.Tail).Worst()
	f := unknown(e, "some requests %s", delayText(e.Load, "take", e.Tail.Usual+worst.Excess-worst.Unproven))
	standsOut := worst.Excess >= standoutFactor*max(e.Latency.P99, evidence.Stall)
	if !e.Load.Watch && e.Tail.High && !standsOut {
		f.Summary = fmt.Sprintf("%s, and the median %s", tailText(e.Load, e.Latency), duration(e.Latency.P50))
	}
	if !e.Maintenance.Timed(e.Leader) && slices.ContainsFunc(e.Maintenance.Snapshots(e.Leader), worst.Overlaps) {
		f = f.because("not observed: how long the leader's snapshot or compaction at that time took")
	}
	return f
}
