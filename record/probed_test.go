package record

import "testing"

func TestProbesAreNoCostOfTheLoad(t *testing.T) {
	r := Run{MeasuredS: 1, Measured: Counters{OK: 100}, Cluster: Cluster{LeaderAfter: 1, Nodes: []Node{{ID: 1, Cost: &Cost{CPUS: 1, MemoryBytes: 5, Probed: true}}}}}
	if us, _, _, known := r.Cost(); known {
		t.Errorf("%v us per request", us)
	}
	if most, _ := r.Memory(); most != 5 {
		t.Errorf("%d bytes of memory", most)
	}
}
