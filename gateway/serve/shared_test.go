package serve

import "testing"

// The Go runtime schedules on vCPUs, so SMT makes no difference.
func TestSharedProcessors(t *testing.T) {
	for vcpus, want := range map[int][2]int{2: {1, 2}, 8: {4, 4}, 64: {32, 32}} {
		if got := [2]int{sharedProcessors(vcpus, false), sharedProcessors(vcpus, true)}; got != want {
			t.Errorf("%d vCPUs: %v without and with syncs, want %v", vcpus, got, want)
		}
	}
}
