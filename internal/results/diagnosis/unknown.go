package diagnosis

import (
	"slices"
	"strings"

	"raftrig/internal/results/signals"
)

// stalled reports whether the tail is a symptom by itself. etcdctl check perf also allows 500 ms
// for the slowest request.
func (v *view) stalled() bool { return v.p99 > 2*v.normal+stall || v.worst > 2*v.normal+5*stall }

// blindSpots names the signals that the leader lacks.
func (v *view) blindSpots() (names []string) {
	peers := v.followers()
	tcp := slices.ContainsFunc(peers, func(n int) bool { return v.link(signals.InFlightBytes, v.leader, n).known() })
	for _, s := range []struct {
		name  string
		lacks bool
	}{
		{"sync latency", v.synced && !v.of(signals.Syncs, v.leader).known()},
		{"round trips between nodes", len(peers) > 0 && v.quorumTrip(v.leader) == 0},
		{"TCP statistics", len(peers) > 0 && !tcp},
		{"CPU time", !v.of(signals.CPUTime, v.leader).known()},
		{"CPU quota and contention", !v.of(signals.RunQueueTime, v.leader).known()},
	} {
		if s.lacks {
			names = append(names, s.name)
		}
	}
	return names
}

func (v *view) unknown(cost float64, format string, args ...any) finding {
	f, blind := found(Unknown, cost, nil, format, args...), v.blindSpots()
	if len(blind) == 0 {
		blind = []string{"where the time goes inside the server"}
		f = f.fix("profile the leader, and read its log")
	} else {
		f = f.fix("measure %s on the servers' hosts", blind[0])
	}
	f.Summary += "; not observed: " + strings.Join(blind, ", ")
	return v.withMissing(f)
}

// withMissing gives the first sources that could not be read as a finding's evidence.
func (v *view) withMissing(f finding) finding {
	f.Evidence = slices.Clone(v.missing[:min(3, len(v.missing))])
	return f
}

func unexplained(v *view) []finding {
	late := v.of(signals.LateHeartbeats, v.leader).increase()
	pending := v.of(signals.Pending, v.leader).median()
	var f finding
	switch {
	case v.unserved > 0.01 && (v.slow() || len(v.reigns) < 2 || v.silence > stall):
		f = v.unknown(v.queue(), "%s of the requests were not served", percent(v.unserved))
	case v.slow():
		f = v.unknown(max(v.p50, v.mean)-v.normal, "requests take %s, where up to %s is normal", duration(v.p50), duration(v.normal))
	case v.stalled():
		f = v.unknown(tailWeight*v.worst, "some requests take up to %s", duration(v.worst))
	case v.loaded:
		return nil
	case v.withoutLeader():
		f = v.withMissing(found(Unknown, stall, nil, "no node reports that it leads").fix(checkMembers))
	case pending >= fewEntries && pending > v.rate*v.normal:
		f = v.unknown(v.queue(), "%.0f proposals are waiting", pending)
	case late > 0 && v.sync(v.leader) < stall/2:
		f = v.unknown(tailWeight*stall, "the leader sent %.0f heartbeats late", late)
	default:
		return nil
	}
	return []finding{f}
}
