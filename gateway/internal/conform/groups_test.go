package conform

import (
	"context"
	"net/netip"
	"strconv"
	"strings"
	"testing"

	"raftrig/gateway"
	pb "raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/null"
	"raftrig/gateway/kv"
)

const testGroups = 5

// groupedCluster has three nodes. Node 1 leads the groups 0 and 3, node 2 leads 1 and 4, and node 3
// leads 2. spoil may be nil.
func groupedCluster(t *testing.T, spoil func([]*group)) (addrs []netip.AddrPort) {
	var groups []*group
	var states []kv.Machine
	changes := []*gateway.Changes{gateway.NewChanges(testGroups), gateway.NewChanges(testGroups), gateway.NewChanges(testGroups)}
	for i := range testGroups {
		states = append(states, kv.NewGroup(testGroups))
		groups = append(groups, &group{Replica: null.New(states[i]), now: gateway.Leadership{Leader: i%len(changes) + 1, Term: 1}, moved: func(int) {
			for _, c := range changes {
				c.Mark(i)
			}
		}})
	}
	if spoil != nil {
		spoil(groups)
	}
	for node, c := range changes {
		var hosted []gateway.Group
		for i, g := range groups {
			hosted = append(hosted, gateway.Group{Replica: member{g, node + 1}, State: states[i]})
		}
		o := serverOptions(node+1, nil)
		o.Settings[groupsSetting] = strconv.Itoa(testGroups)
		addrs = append(addrs, run(t, gateway.NewGroupServer(hosted, c, o)))
	}
	return addrs
}

var groupFaults = []fault{
	{rule: "status", grouped: true, finding: "node 3 reports 4 groups", response: on(func(node int, r status) { r.Groups = r.Groups[:testGroups-node/3] })},
	{rule: "hello", grouped: true, finding: "leader 0 and term 0", response: on(func(_ int, r response) { r.Groups = nil })},
	{rule: "hello", grouped: true, finding: "leader of group 5", response: on(func(_ int, r response) { r.Groups[0].Group = testGroups })},
	{rule: "follower", grouped: true, finding: "claims to lead", response: on(func(node int, r response) {
		r.Groups = []*pb.GroupLeader{{Group: testGroups - 1, Leader: uint32(node)}}
	})},
	{rule: "groups", finding: "no groups in its status", response: on(func(_ int, r status) { r.Settings[groupsSetting] = "5" })},
	{rule: "groups", grouped: true, finding: `raft-groups=""`, response: on(func(_ int, r status) { delete(r.Settings, groupsSetting) })},
	{rule: "groups", grouped: true, finding: "digest of group 2", response: on(func(_ int, r status) { r.Groups[2].Digest = "" })},
	{rule: "groups", grouped: true, finding: "greets with groups 0", response: on(func(_ int, r response) { r.Leadership.Groups = 0 })},
	{rule: "groups", grouped: true, finding: "for group 0", response: on(func(_ int, r response) { r.Groups = r.Groups[1:] })},
	// One node leads both groups, so every answer is right.
	{rule: "routing", grouped: true, finding: "key mod 5 = 0 moved", server: func(g []*group) { g[0].Replica, g[3].Replica = g[3].Replica, g[0].Replica }},
	{rule: "routing", grouped: true, finding: "as applied instead of rejected", response: on(func(_ int, r response) { r.Applied, r.Rejected = append(r.Applied, r.Rejected...), nil })},
	{rule: "routing", grouped: true, finding: "claims to lead", response: on(func(node int, r response) { r.Groups = append(r.Groups, &pb.GroupLeader{Leader: uint32(node)}) })},
	{rule: "all-groups", grouped: true, finding: "Values: 0 bytes", response: on(func(node int, r *pb.ValuesResponse) { clear(r.Values[:node/3]) })},
	{rule: "all-groups", grouped: true, finding: "add up to 5", response: on(func(_ int, r *pb.ValuesResponse) { r.Applied = 1 })},
	{rule: "all-groups", grouped: true, finding: "not the 5 written", response: on(func(_ int, r *pb.WritesResponse) { r.Writes = nil })},
	{rule: "all-groups", grouped: true, waits: true, response: on(func(node int, r status) { r.Groups[0].Digest += strings.Repeat("x", node/3) })},
	{rule: "transfer", grouped: true, waits: true, response: on(func(_ int, r response) {
		if r.Leadership.GetGroups() == 0 {
			r.Groups = nil
		}
	})},
	{rule: "transfer", grouped: true, finding: "also changed the leader or term of group 1", server: func(g []*group) {
		tell := g[4].moved
		g[4].moved = func(to int) { tell(to); g[1].TransferLeader(context.Background(), to) }
	}},
}

func TestNamedGroupRuleDoesNotApplyToOneGroup(t *testing.T) {
	var out strings.Builder
	if err := Run(t.Context(), cluster(t), Options{Only: []string{"routing"}}, &out); err != nil || !strings.HasPrefix(out.String(), "n/a   routing") {
		t.Errorf("%v\n%s", err, &out)
	}
}
