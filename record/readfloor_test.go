package record

import (
	"testing"
	"time"
)

// Nodes 1 and 2 are 2 ms apart, node 3 is 60 ms from both, and a sync takes 10 ms.
func TestReadFloor(t *testing.T) {
	for name, c := range map[string]struct {
		level            string
		leader, clientAt int
		chosen           []int
		want             time.Duration
	}{
		"a quorum, and no sync":         {"linearizable", 1, 0, nil, 2 * ms},
		"far leader and client":         {"linearizable", 3, 1, nil, 120 * ms},
		"lease":                         {"lease", 1, 0, nil, 0},
		"lease at a distance":           {"lease", 3, 1, nil, 60 * ms},
		"answers on their way may do":   {"verify-leader", 1, 0, nil, 0},
		"local, at the far leader":      {"local", 3, 1, nil, 60 * ms},
		"local, at a near follower":     {"local", 3, 1, []int{2}, 2 * ms},
		"a follower asks the leader":    {"linearizable", 3, 1, []int{2}, 122 * ms},
		"the best placed of all":        {"linearizable", 1, 3, []int{1, 2, 3}, 62 * ms},
		"no leader for the whole run":   {"linearizable", 0, 1, nil, 0},
		"a lease, asked via a follower": {"lease", 1, 0, []int{3}, 60 * ms},
	} {
		r := &Run{
			Knobs:      Knobs{Reads: 0.5, Consistency: c.level},
			Conditions: &Conditions{RTTUS: []float64{2e3, 60e3, 60e3}, SyncUS: []float64{10e3}, ClientAt: c.clientAt},
			Cluster:    Cluster{Durable: Synced, LeaderBefore: c.leader, LeaderAfter: c.leader, Nodes: []Node{{ID: 1}, {ID: 2}, {ID: 3}}},
		}
		for _, node := range c.chosen {
			r.Readers = append(r.Readers, Reader{Node: node, Chosen: true})
		}
		if got := r.ReadFloor(); got != c.want || r.Cluster.Durable != Synced {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestReadFloorOfAFleet(t *testing.T) {
	r := &Run{Knobs: Knobs{Reads: 1, Consistency: "linearizable"}, Cluster: Cluster{
		Topology: "multi-az", Durable: Synced, LeaderBefore: 2, LeaderAfter: 2,
		Nodes: []Node{{ID: 1, Zone: "a"}, {ID: 2, Zone: "b", MinRTTUS: []float64{3e3, 0, 1e3}}, {ID: 3, Zone: "c"}},
	}}
	if got := r.ReadFloor(); got != 4*ms {
		t.Errorf("%v, want the client's 3 ms and the quorum's 1 ms", got)
	}
	r.Cluster.Nodes[1].MinRTTUS[2] = 0
	if got := r.ReadFloor(); got != 0 {
		t.Errorf("%v, although a round trip was not measured", got)
	}
}
