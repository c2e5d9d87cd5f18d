package nats

import (
	"context"
	"fmt"
	"time"

	"raftrig/loadgen"
)

// lacksRaftz reports whether the server is older than 2.10.17. It then shows neither its term nor
// its log, and its role follows from the stream's description.
func (x *server) lacksRaftz() bool {
	var patch int
	_, err := fmt.Sscanf(x.Version, "2.10.%d", &patch)
	return err == nil && patch < 17
}

// inferRoles completes the status of such servers. Without terms, only a majority tells the
// leader from a deposed one.
func inferRoles(nodes []loadgen.NodeStatus, servers []server) {
	for i, x := range servers {
		n := &nodes[i]
		if n.Err != nil || !x.lacksRaftz() {
			continue
		}
		ids := []string{peerID(i + 1)}
		for _, f := range x.stream.Cluster.Replicas {
			if f.Name != x.Name { // it lists itself while there is no leader
				ids = append(ids, f.Peer)
			}
		}
		votes := 0
		for _, other := range nodes {
			if other.Err == nil && other.Leader == i+1 {
				votes++
			}
		}
		n.Voters = nodesOf(ids, len(nodes))
		n.Leads = n.Leader == i+1 && 2*votes > max(len(ids), x.stream.Config.Replicas)
	}
}

// stepDownUntil transfers the leadership in 2.10, where a leader picks its successor at random.
func (s *system) stepDownUntil(ctx context.Context, node int) error {
	const most = 100
	var asked int
	var at time.Time
	for steps := 0; steps < most && ctx.Err() == nil; time.Sleep(pollEvery) {
		switch l := loadgen.Leading(s.Status(ctx)); {
		case l == nil:
		case l.Node == node:
			return nil
		case l.Node != asked || time.Since(at) > requestTimeout:
			asked, at, steps = l.Node, time.Now(), steps+1
			_ = s.step(ctx, l.Node, s.login, "STREAM.LEADER.STEPDOWN."+stream, nil) // the next status shows the effect
		}
	}
	return fmt.Errorf("transfer to node %d: NATS 2.10 cannot name a successor, and did not choose that node", node)
}
