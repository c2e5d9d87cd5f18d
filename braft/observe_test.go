package braft

import (
	"fmt"
	"reflect"
	"testing"

	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// Only a foreign server is asked for braft's page, and a node that is down has no samples.
func TestObserve(t *testing.T) {
	s := httpNodes(t, &httpNode{self: 1, leader: 2}, &httpNode{stat: "last_committed_index: 9\r\n"}, nil)
	want := []signals.Sample{{Name: signals.Committed, Node: 1, Value: 12}, {Name: signals.Applied, Node: 1, Value: 10}, {Name: signals.Committed, Node: 2, Value: 9}}
	if got, _ := s.Observe(t.Context()); !reflect.DeepEqual(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestRealObserve(t *testing.T) {
	c := clustertest.Start(t, realGroup(realServer(t, "")))
	c.Until("an index from each node, and the leader's queue", func() string {
		samples, _ := loadgen.CapabilitiesOf(c.Sys).Observation.Observe(t.Context())
		count := map[string]int{}
		for _, s := range samples {
			if s.Value > 0 || s.Name == signals.Pending {
				count[s.Name]++
			}
		}
		if count[signals.Committed] != 3 || count[signals.Applied] != 3 || count[signals.Pending] != 1 {
			return fmt.Sprint(samples)
		}
		return ""
	})
}

func TestStatSamples(t *testing.T) {
	for page, want := range map[string]string{
		"state: LEADER\r\nknown_applied_index: 7\r\nlast_committed_index: 9\r\n": "[{committed_index 2 0 9} {applied_index 2 0 7} {pending_proposals 2 0 0}]",
		"state: LEADER\r\npending_queue_size: 4\r\n":                             "[{pending_proposals 2 0 4}]",
		"": "[]",
	} {
		var samples []string
		for _, s := range statSamples(2, page) {
			samples = append(samples, fmt.Sprintf("{%s %d %d %v}", s.Name, s.Node, s.Peer, s.Value))
		}
		if got := fmt.Sprint(samples); got != want {
			t.Errorf("%q: %s, want %s", page, got, want)
		}
	}
}
