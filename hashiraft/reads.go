package hashiraft

import (
	"context"
	"errors"

	"raftrig/loadgen"
)

// Reads implements gateway.Reader.
func (n *node) Reads() []loadgen.Consistency {
	return []loadgen.Consistency{loadgen.Linearizable, loadgen.VerifyLeader, loadgen.Local}
}

// Confirm implements gateway.Replica. A barrier goes through the log, and ends when
// the state machine has come to it. VerifyLeader is quicker, and takes answers of
// followers to messages that were sent before it for a confirmation: a leader that was
// deposed since can believe to lead. It says nothing of what an earlier leader has
// committed, so each term begins with a barrier.
func (n *node) Confirm(ctx context.Context, level loadgen.Consistency) error {
	ended := make(chan error, 1)
	switch term := n.term(); level {
	case loadgen.Linearizable:
		go func() { ended <- n.raft.Barrier(0).Error() }()
	case loadgen.VerifyLeader:
		go func() {
			if n.barred.Load() != term {
				if err := n.raft.Barrier(0).Error(); err != nil {
					ended <- err
					return
				}
				n.barred.Store(term)
			}
			ended <- n.raft.VerifyLeader().Error()
		}()
	default:
		return errors.ErrUnsupported
	}
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
