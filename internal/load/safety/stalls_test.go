package safety

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

func TestMonitor(t *testing.T) {
	const down = -1
	for name, tc := range map[string]struct {
		leader, follower []int // applied indexes, before the run and then once per second
		want             []record.Stall
	}{
		"keeps up":          {[]int{1, 10, 20, 30}, []int{1, 8, 19, 27}, nil},
		"idle":              {[]int{5, 5, 5, 5}, []int{5, 5, 5, 5}, nil},
		"one poll late":     {[]int{5, 5, 6, 6}, []int{5, 5, 5, 6}, nil},
		"down beforehand":   {[]int{1, 10, 20}, []int{down, down, down}, nil},
		"client is stalled": {[]int{1, down, 20}, []int{1, down, 20}, nil},
		"stops applying":    {[]int{1, 10, 20, 30, 40, 50}, []int{1, 10, 12, 12, 12, 50}, []record.Stall{{Kind: record.NotApplying, AtS: 2, MinS: 2, MaxS: 4}}},
		"dies":              {[]int{1, 10, 20, 30}, []int{1, 10, down, down}, []record.Stall{{Kind: record.Unresponsive, AtS: 2, MinS: 1, MaxS: 2, Open: true}}},
	} {
		origin := time.Now()
		now := origin
		var m *Monitor
		for i := range tc.leader {
			now = origin.Add(time.Duration(i) * time.Second)
			var nodes []loadgen.NodeStatus
			for _, applied := range []int{tc.leader[i], tc.follower[i]} {
				n := loadgen.NodeStatus{Applied: uint64(applied)}
				if applied == down {
					n = loadgen.NodeStatus{Err: errors.New("down")}
				}
				n.Node = len(nodes) + 1
				nodes = append(nodes, n)
			}
			if i == 0 {
				m = NewMonitor(now, nodes)
			} else {
				m.Note(now, now, nodes)
			}
		}
		if got := m.Stalls(2, origin, now); !reflect.DeepEqual(got, tc.want) || m.Stalls(1, origin, now) != nil {
			t.Errorf("%s: %+v, want %+v", name, got, tc.want)
		}
	}
}
