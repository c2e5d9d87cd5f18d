package braft

import (
	"fmt"
	"testing"
)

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
