package run

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/fault/faultrun"
	"raftrig/loadgen"
)

// limited is a system that can change its members, and has at most five voters.
var limited = loadgen.Declare(nil, loadgen.Capabilities{Membership: loadgen.Membership{Reconfigurer: struct{ loadgen.Reconfigurer }{}, MaxVoters: 5}})

func TestScriptIsRefusedBeforeTheRun(t *testing.T) {
	for name, tc := range map[string]struct {
		script  string
		members int
		leader  loadgen.NodeStatus
		want    string
	}{
		"no leader":           {"1s kill 2 for 1s", 3, loadgen.NodeStatus{}, "no node leads"},
		"existing cluster":    {"1s remove 2", 3, loadgen.NodeStatus{Leads: true, Foreign: true}, "existing cluster"},
		"five voters":         {"1s replace 2; +1s add", 4, loadgen.NodeStatus{Leads: true}, ""},
		"remove first":        {"1s remove 2; +1s add", 5, loadgen.NodeStatus{Leads: true}, ""},
		"add a sixth":         {"1s add", 5, loadgen.NodeStatus{Leads: true}, "at most 5 voters"},
		"replace one of five": {"1s replace 2", 5, loadgen.NodeStatus{Leads: true}, "at most 5 voters"},
	} {
		t.Run(name, func(t *testing.T) {
			steps, err := fault.Parse(tc.script, 7)
			if err != nil {
				t.Fatal(err)
			}
			nodes := make([]loadgen.NodeStatus, tc.members)
			nodes[0] = tc.leader
			for i := range nodes {
				nodes[i].Node = i + 1
			}
			nodes[0].Voters = cluster.Numbers(nodes)
			err = checkSteps(steps, 0, "rig", limited, nodes, faultrun.NewRoster(cluster.Numbers(nodes), []int{tc.members + 1, tc.members + 2}))
			if (err == nil) != (tc.want == "") || !strings.Contains(fmt.Sprint(err), tc.want) {
				t.Errorf("got %v, expected %q", err, tc.want)
			}
		})
	}
}
