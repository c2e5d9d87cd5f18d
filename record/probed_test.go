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

func TestAProbedRunHasNoCountsPerRequest(t *testing.T) {
	r := Run{
		Knobs: Knobs{Mode: "closed"}, MeasuredS: 1, Measured: Counters{OK: 100}, Hosts: []HostShare{{Cores: 8, Idle: 0.5}},
		Cluster:   Cluster{LeaderAfter: 1, Nodes: []Node{{ID: 1, Cost: &Cost{CPUS: 1.94, SpanS: 2, WrittenBytes: 1000}}}},
		Emulation: &Emulation{Seconds: 1, Packets: 400},
	}
	for _, probed := range []bool{false, true} {
		r.Cluster.Nodes[0].Cost.Probed = probed
		if _, known := r.DiskBytes(); known == probed || (r.PerRequest() == WriteCost{}) != probed {
			t.Errorf("probed %t: %+v, disk bytes known %t", probed, r.PerRequest(), known)
		}
		if limited, _ := r.CPULimited(); !limited {
			t.Errorf("probed %t: the leader's core is no limit", probed)
		}
	}
}
