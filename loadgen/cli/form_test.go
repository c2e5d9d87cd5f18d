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

// unjoined is a leader whose other nodes report nothing. With rolesOnly, the leader reports as little.
type unjoined struct {
	faulty
	rolesOnly bool
}

func (u *unjoined) Status(context.Context) []loadgen.NodeStatus {
	nodes := []loadgen.NodeStatus{{Node: 1, Leads: true}, {Node: 2}, {Node: 3}}
	if !u.rolesOnly {
		nodes[0].Leader, nodes[0].Term = 1, 2
	}
	return nodes
}

func TestFormedClusterIsOne(t *testing.T) {
	for status, want := range []string{"not checked whether the nodes are one cluster: node 2 ", "the nodes are not one cluster: node 1 leads, but node 2 "} {
		p := loadgen.Product{
			Name: "rig",
			Open: func(context.Context, []string) (loadgen.System, error) { return &unjoined{rolesOnly: status == 0}, nil },
			Form: func(context.Context, loadgen.System, func(string)) (string, error) { return "formed", nil },
		}
		var out strings.Builder
		if got := Main(p, []string{form, "-wait", "10ms"}, &out, &out); got != status || !strings.Contains(out.String(), want) {
			t.Errorf("exit status %d: %s", got, &out)
		}
	}
}
