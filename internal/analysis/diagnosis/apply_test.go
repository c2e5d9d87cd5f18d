package diagnosis

import (
	"strconv"
	"strings"
	"testing"

	"raftrig/record"
)

// paying has the nodes spend so many seconds on each write.
func (f fixture) paying(cost, rate, latency float64) {
	f.serve(rate, latency)
	for i := range f.Cluster.Nodes {
		n := &f.Cluster.Nodes[i]
		n.Settings = map[string]string{record.ApplyUS: strconv.Itoa(int(1e6 * cost))}
		n.Apply = record.ApplyCost{Writes: uint64(rate * f.MeasuredS), CPUS: cost * rate * f.MeasuredS}
	}
}

func TestApplyIsNoSymptom(t *testing.T) {
	d := Of(edited(func(f fixture) { f.paying(30*ms, 10, 36*ms) }))
	if !d.Healthy || d.FloorUS < 32_000 || !strings.Contains(d.Latency, "is normal") {
		t.Errorf("%+v", d)
	}
}

func TestApplyIsNamedAsTheLimit(t *testing.T) {
	c := Of(edited(func(f fixture) { f.paying(ms, 980, 102*ms); f.closed(100) })).Causes[0]
	if c.Name != SlowApply || !strings.Contains(c.Summary, "APPLY allows a group at most 1000 writes/s") || !strings.Contains(c.Advice, "RAFT_GROUPS") {
		t.Errorf("%+v", c)
	}
	if c := Of(edited(func(f fixture) { f.paying(50e-6, 980, 102*ms) })).Causes[0]; c.Name == SlowApply {
		t.Errorf("at 5%% of the time: %+v", c)
	}
}
