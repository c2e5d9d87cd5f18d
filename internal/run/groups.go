package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/groupprobe"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/hint"
	"raftrig/internal/text/listing"
	"raftrig/loadgen"
	"raftrig/record"
)

// adoptGroups takes the number of Raft groups from the nodes.
func (r *Run) adoptGroups() error {
	k, have := r.knobs, loadgen.GroupCount(r.nodes)
	if want := k.WantGroups; want > 0 && want != max(1, have) {
		return loadgen.Usagef("the nodes run with RAFT_GROUPS=%d, not %d: run %s RAFT_GROUPS=%[2]d", max(1, have), want, hint.Command("stop clean up"))
	}
	return k.AdoptGroups(have)
}

// balanceLeaders spreads the groups' leaders evenly over the nodes, unless LEADER=0 accepts any.
func (r *Run) balanceLeaders(ctx context.Context) error {
	if r.knobs.Leader == 0 {
		return nil
	}
	defer terminal.Begin("balancing the leaders")()
	nodes, err := r.cluster.Balance(ctx)
	switch r.nodes = nodes; {
	case errors.Is(err, errors.ErrUnsupported):
		r.cannotTransfer.Do(func() {
			r.console.note(fmt.Sprintf("the nodes lead %s groups, because this cluster cannot transfer their leadership", listing.Join(cluster.Led(nodes), ", ")))
		})
	case err != nil:
		return fmt.Errorf("the leaders could not be balanced: %w: see the servers' logs (LEADER=0 accepts any leaders)", err)
	}
	return nil
}

// awaitQuiescence lets the groups that get no load reach the state in which they would stay.
func (r *Run) awaitQuiescence(ctx context.Context) error {
	pause := timeToQuiesce(r.knobs.Config, r.nodes)
	if pause == 0 {
		return nil
	}
	r.console.note(fmt.Sprintf("waiting %v for the idle groups to quiesce", pause))
	defer terminal.Begin("waiting for the idle groups to quiesce")()
	wait.Sleep(ctx, pause)
	return r.awaitLeader(ctx)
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
func (r *Run) recordGroups(_ context.Context, run *record.Run) {
	if run.Groups == nil || r.window.closed == nil {
		return
	}
	run.Groups.Led = cluster.Led(r.window.opened)
	before, after := cluster.Reigns(r.window.opened), cluster.Reigns(r.window.closed)
	// A node that did not answer may still lead its groups. The verdict reports it in any case.
	silent := slices.ContainsFunc(slices.Concat(r.window.opened, r.window.closed), func(n loadgen.NodeStatus) bool { return n.Err != nil })
	for group := range min(len(before), len(after)) {
		if unknown := silent && min(before[group].Leader, after[group].Leader) == 0; before[group] != after[group] && !unknown {
			run.Groups.Elections++
		}
	}
}

// startGroupProbe makes a fault run measure the outage of every group, whatever its load does.
func (r *Run) startGroupProbe(context.Context) (_ observer, err error) {
	if r.script == nil || r.knobs.Groups <= 1 {
		return observer{}, nil
	}
	if r.groupProbe, err = groupprobe.New(r.cluster.System, r.knobs.Config); err != nil {
		return observer{}, err
	}
	r.onClose(r.groupProbe.Close)
	return observer{begin: r.groupProbe.Start}, nil
}

// finishGroupProbe ends the probe, and adds its writes to the history.
func (r *Run) finishGroupProbe(_ context.Context, run *record.Run) {
	if r.groupProbe != nil {
		run.Groups.ProbeRate = r.groupProbe.Finish(r.result.History)
	}
}
