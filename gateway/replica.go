package gateway

import (
	"bytes"
	"context"

	"raftrig/gateway/gatewaypb"
	"raftrig/loadgen"
)

// Replica is one node's part of a Raft group, as an adapter for a Go Raft library
// offers it to the gateway. All methods are safe for concurrent use.
type Replica interface {
	// Propose hands a batch to the library, in order, and returns without
	// waiting for consensus. It may wait for room in the library's queue: that
	// is the only back-pressure on a stream. Sink.Done ends each proposal
	// exactly once, from any goroutine, also during Propose. The adapter may
	// keep the commands, to which nobody writes again, but not the batch: its
	// slice is the gateway's when Propose returns. Every command is one that
	// ServerOptions.Check took.
	Propose(batch []Proposal, sink Sink)

	// Confirm returns when what is read from the state machine from then on fulfils
	// the level for everyone who had asked before the call; it is not called for Local.
	// A follower may confirm through the leader. An error says that this node cannot
	// tell, or that the library has no such level.
	Confirm(ctx context.Context, level loadgen.Consistency) error

	// Leadership says who leads as far as this node knows. It is cheap: the
	// gateway asks before each response, after each token of LeadershipChanged,
	// and every so often. A node that rejects because it does not
	// lead, or transfers the leadership, must not claim by then that it leads: its
	// client takes the rejection of a leader as final, and waits for a leader
	// after any other.
	Leadership() Leadership

	// LeadershipChanged holds a token (see Notify) when the answer of Leadership
	// may have changed since the last one was taken. The gateway alone takes
	// them.
	LeadershipChanged() <-chan struct{}

	// TransferLeader makes node to lead and returns when that has been done or
	// has failed.
	TransferLeader(ctx context.Context, to int) error

	// Log is the last entry that the newest snapshot has, and the first one that the log
	// still has; 0 for none.
	Log() (snapshot, first uint64)

	// Close ends every proposal and stops the node. The gateway has been stopped
	// before.
	Close() error
}

// Notify puts a token into c, whose capacity is 1, unless it holds one already.
func Notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Proposal is one command and the id by which its end is told.
type Proposal struct {
	ID      uint32
	Command []byte
	// Timed is set for the few writes that are to be timed. Its Applied may end such a
	// proposal in place of the Sink's Done.
	Timed *Timed
	read  gatewaypb.Read // the gateway's own: it does not hand reads to a Replica
	timed bool
	alone bool // Command is nearly all of its buffer
}

// Detach copies the command, unless it keeps little else alive.
func (p *Proposal) Detach() {
	if !p.alone {
		p.Command = bytes.Clone(p.Command)
	}
}

// Sink takes the ends of proposals.
type Sink interface {
	// Done ends proposal id. err says why it was rejected or is unknown.
	Done(id uint32, end End, err error)
}

// End is how a proposal ended.
type End uint8

const (
	// Applied by this node's state machine, after a quorum stored it.
	Applied End = iota
	// Rejected: certainly not applied, now or later.
	Rejected
	// Uncertain: perhaps applied.
	Uncertain
)

// Leadership is who leads; node numbers count from 1, and 0 is "none known".
type Leadership struct {
	Leader int
	Term   uint64
}
