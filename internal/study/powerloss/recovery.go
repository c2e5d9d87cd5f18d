package powerloss

import (
	"context"
	"fmt"
	"time"

	"raftrig/internal/cluster"
)

// recoveryLimit is how long restarted nodes may take to respond and elect a leader.
const recoveryLimit = time.Minute

// awaitRecovery starts the nodes, and waits until they serve from their own data. Forming the
// cluster again would recreate what they have lost, such as a stream.
func (t *trial) awaitRecovery(ctx context.Context) error {
	if err := t.eng.Make(ctx, "start"); err != nil {
		return fmt.Errorf("%w: %w", errStart, err)
	}
	for deadline := time.Now().Add(recoveryLimit); ; time.Sleep(200 * time.Millisecond) {
		nodes, err := t.eng.Nodes(ctx)
		if err != nil {
			return err
		}
		if err = cluster.Restarted(nodes); err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("they did not recover their data within %v: %w", recoveryLimit, err)
		}
	}
}
