package explain

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/diagnosis"
	"raftrig/record"
)

// producedBy has the kinds of step that produce each cause. Any step can leave a replica behind, or
// a symptom unexplained.
var producedBy = map[string]string{
	diagnosis.NodeDown:        "kill restart power-off corrupt fill-disk pause cut remove replace return",
	diagnosis.Partition:       "cut lose",
	diagnosis.Pauses:          "pause slow",
	diagnosis.ServerCPU:       "slow",
	diagnosis.DiskLatency:     "slow-disk",
	diagnosis.DiskThroughput:  "slow-disk",
	diagnosis.DiskStalls:      "slow-disk stall-disk",
	diagnosis.SlowApply:       "slow-disk stall-disk",
	diagnosis.WritesRefused:   "fill-disk",
	diagnosis.RoundTrip:       "delay",
	diagnosis.Placement:       "delay",
	diagnosis.TCPWindow:       "cut lose delay",
	diagnosis.Snapshots:       "compact",
	diagnosis.Defragmentation: "defragment",
}

// withInjected names the step behind each cause that a run's script has produced, in place of the advice.
// The rules themselves do not see the script.
func withInjected(d record.Diagnosis, r *record.Run) record.Diagnosis {
	d.Causes = results.Map(d.Causes, func(c record.Cause) record.Cause {
		if step, ok := producer(c, r); ok && c.Advice != "" {
			c.Advice = fmt.Sprintf("none, because the script has injected %q", step.Name())
		}
		return c
	})
	d.Elections = results.Map(d.Elections, func(e record.Election) record.Election {
		if _, ok := producer(e.Cause, r); ok {
			e.Cause.Advice, e.TimeoutMS = "", 0
		}
		return e
	})
	return d
}

// producer finds no step if a node has also exited by itself, or has not come back.
func producer(c record.Cause, r *record.Run) (record.Fault, bool) {
	var steps []record.Fault
	for _, f := range r.Faults {
		if f.Died() != "" || len(f.Unrecovered) > 0 {
			return f, false
		}
		fits := slices.Contains(strings.Fields(producedBy[c.Name]), f.Kind()) || len(f.Nodes) > 0 && (c.Name == diagnosis.Unknown || c.Name == diagnosis.LaggingReplica)
		if fits && f.Status() != record.FaultNotInjected {
			steps = append(steps, f)
		}
	}
	// A fault of the network shows at both ends of a link.
	i := slices.IndexFunc(steps, func(f record.Fault) bool {
		return len(c.Nodes) == 0 || len(f.Nodes) == 0 || slices.Contains([]string{"cut", "lose", "delay"}, f.Kind()) ||
			slices.ContainsFunc(f.Nodes, func(n int) bool { return slices.Contains(c.Nodes, n) })
	})
	if i < 0 || len(r.Exits) > 0 {
		return record.Fault{}, false
	}
	return steps[i], true
}
