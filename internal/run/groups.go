package run

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/option/knobs"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/hint"
	"raftrig/loadgen"
	"raftrig/record"
)

// adoptGroups gives the knobs the number of Raft groups that the nodes have, unless the run wants another.
func adoptGroups(k *knobs.Knobs, have int) error {
	if want := k.WantGroups; want > 0 && want != max(1, have) {
		return loadgen.Usagef("the nodes run with RAFT_GROUPS=%d, not %d: run %s RAFT_GROUPS=%[2]d", max(1, have), want, hint.Command("stop clean up"))
	}
	return k.AdoptGroups(have)
}

// awaitQuiescence lets the groups that get no load reach the state in which they would stay.
func awaitQuiescence(ctx context.Context, leaders *leadership, load loadgen.Config, note func(string)) error {
	pause := timeToQuiesce(load, leaders.nodes)
	if pause == 0 {
		return nil
	}
	note(fmt.Sprintf("waiting %v for the idle groups to quiesce", pause))
	defer terminal.Begin("waiting for the idle groups to quiesce")()
	wait.Sleep(ctx, pause)
	return leaders.establish(ctx)
}

// timeToQuiesce is 0 unless a run has idle groups on nodes that suspend those.
func timeToQuiesce(c loadgen.Config, nodes []loadgen.NodeStatus) time.Duration {
	var longest time.Duration
	for _, n := range nodes {
		after, _ := time.ParseDuration(n.Settings[record.QuiesceAfter])
		longest = max(longest, after)
	}
	if longest == 0 || c.ActiveGroups == 0 || c.ActiveGroups >= c.Groups {
		return 0
	}
	// Libraries count that time in ticks, of which a busy node loses some.
	return (longest + longest/10 + time.Second).Truncate(time.Second)
}

// recordGroups records where the groups' leaders were, and how many changed in the window.
func recordGroups(run *record.Run, w windowStatus) {
	if run.Groups == nil || w.closed == nil {
		return
	}
	run.Groups.Led = cluster.Led(w.opened)
	before, after := cluster.Reigns(w.opened), cluster.Reigns(w.closed)
	// A node that did not answer may still lead its groups. The verdict reports it in any case.
	silent := slices.ContainsFunc(slices.Concat(w.opened, w.closed), func(n loadgen.NodeStatus) bool { return n.Err != nil })
	for group := range min(len(before), len(after)) {
		if unknown := silent && min(before[group].Leader, after[group].Leader) == 0; before[group] != after[group] && !unknown {
			run.Groups.Elections++
		}
	}
}
