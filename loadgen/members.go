package loadgen

import "context"

// Change is one step of a membership change. A node is added by Join, starting it, waiting
// until it has caught up if Join made it a learner, and Promote.
type Change uint8

// Steps of a membership change.
const (
	// Join adds a node, which is not running yet, as a learner. A product without learners
	// does nothing.
	Join Change = iota + 1
	// Promote makes a running node a voter. A product without learners returns only after
	// the node has caught up.
	Promote
	// Remove removes a voter or a learner, which may be the leader.
	Remove
)

// Reconfigurer is a System whose members can change while it runs. Its hosts include the
// spare nodes, and a node's number is never used twice.
type Reconfigurer interface {
	// ChangeMembers returns when the change is committed. Repeating a change succeeds, so
	// the caller retries after any error that does not wrap errors.ErrUnsupported.
	ChangeMembers(ctx context.Context, change Change, node int) error
}
