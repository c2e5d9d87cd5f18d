package run

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

func TestAnotherApplyIsRefused(t *testing.T) {
	for _, c := range []struct {
		nodes string // each one's setting
		asked *time.Duration
		want  string
	}{
		{"50,50,down", nil, "<nil>"},
		{"50,50,down", new(50 * time.Microsecond), "<nil>"},
		{",,", new(time.Duration(0)), "<nil>"},
		{",,", new(time.Millisecond), "node 1 runs with APPLY=0, not 1ms"},
		{"50,50,50", new(time.Duration(0)), "node 1 runs with APPLY=50us, not 0"},
		{"50,,50", nil, "node 2 runs with APPLY=0, not 50us"},
	} {
		var nodes []loadgen.NodeStatus
		for i, us := range strings.Split(c.nodes, ",") {
			nodes = append(nodes, loadgen.NodeStatus{Node: i + 1, Settings: map[string]string{record.ApplyUS: us}})
			if us == "down" {
				nodes[i] = loadgen.NodeStatus{Node: i + 1, Err: errors.New(us)}
			}
		}
		if got := fmt.Sprint(sameApply(nodes, c.asked)); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s; expected %s", c.nodes, got, c.want)
		}
	}
}

func TestApplyIsMeasuredInTheWindow(t *testing.T) {
	status := func(node int, writes uint64, cpuS float64) loadgen.NodeStatus {
		return loadgen.NodeStatus{Node: node, Apply: record.ApplyCost{Writes: writes, CPUS: cpuS}}
	}
	var w windowStatus
	run := &record.Run{Cluster: record.Cluster{Nodes: []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}}}
	w.opened = []loadgen.NodeStatus{status(1, 100, 1), status(2, 100, 1), {Node: 3, Err: errors.New("paused")}}
	w.closed = []loadgen.NodeStatus{status(1, 350, 1.5), status(2, 10, 0.1), status(3, 350, 1.5)} // node 2 has restarted
	recordApply(run, w)
	if c := run.Cluster; c.MeasuredApplyUS() != 2000 || c.Nodes[1].Apply.Writes+c.Nodes[2].Apply.Writes != 0 {
		t.Errorf("%v us: %+v", c.MeasuredApplyUS(), c.Nodes)
	}
}
