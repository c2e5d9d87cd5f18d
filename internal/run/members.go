package run

import (
	"cmp"
	"context"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/faultrun"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
)

// checkMembership refuses nodes that are not one cluster. It returns a note for the verdict if they
// could not be shown to be one.
func checkMembership(ctx context.Context, conn *connection, leaders *leadership, degraded bool) (note string, err error) {
	report, err := conn.cluster.CheckMembership(ctx, leaders.nodes, cluster.ChangeTimeout)
	if err != nil {
		return "", err
	}
	note, err = report.Verdict(degraded)
	if err != nil || cluster.LeaderAgreed(leaders.nodes) {
		return note, err
	}
	return note, leaders.establish(ctx) // the check may have waited for an election
}

// watchMembers makes every later status request also reveal changes of the membership. If the steps
// change it, the target gets a roster that follows them.
func watchMembers(conn *connection, nodes []loadgen.NodeStatus, steps fault.Script) *faultrun.MemberWatch {
	t := conn.target
	if t.Roster == nil && steps.ChangesMembers() {
		t.Roster = faultrun.NewRoster(cluster.Numbers(nodes), nil)
	}
	watch := t.Roster.Watch(nodes, len(conn.hosts))
	conn.cluster.OnStatus = watch.Note
	return watch
}

// recordMembers records the nodes that the script has added, and the membership changes that it
// has not made. It calls onJoined for each added node that answers.
func recordMembers(ctx context.Context, run *record.Run, conn *connection, watch *faultrun.MemberWatch, onJoined func(node int)) {
	for _, f := range run.Faults {
		if f.Membership == nil || f.Membership.Added == 0 {
			continue
		}
		added := f.Membership.Added
		n := loadgen.StatusOf(conn.cluster.Ask(context.WithoutCancel(ctx)), added)
		joined := record.Node{ID: added, Addr: cmp.Or(n.Addr, conn.hosts[added-1]), Version: n.Version, Settings: secret.Settings(n.Settings), Build: n.Build}
		run.Cluster.Joined = append(run.Cluster.Joined, joined)
		if n.Err == nil {
			onJoined(added)
		}
	}
	_ = conn.target.DescribeNodes(run.Cluster.Joined, len(conn.hosts)) // it has succeeded before the run
	run.Cluster.Unscripted = watch.Unscripted(run, conn.target.Product.Form != nil)
}
