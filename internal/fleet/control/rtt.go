package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"raftrig/internal/host/inventory"
)

// pingsPerPair is enough for a median.
const pingsPerPair = 200

// MeasureRTT prints the round trips between all nodes. If all were measured, it keeps them in the
// inventory, for the records.
func (t Target) MeasureRTT(ctx context.Context, asJSON bool) error {
	c, err := t.connect(allHosts)
	if err != nil {
		return err
	}
	_, _ = c.members.Push(ctx, nil) // outside the pings' time limit, which report a failure
	measured, failure := c.members.MeasureRTT(ctx, pingsPerPair, t.stderr())
	if failure != nil && ctx.Err() != nil {
		failure = ErrInterrupted
	}
	if measured == nil || len(measured.Pairs) == 0 {
		return failure
	}
	document, err := json.Marshal(measured)
	if err != nil {
		return err
	}
	if asJSON {
		_, err = fmt.Fprintf(t.stdout(), "%s\n", document)
	} else {
		err = measured.Write(t.stdout(), c.members.Nodes)
	}
	if failure != nil || err != nil {
		return errors.Join(failure, err)
	}
	return inventory.SetEnv(t.inventoryFile(), "NODE_RTT", string(document))
}
