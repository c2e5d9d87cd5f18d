// Package operations compares products on what causes production incidents: replacing a
// node that holds a large state, a rolling restart, a cold start, and a load spike.
package operations

import (
	"fmt"
	"strings"

	"raftrig/internal/fault"
)

// Operation is one thing that is done to a loaded cluster.
type Operation string

// The operations.
const (
	ReplaceFollower Operation = "replace-follower"
	ReplaceLeader   Operation = "replace-leader"
	RollingRestart  Operation = "rolling-restart"
	ColdStart       Operation = "cold-start"
	Spike           Operation = "spike"
)

// All lists the operations in the order in which they are run.
var All = []Operation{ReplaceFollower, ReplaceLeader, RollingRestart, ColdStart, Spike}

// replaces reports whether the operation needs a spare node.
func (o Operation) replaces() bool { return o == ReplaceFollower || o == ReplaceLeader }

// script returns the operation's fault script for a cluster of that many nodes.
func (o Operation) script(nodes int) fault.Script {
	switch o {
	case ReplaceFollower:
		return fault.MustParse("calm replace follower")
	case ReplaceLeader:
		return fault.MustParse("calm replace leader")
	case ColdStart:
		return fault.MustParse("calm restart nodes")
	case Spike:
		return fault.MustParse("6s rate 3x for 5s")
	}
	var steps []string
	for id := 1; id <= nodes; id++ {
		steps = append(steps, fmt.Sprintf("calm restart %d", id))
	}
	return fault.MustParse(strings.Join(steps, "; "))
}
