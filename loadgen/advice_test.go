package loadgen

import (
	"strings"
	"testing"

	"raftrig/record"
)

// The default lanes of hosts with and without SMT, saturated.
func TestLanesAdviceByHostSize(t *testing.T) {
	for _, c := range []struct {
		vcpus, lanes int
		pace         Pace
		busy         float64
		want         string
	}{
		{2, 1, Park, 1.2, "CLIENTS=2"},
		{2, 1, Spin, 1, "CLIENTS=2"},
		{8, 2, Spin, 2.4, "LANES=3"}, // four would all park on four cores
		{8, 2, Spin, 5, "CLIENTS=2"}, // beside Aeron's driver
		{8, 2, Park, 2.4, "LANES=4"},
		{8, 4, Spin, 4.4, "CLIENTS=2"},
		{8, 4, Park, 4.4, "LANES=7"},
		{64, 4, Spin, 7, "LANES=8"},
		{64, 16, Spin, 16, "LANES=31"},
	} {
		r := good(Closed)
		r.Knobs.Lanes, r.Knobs.Pace = c.lanes, c.pace.String()
		r.Rig.CPUShare, r.Rig.LaneCPUShare, r.Rig.LaneBusyShare = float64(c.lanes), 1, 1
		r.Hosts = []record.HostShare{{Members: []int{0}, Cores: c.vcpus, Idle: 1 - c.busy/float64(c.vcpus)}}
		if notes := limitedBy(r, nil); len(notes) != 1 || !strings.HasSuffix(notes[0], c.want) {
			t.Errorf("%+v: %q", c, notes)
		}
	}
}

// These rules count vCPUs, so SMT makes no difference.
func TestContentionByHostSize(t *testing.T) {
	for _, c := range []struct {
		vcpus              int
		busy               float64
		contended, crowded bool
	}{{2, 1, true, false}, {2, 2, true, true}, {8, 3, false, false}, {8, 8, true, false}, {64, 59, false, false}, {64, 64, true, false}} {
		host := record.HostShare{Members: []int{0, 1}, Cores: c.vcpus, Idle: 1 - c.busy/float64(c.vcpus)}
		r := &record.Run{Hosts: []record.HostShare{host}}
		if r.Rig.CPUShare = 1; contended(host) != c.contended || (crowded(r) != nil) != c.crowded {
			t.Errorf("%+v: contended %v, crowded %q", c, contended(host), crowded(r))
		}
	}
}
