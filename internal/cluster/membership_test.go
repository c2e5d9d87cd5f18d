package cluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"raftrig/loadgen"
)

func TestMembershipFromStatus(t *testing.T) {
	type nodes = []loadgen.NodeStatus
	leader, follower := loadgen.NodeStatus{Leads: true, Leader: 1, Term: 2}, loadgen.NodeStatus{Leader: 1, Term: 2}
	const passed, refused, unchecked, partial = "<nil>", "the nodes are not one", "not checked", "not all nodes"
	for name, c := range map[string]struct {
		nodes          nodes
		want, degraded string
	}{
		"one cluster":         {nodes{leader, follower, follower}, passed, passed},
		"never joined":        {nodes{leader, {}, {}}, refused, refused},
		"one of two joined":   {nodes{leader, {}}, refused, refused},
		"one never joined":    {nodes{leader, follower, {}}, refused, partial},
		"three clusters":      {nodes{{Leads: true}, {Leads: true}, {Leads: true}}, refused, refused},
		"another leader":      {nodes{leader, follower, {Leader: 4, Term: 2}}, refused, partial},
		"another term":        {nodes{leader, {Term: 9}, {Term: 9}}, refused, refused},
		"down":                {nodes{leader, follower, {Err: errors.New("refused")}}, unchecked, passed},
		"only roles":          {nodes{{Leads: true}, {}, {}}, unchecked, unchecked},
		"equal by chance":     {nodes{leader, {Term: 2}, {Term: 2}}, unchecked, unchecked},
		"voters":              {nodes{{Leads: true, Voters: []int{1, 2}, Learners: []int{3}}, {}, {}}, passed, passed},
		"a single voter":      {nodes{{Leads: true, Voters: []int{1}}, {}, {}}, refused, refused},
		"voter never reached": {nodes{{Leads: true, Leader: 1, Term: 2, Voters: []int{1, 2, 3}}, follower, {}}, refused, partial},
	} {
		for i := range c.nodes {
			c.nodes[i].Node = i + 1
		}
		report, err := membershipFromStatus(c.nodes)
		for degraded, want := range map[bool]string{false: c.want, true: c.degraded} {
			if got := fmt.Sprint(report.Verdict(degraded)); err != nil || !strings.HasPrefix(got, want) {
				t.Errorf("%s, degraded %v: got %s (%v), want %s", name, degraded, got, err, want)
			}
		}
	}
}
