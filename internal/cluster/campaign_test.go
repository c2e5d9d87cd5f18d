package cluster

import (
	"context"
	"errors"
	"slices"
	"testing"

	"raftrig/loadgen"
)

type campaigner struct {
	loadgen.System
	asked []int
}

func (c *campaigner) Campaign(_ context.Context, node int) error {
	c.asked = append(c.asked, node)
	return nil
}

func TestOnlyANewClusterCampaigns(t *testing.T) {
	type status = loadgen.NodeStatus
	for name, test := range map[string]struct {
		term  uint64 // of nodes 1 and 2
		third status
		node  int
		want  []int
	}{
		"new":                          {0, status{}, 2, []int{2}},
		"new with a bootstrapped term": {1, status{Term: 1, Applied: 3}, 1, []int{1}},
		"one does not listen yet":      {0, status{Err: errors.New("refused")}, 1, nil},
		"two have lost their data":     {0, status{Term: 1}, 1, nil},
		"one has lost its data":        {1, status{}, 3, nil},
		"restarted":                    {2, status{Term: 2}, 1, nil},
		"one has writes":               {1, status{Term: 1, Count: 1}, 1, nil},
		"one knows a leader":           {1, status{Term: 1, Leader: 2}, 1, nil},
		"one leads":                    {1, status{Term: 1, Leads: true}, 1, nil},
		"an existing cluster":          {0, status{Foreign: true}, 1, nil},
		"a spare":                      {0, status{}, 4, nil},
	} {
		test.third.Node = 3
		system := new(campaigner)
		nodes := []status{{Node: 1, Term: test.term}, {Node: 2, Term: test.term}, test.third}
		asked := (&Cluster{System: loadgen.Declare(system, loadgen.Capabilities{Leadership: loadgen.Leadership{Campaign: system.Campaign}})}).CampaignIfNew(t.Context(), nodes, test.node)
		if !slices.Equal(system.asked, test.want) || asked != (test.want != nil) {
			t.Errorf("%s: asked %v and reported %v, want %v", name, system.asked, asked, test.want)
		}
	}
}
