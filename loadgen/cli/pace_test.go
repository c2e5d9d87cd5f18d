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
		p := decide("auto", c.lanes, firstThreads(physical), 0, 0)
		p.physical = physical
		if fmt.Sprint(p.cores) != c.pinned || len(p.spareThreads()) != c.spare {
			t.Errorf("%d lanes on %d vCPUs: pinned to %v, other threads on %v", c.lanes, c.vcpus, p.cores, p.spareThreads())
		}
	}
}

func TestDefaultLanes(t *testing.T) {
	for vcpus, want := range map[int]int{2: 1, 8: 2, 64: 4} {
		physical := hyperthreaded(vcpus)
		lanes := lanesFor(len(physical), 100)
		// Aeron's driver keeps one more core busy.
		if p := decide("auto", lanes, firstThreads(physical), 0, 1); lanes != want || (p.pace == loadgen.Spin) != (vcpus > 2) {
			t.Errorf("%d vCPUs: %d lanes that %v", vcpus, lanes, p.pace)
		}
		if lanes := lanesFor(len(physical), 1); lanes != 1 {
			t.Errorf("%d vCPUs: %d lanes for one outstanding request", vcpus, lanes)
		}
	}
}
