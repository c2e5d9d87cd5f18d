package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/results/membership"
	"raftrig/loadgen"
)

// CheckMembership waits up to limit for all nodes to be members. nodes is their latest status.
func (c *Cluster) CheckMembership(ctx context.Context, nodes []loadgen.NodeStatus, limit time.Duration) (membership.Report, error) {
	if len(nodes) < 2 {
		return membership.Report{}, nil
	}
	if probe := loadgen.CapabilitiesOf(c.System).Membership.ProbeMembers; probe != nil {
		return probe(ctx, limit)
	}
	if report, err := membershipFromStatus(nodes); err == nil && report.Conclusive() {
		return report, nil
	}
	return membership.Await(ctx, limit, func() (membership.Report, error) { return membershipFromStatus(c.Ask(ctx)) })
}

// membershipFromStatus takes the evidence from what the nodes report. Any field but Leads may be one that
// the product's client does not fill in.
func membershipFromStatus(nodes []loadgen.NodeStatus) (membership.Report, error) {
	leader := loadgen.Leading(nodes)
	if leader == nil {
		return membership.Report{}, errors.New("no node leads: see the servers' logs")
	}
	report := membership.Report{
		Leader:  leader.Node,
		Remedy:  "check the nodes' addresses, and see in their logs why they do not join",
		Missing: "the client's Status must report Leader or Voters",
	}
	for _, n := range nodes {
		if n.Node != leader.Node {
			standing, evidence := standingOf(n, *leader)
			report.Findings = append(report.Findings, membership.Finding{Node: n.Node, Standing: standing, Evidence: evidence})
		}
	}
	return report, nil
}

func standingOf(n, leader loadgen.NodeStatus) (membership.Standing, string) {
	blank := func(n loadgen.NodeStatus) bool { return n.Term == 0 && n.Applied == 0 && n.Count == 0 }
	switch {
	case n.Err != nil:
		return membership.Down, "does not answer"
	case n.Leads:
		return membership.Outsider, "leads too"
	case n.Leader == leader.Node:
		return membership.Member, "follows the leader"
	case n.Leader != 0:
		return membership.Outsider, fmt.Sprint("follows node ", n.Leader)
	case leader.Leader != 0 && blank(n) && !blank(leader):
		return membership.Outsider, "has no leader, term or log"
	case slices.Contains(leader.Voters, n.Node) || slices.Contains(leader.Learners, n.Node):
		return membership.Member, "is in the leader's configuration"
	case len(leader.Voters) > 0:
		return membership.Outsider, "is not in the leader's configuration"
	case n.Term != 0 && leader.Term != 0 && n.Term != leader.Term:
		return membership.Outsider, "is in another term"
	}
	return membership.Unknown, "reports no leader"
}
