package cli

import (
	"context"
	"strings"
	"testing"

	"raftrig/loadgen"
)

// lateFollower is a cluster whose node 3 learns of the leader only after some status queries.
type lateFollower struct {
	faulty
	queries int
}

func (l *lateFollower) Status(ctx context.Context) []loadgen.NodeStatus {
	nodes := l.faulty.Status(ctx)
	if l.queries--; l.queries >= 0 {
		nodes[2].Leader = 0
	}
	return nodes
}

func TestFormedClusterAgreesOnItsLeader(t *testing.T) {
	cluster := &lateFollower{queries: 3}
	p := loadgen.Product{
		Name: "rig",
		Open: func(_ context.Context, hosts []string) (loadgen.System, error) {
			cluster.hosts, cluster.lead = hosts, 2
			return cluster, nil
		},
		Form: func(context.Context, loadgen.System, func(string)) (string, error) { return "formed", nil },
	}
	for _, verb := range []string{form, "leader"} {
		var out strings.Builder
		if status := Main(p, []string{verb, "-hosts", "127.0.0.1,127.0.0.2,127.0.0.3"}, &out, &out); status != 0 {
			t.Errorf("%s: exit status %d: %s", verb, status, &out)
		}
	}
}
