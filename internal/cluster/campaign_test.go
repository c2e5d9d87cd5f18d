package cluster

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"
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
		asked := (&Cluster{System: loadgen.Declare(system, loadgen.Capabilities{Leadership: loadgen.Leadership{Campaign: system.Campaign}})}).FirstElections(test.node).Start(t.Context(), nodes)
		if !slices.Equal(system.asked, test.want) || asked != (test.want != nil) {
			t.Errorf("%s: asked %v and reported %v, want %v", name, system.asked, asked, test.want)
		}
	}
}

func TestNewGroupsCampaignOnceOnTheirNodes(t *testing.T) {
	var mu sync.Mutex
	var asked map[int][]int
	can := loadgen.Leadership{CampaignGroups: func(_ context.Context, node int, groups []int) error {
		mu.Lock()
		defer mu.Unlock()
		asked[node] = groups
		return errors.New("one of them refuses")
	}}
	elections := (&Cluster{System: loadgen.Declare(new(campaigner), loadgen.Capabilities{Leadership: can})}).FirstElections(2)
	var nodes []loadgen.NodeStatus
	for node := 1; node <= 3; node++ {
		nodes = append(nodes, loadgen.NodeStatus{Node: node, Groups: slices.Repeat([]loadgen.GroupStatus{{Term: 1}}, 8)})
	}
	expect := func(when string, want map[int][]int) {
		t.Helper()
		asked = map[int][]int{}
		sumGroups(nodes)
		if started := elections.Start(t.Context(), nodes); !reflect.DeepEqual(asked, want) || started != (len(want) > 0) {
			t.Errorf("%s: asked %v and reported %t, want %v", when, asked, started, want)
		}
	}
	nodes[2].Err = errors.New("refused")
	expect("before the last node listens", map[int][]int{})

	nodes[2].Err = nil
	nodes[0].Groups[1].Leader = 1 // it has timed out and elected
	nodes[1].Groups[4].Term = 0   // it may have lost its data
	nodes[2].Groups[5].Count = 1
	expect("once all answer", map[int][]int{1: {0, 3, 6}, 2: {7}, 3: {2}})
	expect("during the elections", map[int][]int{})

	nodes[1].Groups[4].Term = 1
	expect("when another group turns out to be new", map[int][]int{2: {4}})
}

func TestGroupsAreNotAskedAsOne(t *testing.T) {
	system := new(campaigner)
	nodes := []loadgen.NodeStatus{{Node: 1, Groups: make([]loadgen.GroupStatus, 2)}}
	c := &Cluster{System: loadgen.Declare(system, loadgen.Capabilities{Leadership: loadgen.Leadership{Campaign: system.Campaign}})}
	if c.FirstElections(1).Start(t.Context(), nodes) || system.asked != nil {
		t.Errorf("asked %v without CampaignGroups", system.asked)
	}
}
