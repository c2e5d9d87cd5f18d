package faultrun

import (
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

// simultaneous reports whether a script starts a step at the same time as the previous one.
func simultaneous(previous, step fault.Step) bool {
	if step.Begins == fault.After {
		return step.At == 0 && previous.Held
	}
	return step.Begins == fault.Opened && step.At == previous.At
}

// lastOverlapping returns the index of the last fault whose cost cannot be separated from that
// of made[i]. Such faults began while made[i] was in force, either together with their
// predecessor or during an outage.
func lastOverlapping(made []*record.Fault, i int, unavailable func(at time.Duration) bool) int {
	for undone := made[i].UndoneAtS; undone != nil && i+1 < len(made) && made[i+1].BegunAtS[1] < undone[0]; i++ {
		pair, _ := fault.Parse(made[i].Line+";"+made[i+1].Line, fault.AnyNode)
		if together := len(pair) == 2 && simultaneous(pair[0], pair[1]); !together && !unavailable(seconds(made[i+1].BegunAtS[0])) {
			break
		}
	}
	return i
}
