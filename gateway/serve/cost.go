package serve

import (
	"time"

	"raftrig/gateway/kv"
	"raftrig/record"
)

// charge makes the node's state machines pay -apply-us for each write.
func (c *command) charge(all states) error {
	if c.applyUS == 0 {
		return nil
	}
	c.cost = kv.NewCost(time.Duration(c.applyUS) * time.Microsecond)
	for _, machine := range all {
		state, ok := machine.(interface{ SetCost(*kv.Cost) })
		if !ok {
			return usage("-%s %d: this server has a state machine of its own", record.ApplyUS, c.applyUS)
		}
		state.SetCost(c.cost)
	}
	return nil
}
