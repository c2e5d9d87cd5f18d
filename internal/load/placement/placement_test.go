package cli

import (
	"fmt"
	"testing"

	"raftrig/internal/system/cores"
	"raftrig/loadgen"
)

// hyperthreaded describes an x86 instance: CPU i and i+vcpus/2 share a core.
func hyperthreaded(vcpus int) (all []cores.Core) {
	for i := range vcpus / 2 {
		all = append(all, cores.Core{i, i + vcpus/2})
	}
	return all
}

func TestLanesGetPhysicalCores(t *testing.T) {
	for _, c := range []struct {
		vcpus, lanes int
		pinned       string
		spare        int
	}{{2, 1, "[]", 2}, {8, 2, "[2 3]", 4}, {8, 4, "[]", 8}, {64, 4, "[28 29 30 31]", 56}} {
		physical := hyperthreaded(c.vcpus)
		p := decide("auto", c.lanes, physical, 0, 0)
		if fmt.Sprint(p.cores) != c.pinned || len(p.spareThreads()) != c.spare {
			t.Errorf("%d lanes on %d vCPUs: pinned to %v, other threads on %v", c.lanes, c.vcpus, p.cores, p.spareThreads())
		}
	}
}

func TestDefaultLanes(t *testing.T) {
	for vcpus, want := range map[int]int{2: 1, 8: 2, 64: 4} {
		physical := hyperthreaded(vcpus)
		lanes := lanesFor(len(physical), 100)
		// Aeron's driver keeps three vCPUs busy.
		if p := decide("auto", lanes, physical, 0, 3); lanes != want || (p.pace == loadgen.Spin) != (vcpus > 2) {
			t.Errorf("%d vCPUs: %d lanes that %v", vcpus, lanes, p.pace)
		}
		if lanes := lanesFor(len(physical), 1); lanes != 1 {
			t.Errorf("%d vCPUs: %d lanes for one outstanding request", vcpus, lanes)
		}
	}
}

func withoutSMT(vcpus int) (all []cores.Core) {
	for i := range vcpus {
		all = append(all, cores.Core{i})
	}
	return all
}

func TestPlacingByHostSize(t *testing.T) {
	for _, c := range []struct {
		host  []cores.Core
		lanes int
		// The CPUs on which lanes spin: on a host of their own, there beside three or four
		// spinning threads, and one lane beside three servers.
		want string
	}{
		{hyperthreaded(2), 1, "[] [] [] []"},
		{withoutSMT(2), 1, "[1] [] [] []"},
		{hyperthreaded(8), 2, "[2 3] [2 3] [] []"},
		{withoutSMT(8), 4, "[4 5 6 7] [4 5 6 7] [] [7]"},
		{hyperthreaded(64), 4, "[28 29 30 31] [28 29 30 31] [28 29 30 31] [31]"},
		{withoutSMT(64), 4, "[60 61 62 63] [60 61 62 63] [60 61 62 63] [63]"},
	} {
		name, lanes := fmt.Sprintf("%d vCPUs on %d cores", vcpus(c.host), len(c.host)), lanesFor(len(c.host), 100)
		var pinned []any
		for _, p := range []*placing{
			decide("auto", lanes, c.host, 0, 0), decide("auto", lanes, c.host, 0, 3), decide("auto", lanes, c.host, 0, 4), decide("auto", 1, c.host, 3, 0),
		} {
			p.urgent, pinned = true, append(pinned, p.cores)
			if parks := p.pace == loadgen.Park; parks != (p.cores == nil) || parks != p.wantsRealTime() || len(p.spareThreads()) == 0 {
				t.Errorf("%s: %+v", name, p)
			}
		}
		if got := fmt.Sprint(pinned...); lanes != c.lanes || got != c.want {
			t.Errorf("%s: %d lanes on %s, want %d on %s", name, lanes, got, c.lanes, c.want)
		}
		full := decide("auto", vcpus(c.host), c.host, 0, 0)
		if full.urgent = true; full.pace != loadgen.Park || full.wantsRealTime() {
			t.Errorf("%s: a lane per vCPU locks everything else out", name)
		}
	}
}

func TestUrgentRuns(t *testing.T) {
	for _, c := range []struct {
		mode           loadgen.Mode
		size           int
		emulated, want bool
	}{
		{loadgen.Open, 64, false, true},
		{loadgen.Closed, 64, true, false},
		{loadgen.Closed, 4096, false, false},
		{loadgen.Closed, 4096, true, true},
	} {
		if got := isUrgent(loadgen.Config{Mode: c.mode, Size: c.size}, c.emulated); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
