package diagnosis

import (
	"fmt"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// troubles are the counters that show an incident after it is over. A member counts its first
// leader as a change.
var troubles = []struct {
	signal, one, many string
	normal            float64
}{
	{signals.StalledSyncs, "sync of a second or more", "syncs of a second or more", 0},
	{signals.FailedProposals, "failed proposal", "failed proposals", 0},
	{signals.FailedWrites, "failed write", "failed writes", 0},
	{signals.LeaderChanges, "leader change", "leader changes", 1},
	{signals.SlowApplies, "slow apply", "slow applies", 0},
	{signals.SlowReadIndexes, "slow read index", "slow read indexes", 0},
	{signals.LateHeartbeats, "late heartbeat", "late heartbeats", 0},
	{signals.SnapshotsReceived, "snapshot received", "snapshots received", 0},
}

// sinceStart says what each member had counted when the window opened, with equal members in one
// line. It says nothing for a run of raftrig's own cluster.
func sinceStart(e evidence.Evidence) []string {
	if !e.Load.Watch && !e.Setup.Existing {
		return nil
	}
	var texts []string
	nodes := map[string][]int{}
	for _, n := range e.Members.Nodes {
		text := troublesText(e.Signals, n)
		if text == "" {
			continue
		}
		if nodes[text] == nil {
			texts = append(texts, text)
		}
		nodes[text] = append(nodes[text], n)
	}
	return results.Map(texts, func(text string) string { return named(nodes[text]) + text })
}

// troublesText continues a node's name with its uptime and its troubles, or is "" if it had none.
func troublesText(all *evidence.Signals, node int) string {
	var counts []string
	for _, t := range troubles {
		if count := all.Before(t.signal, node) - t.normal; count >= 2 {
			counts = append(counts, fmt.Sprintf("%.0f %s", count, t.many))
		} else if count >= 1 {
			counts = append(counts, "1 "+t.one)
		}
	}
	if counts == nil {
		return ""
	}
	uptime := all.UptimeBefore(node)
	return textIf(uptime > 0, ", up for %s", age(uptime)) + ": " + strings.Join(counts, ", ")
}
