package diagnosis

import (
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// blindSpot is something that was not observed, the cause that it could hide, and how to look for that.
type blindSpot struct{ name, hides, check string }

// blindSpots returns what the leader lacks, with the likeliest cause first.
func (v *view) blindSpots() (all []blindSpot) {
	peers := v.followers()
	tcp := slices.ContainsFunc(peers, func(n int) bool { return v.link(signals.InFlightBytes, v.leader, n).known() })
	for _, s := range []struct {
		blindSpot
		lacks bool
	}{
		{blindSpot{"sync latency", "a slow disk", "the log's disk with iostat -x"}, v.synced && !v.of(signals.Syncs, v.leader).known()},
		{blindSpot{"CPU quota and contention", "a CPU limit or a busy host", "nr_throttled in the cgroup's cpu.stat, and vmstat"}, !v.of(signals.RunQueueTime, v.leader).known()},
		{blindSpot{"CPU time", "a saturated CPU", "the server's CPU with top"}, !v.of(signals.CPUTime, v.leader).known()},
		{blindSpot{"round trips between nodes", "distance", "the round trips with ping"}, len(peers) > 0 && v.quorumTrip(v.leader) == 0},
		{blindSpot{"TCP statistics", "packet loss or a full link", "retransmissions with ss -ti"}, len(peers) > 0 && !tcp},
	} {
		if s.lacks {
			all = append(all, s.blindSpot)
		}
	}
	return all
}

func (v *view) blindNames() []string {
	return results.Map(v.blindSpots(), func(s blindSpot) string { return s.name })
}

// withinStage has what can take a stage's time without showing in any signal.
var withinStage = map[string]string{
	"client":    "the client waiting for a core or a connection",
	"wire":      "the leader waiting for a core before it reads a request, or the network",
	"queue":     "the leader's batching, or a lock before its log",
	"disk":      "the log's own locks and writes",
	"followers": "a timer or window in the replication, or followers that wait for a core",
	"apply":     "a lock or timer between the commit and the reply",
}

// unknown states a symptom with its likeliest causes: those of the stage that has most of its time,
// and those that were not observed.
func (v *view) unknown(cost float64, stages map[string]float64, format string, args ...any) finding {
	f, blind := found(Unknown, cost, nil, format, args...).fix("profile the leader, and read its log"), v.blindSpots()
	blind = blind[:min(len(blind), 3)]
	suspects := results.Map(blind, func(s blindSpot) string { return s.hides })
	if len(blind) > 0 {
		f = f.fix("on the servers' hosts, check %s; then read their logs", blind[0].check)
	}
	largest := record.StageNames[0]
	for _, name := range record.StageNames {
		if stages[name] > stages[largest] {
			largest = name
		}
	}
	switch {
	case stages[largest] > 0:
		suspects = slices.Insert(suspects, 0, withinStage[largest])
	case len(blind) == 0:
		suspects = []string{"a lock, timer or garbage collection inside the server", "a short wait for a core"}
	}
	f = v.withMissing(f)
	f.Summary += "; likeliest: " + strings.Join(suspects, "; ")
	if len(blind) > 0 {
		f.Evidence = append(f.Evidence, "not observed: "+strings.Join(v.blindNames(), ", "))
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
		f = v.unknown(v.queue(), nil, "%s of the requests were not served", percent(v.unserved))
	case v.slow():
		f = v.unknown(max(v.p50, v.mean)-v.normal, v.stages, "requests take %s, where up to %s is normal", duration(v.p50), duration(v.normal))
		f.Nodes = v.slowMembers
	case v.loaded:
		return nil
	case v.withoutLeader():
		f = v.withMissing(found(Unknown, stall, nil, "no node reports that it leads").fix(checkMembers))
	case pending >= fewEntries && pending > v.rate*v.normal:
		f = v.unknown(v.queue(), nil, "%.0f proposals are waiting", pending)
	case late > 0 && v.sync(v.leader) < stall/2:
		f = v.unknown(tailWeight*stall, nil, "the leader sent %.0f heartbeats late", late)
	case slices.ContainsFunc(v.nodes, func(n int) bool { return v.of(signals.SlowReadIndexes, n).increase() > 0 }):
		f = v.unknown(tailWeight*stall, nil, "linearizable reads waited long for the leader's confirmation")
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
		return v.unknown(v.tailCost(open), nil, "some requests %s", v.delayText("take", longest-longestOf(open).estimated))
	}
	if ratio(v.all.p99, v.all.p50) > 1.5*ratio(v.p99, v.p50) {
		return v.unknown(v.tailCost(open), nil, "p99 of reads and writes is %s, %s times the median", duration(v.all.p99), multiple(v.all.p99, v.all.p50))
	}
	return v.unknown(v.tailCost(open), v.tailTimes, "%s, %s times the median", v.tailText(), multiple(v.shownTail(), v.p50))
}
