package cpuidle

import (
	"fmt"

	"raftrig/internal/text/about"
)

// Idle policies of this host's CPUs.
const (
	Kernel  = "kernel"
	Polling = "poll"
)

// Set applies the value of -idle until release is called, and returns the policy in effect.
// "auto" polls on a virtual machine, because a vCPU that sleeps must wait for the hypervisor to
// schedule it again.
func Set(want string, virtual bool) (policy string, release func(), err error) {
	if want == Polling || want == "auto" && virtual {
		if release, err = Poll(); err == nil {
			return Polling, release, nil
		}
		if want == Polling {
			return "", nil, about.Option("IDLE", fmt.Errorf("IDLE=poll: %w", err))
		}
	}
	return Kernel, func() {}, nil
}
