package dragonboat

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftrig/loadgen"
)

// Reads implements gateway.Reader.
func (n *node) Reads() []loadgen.Consistency {
	return []loadgen.Consistency{loadgen.Linearizable, loadgen.Local}
}

// Confirm implements gateway.Replica. When the library's read index has come, the state
// machine has applied all that is older.
func (n *node) Confirm(ctx context.Context, level loadgen.Consistency) error {
	if level != loadgen.Linearizable {
		return errors.ErrUnsupported
	}
	deadline, _ := ctx.Deadline()
	// The node user's ReadIndex would wait for the library's next tick.
	r, err := n.host.ReadIndex(n.shardID, time.Until(deadline))
	if err != nil {
		return err
	}
	select {
	case result := <-r.ResultC():
		if r.Release(); !result.Completed() {
			return fmt.Errorf("the library has not confirmed the read (timeout %t, dropped %t)", result.Timeout(), result.Dropped())
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
