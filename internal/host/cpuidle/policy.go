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
			return "", nil, refusal(err)
		}
	}
	return Kernel, func() {}, nil
}

// Check returns the error that Set would, and changes nothing.
func Check(want string) error {
	if want != Polling {
		return nil
	}
	f, err := open(device) // it has no effect until a limit is written
	if err != nil {
		return refusal(err)
	}
	return f.Close()
}

func refusal(err error) error { return about.Option("IDLE", fmt.Errorf("IDLE=poll: %w", err)) }
