package diagnosis

import (
	"slices"
	"strings"

	"raftrig/internal/results/signals"
)

// blindSpots names what was not observed of the leader.
func (v *view) blindSpots() (all []string) {
	peers := v.followers()
	tcp := slices.ContainsFunc(peers, func(n int) bool { return v.link(signals.InFlightBytes, v.leader, n).known() })
	for _, s := range []struct {
		name  string
		lacks bool
	}{
		{"sync latency", v.synced && !v.of(signals.Syncs, v.leader).known()},
		{"CPU quota and contention", !v.of(signals.RunQueueTime, v.leader).known()},
		{"CPU time", !v.of(signals.CPUTime, v.leader).known()},
		{"round trips between nodes", len(peers) > 0 && v.quorumTrip(v.leader) == 0},
		{"TCP statistics", len(peers) > 0 && !tcp},
	} {
		if s.lacks {
			all = append(all, s.name)
		}
	}
	return all
}

// unknown states a symptom, and what was not observed. It guesses no cause.
func (v *view) unknown(cost float64, format string, args ...any) finding {
	f := v.withMissing(found(Unknown, cost, nil, format, args...)).fix("profile the leader, and read its log")
	if v.existing {
		f = f.fix("read the servers' logs of that time")
	}
	if blind := v.blindSpots(); len(blind) > 0 {
		f = f.because("not observed: %s", strings.Join(blind, ", "))
	}
	return f
}

// withMissing gives the first sources that could not be read as a finding's evidence.
func (v *view) withMissing(f finding) finding {
	f.Evidence = slices.Clone(v.missing[:min(3, len(v.missing))])
	return f
}

// unexplained states a symptom of the median or of the cluster's work.
func unexplained(v *view) []finding {
	late := v.of(signals.LateHeartbeats, v.leader).increase()
	pending := v.of(signals.Pending, v.leader).median()
	var f finding
	switch {
	case v.unserved > 0.01 && (v.slow() || len(v.reigns) < 2 || v.silence > stall):
		f = v.unknown(v.queue(), "%s of the requests were not served", percent(v.unserved))
	case v.slow():
		f = v.unknown(max(v.p50, v.mean)-v.normal, "requests take %s, where up to %s is normal", duration(v.p50), duration(v.normal))
		f.Nodes = v.slowMembers
	case v.loaded:
		return nil
	case v.withoutLeader():
		f = v.withMissing(found(Unknown, stall, nil, "no node reports that it leads").fix(checkMembers))
	case pending >= fewEntries && pending > v.rate*v.normal:
		f = v.unknown(v.queue(), "%.0f proposals are waiting", pending)
	case late > 0 && v.sync(v.leader) < stall/2:
		f = v.unknown(tailWeight*stall, "the leader sent %.0f heartbeats late", late)
	case slices.ContainsFunc(v.nodes, func(n int) bool { return v.of(signals.SlowReadIndexes, n).increase() > 0 }):
		f = v.unknown(tailWeight*stall, "linearizable reads waited long for the leader's confirmation")
	default:
		return nil
	}
	return []finding{f}
}

// unexplainedTail gives a tail that nothing else explains to a lack of cores, or else states it.
func (v *view) unexplainedTail() finding {
	if f, ok := v.hostTail(); ok {
		return f
	}
	open := v.openSpells()
	if longest := longestOf(open).excess + v.usual; !v.tailHigh() || longest > 5*v.p99 && longest > 5*stall {
		return v.unknown(v.tailCost(open), "some requests %s", v.delayText("take", longest-longestOf(open).estimated))
	}
	if ratio(v.all.p99, v.all.p50) > 1.5*ratio(v.p99, v.p50) {
		return v.unknown(v.tailCost(open), "p99 of reads and writes is %s, %s times the median", duration(v.all.p99), multiple(v.all.p99, v.all.p50))
	}
	return v.unknown(v.tailCost(open), "%s, %s times the median", v.tailText(), multiple(v.shownTail(), v.p50))
}
