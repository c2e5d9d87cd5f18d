package diagnosis

import (
	"slices"
	"sort"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// interruption is a time in which a node made no progress, somewhere within a period.
type interruption struct {
	period
	cause  string
	node   int
	lasted float64
	// inferred means that the process itself could not be inspected.
	inferred bool
}

func (v *view) findInterruptions() (all []interruption) {
	for _, n := range v.nodes {
		pauses, syncs, silences := v.pauses(n), v.longSyncs(n), v.silences(n)
		// A sync that a pause interrupts is timed as a long one.
		syncs = results.Where(syncs, func(s interruption) bool { return !covered(s, pauses) && !covered(s, silences) })
		// Status requests catch only some of a series of pauses.
		if len(syncs) <= len(silences) {
			syncs = results.Where(syncs, func(s interruption) bool { s.period = period{0, v.window}; return !covered(s, silences) })
		}
		silences = results.Where(silences, func(s interruption) bool { return !covered(s, pauses) })
		others := slices.Concat(syncs, silences)
		if upkeep := v.upkeep(n); coincide(others, upkeep) {
			for i := range others {
				if slices.ContainsFunc(upkeep, others[i].overlaps) {
					others[i].cause = Snapshots
				}
			}
		}
		all = slices.Concat(all, pauses, others)
	}
	return append(all, v.snapshotStalls(all)...)
}

func covered(s interruption, by []interruption) bool {
	return slices.ContainsFunc(by, func(o interruption) bool { return o.overlaps(s.period) && o.lasted >= s.lasted/3 })
}

// extend appends an interruption, or joins it with the last if one of them fills its whole period.
func extend(all []interruption, s interruption) []interruption {
	if n := len(all) - 1; n >= 0 && all[n].to+stall >= s.from && (s.lasted > 0.85*s.length() || all[n].lasted > max(0.85, all[n].length()-1)) {
		all[n].to = s.to
		if s.lasted < s.length()+stall { // otherwise it includes the earlier part
			s.lasted = min(all[n].lasted+s.lasted, all[n].length())
		}
		all[n].lasted = max(all[n].lasted, s.lasted)
		return all
	}
	return append(all, s)
}

func (v *view) pauses(node int) (all []interruption) {
	for p, paused := range v.whole(signals.Paused, node).steps {
		if paused >= max(stall/2, p.length()/100) { // less is the sum of ordinary collections
			all = extend(all, interruption{p, Pauses, node, paused, false})
		}
	}
	return all
}

func (v *view) longSyncs(node int) (all []interruption) {
	if v.diskFull(node) {
		return nil
	}
	usual, longest := v.sync(node), v.whole(signals.SyncLongest, node)
	for p, time := range v.whole(signals.SyncTime, node).steps {
		// A histogram gives only the bucket, whose upper bound is twice its lower one.
		lasted := longest.value(p.to)
		if v.existing {
			lasted = max(lasted, min(2*lasted, time-usual*v.whole(signals.Syncs, node).gain(p)))
		}
		if lasted >= max(stall, 5*usual) {
			all = append(all, interruption{period{p.from - lasted, p.to}, DiskStalls, node, lasted, v.existing})
		}
	}
	return all
}

// silences are late status replies of a process that cannot be inspected, while another node
// answered promptly and so cleared the observer.
func (v *view) silences(node int) (all []interruption) {
	replies := v.whole(signals.ReplyTime, node)
	if v.whole(signals.RunQueueTime, node).known() || v.throttled(node) || v.down(node) || v.restarted(node, period{0, v.window}) {
		return nil
	}
	usual := replies.least()
	for _, at := range replies.at {
		p := period{at - 1, at}
		lasted := replies.value(p.to) - usual
		prompt := func(n int) bool {
			s := v.whole(signals.ReplyTime, n)
			return s.known() && s.value(p.to) < usual+lasted/3
		}
		if lasted >= max(stall, 3*usual) && slices.ContainsFunc(v.nodes, prompt) {
			all = extend(all, interruption{p, Pauses, node, lasted, true})
		}
	}
	for i := range all { // a reading may be dated by its request
		all[i].to += min(1, all[i].lasted)
	}
	return all
}

// upkeep returns the periods in which a node finished a snapshot or a compaction.
func (v *view) upkeep(node int) (all []period) {
	for _, name := range []string{signals.Snapshots, signals.Compactions} {
		for p, count := range v.whole(name, node).steps {
			if count > 0 {
				all = append(all, period{p.from - 0.5, p.to})
			}
		}
	}
	if all != nil {
		return all
	}
	for _, e := range v.events {
		if e.Node == node && (e.Kind == record.Snapshot || e.Kind == record.LogCut) {
			all = append(all, period{e.AtS - 1.5, e.AtS})
		}
	}
	return all
}

// coincide reports whether most stalls come with upkeep, and most upkeep with a stall.
func coincide(stalls []interruption, upkeep []period) bool {
	during := results.Where(stalls, func(s interruption) bool { return slices.ContainsFunc(upkeep, s.overlaps) })
	stalling := results.Where(upkeep, func(p period) bool {
		return slices.ContainsFunc(stalls, func(s interruption) bool { return s.overlaps(p) })
	})
	return len(during) > 0 && 4*len(during) >= 3*len(stalls) && 2*len(stalling) > len(upkeep) && 2*len(during) >= len(upkeep)
}

// snapshotStalls are the clients' remaining stalls, if they coincide with upkeep. A watch has
// only the time for which compaction blocked the store.
func (v *view) snapshotStalls(known []interruption) (all []interruption) {
	if !v.loaded {
		for p, time := range v.whole(signals.CompactionTime, v.leader).steps {
			if time >= stall {
				all = append(all, interruption{p, Snapshots, v.leader, time, false})
			}
		}
		return all
	}
	usual := quantile(results.Map(v.seconds, func(s second) float64 { return s.p50 }), 0.25)
	for _, s := range v.seconds {
		x := interruption{period{s.at - s.worst, s.at + 1}, Snapshots, v.leader, s.worst - usual, false}
		if x.lasted >= max(stall, 3*usual, 2*v.longestAway) && !covered(x, known) {
			all = append(all, x)
		}
	}
	if v.throttled(v.leader) {
		return nil
	}
	if time := v.whole(signals.SnapshotTime, v.leader); time.known() && !v.whole(signals.Compactions, v.leader).known() {
		return results.Where(all, func(s interruption) bool { return time.gain(period{s.from - 1, s.to + 1}) >= s.lasted/2 })
	}
	if !coincide(all, v.upkeep(v.leader)) {
		return nil
	}
	return all
}

// slowest is the highest latency of the requests that a period can have delayed.
func (v *view) slowest(p period) (worst float64) {
	if p.to+1 > v.window {
		return max(v.worst, v.silence)
	}
	if p.overlaps(period{v.silenceAt, v.silenceAt + v.silence}) {
		worst = v.silence
	}
	first := sort.Search(len(v.seconds), func(i int) bool { return v.seconds[i].at+1 > p.from })
	for _, s := range v.seconds[first:] {
		if s.at > p.to+1 {
			break
		}
		if worst = max(worst, s.worst); s.ok == 0 {
			worst = max(worst, v.silence)
		}
	}
	return worst
}

// felt reports whether an interruption delayed clients. In a watch, any node may have some.
func (v *view) felt(s interruption) bool {
	if !v.loaded {
		// One late reply may be one lost packet.
		alike := results.Where(v.stalls, func(o interruption) bool { return o.node == s.node && o.cause == s.cause })
		if s.inferred && s.cause == Pauses && len(alike) == 1 {
			return s.lasted >= retransmission+stall
		}
		return s.lasted >= stall
	}
	if v.slowest(s.period) < max(stall, s.lasted/3) {
		return false
	}
	if s.node == v.leaderAt(s.from) {
		return true
	}
	var nodes []int
	for _, o := range v.stalls {
		if o.node != v.leader && o.overlaps(s.period) {
			nodes = append(nodes, o.node)
		}
	}
	return v.reaches(nodes, s.lasted) >= stall/2
}

var interruptionTexts = map[string]string{
	Pauses: "the process paused", DiskStalls: "a sync stalled", Snapshots: "a snapshot or compaction stalled writes",
}

func (s interruption) text() string {
	if s.inferred && s.cause == Pauses {
		return "the process paused or was unreachable"
	}
	if s.inferred {
		return "probably " + interruptionTexts[s.cause]
	}
	return interruptionTexts[s.cause]
}

func interruptions(v *view) (all []finding) {
	for _, cause := range []string{Pauses, Snapshots, DiskStalls} {
		var longest interruption
		total := map[int]float64{}
		for _, s := range v.stalls {
			if s.cause == cause && v.felt(s) {
				if total[s.node] += s.lasted; s.lasted > longest.lasted {
					longest = s
				}
			}
		}
		if len(total) == 0 {
			continue
		}
		share := min(1, total[longest.node]/v.window)
		cost := (share/2 + tailWeight) * longest.lasted
		// The backlog of a stall takes time to drain, and that of many never does.
		if v.loaded && (v.worst < 4*longest.lasted || share > 0.25) {
			cost = max(cost, v.mean-v.normal)
		}
		nodes := results.Where(v.nodes, func(n int) bool { return total[n] > 0 })
		f := found(cause, cost, nodes, "%s for up to %s on %s", longest.text(), duration(longest.lasted), named(nodes)).
			because("the longest was on node %d, at about %.0f s", longest.node, longest.to)
		if v.loaded {
			f.Evidence[0] += ", when requests took up to " + duration(v.slowest(longest.period))
		}
		all = append(all, f)
	}
	return all
}
