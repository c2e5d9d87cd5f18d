package dragonboat

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway/serve"
)

// bootstrapTerm is the term of the first configuration. It never has a leader, and a replica that
// has seen an election ignores its messages.
const bootstrapTerm = 1

// startingTerm is the term in which a replica has started. The library reports none before its first tick.
func (n *node) startingTerm() uint64 {
	log, ok := n.log.Load().(dragonboat.ReadonlyLogReader)
	if !ok || n.options.IsSpare() {
		return 0
	}
	stored, _ := log.NodeState()
	return max(stored.Term, bootstrapTerm)
}

// Campaign implements gateway.Campaigner. The library has no such call, so the node receives the
// message with which a leader hands over. The library drops it until the first configuration is applied.
func (n *node) Campaign(ctx context.Context) error {
	if err := n.CheckNew(bootstrapTerm); err != nil {
		return err
	}
	return n.toSelf(ctx, func(send sender) (err error) {
		began, next := time.Now(), time.Duration(0)
		expired := serve.Until(ctx, func() bool {
			if n.CheckNew(bootstrapTerm) != nil {
				return true
			}
			// The pauses double, so that the repeats cannot fill the replica's queue behind a slow disk.
			if waited := time.Since(began); waited >= next {
				err, next = send(n.timerReset(), n.bootstrapMessage(raftpb.TimeoutNow)), 2*waited
			}
			return err != nil
		})
		return errors.Join(err, expired)
	})
}

func (n *node) bootstrapMessage(kind raftpb.MessageType) raftpb.Message {
	return raftpb.Message{Type: kind, ShardID: n.shardID, To: uint64(n.options.ID), Term: bootstrapTerm}
}

// timerReset is a heartbeat from nobody. It restarts a new replica's election timer, and makes a
// follower of one that waits for pre-votes, which would ignore TimeoutNow.
func (n *node) timerReset() raftpb.Message { return n.bootstrapMessage(raftpb.Heartbeat) }

// resetNewTimers keeps new replicas from timing out while the node starts further ones. The library
// ticks each from its own start, and a thousand take longer to start than the default timeout. Their
// elections would slow the start, split their votes, and leave leaders that have to be moved.
func (p *process) resetNewTimers(started []*node) error {
	var resets []raftpb.Message
	for _, n := range started {
		if n.CheckNew(bootstrapTerm) == nil {
			resets = append(resets, n.timerReset())
		}
	}
	if resets == nil {
		return nil
	}
	return p.toSelf(context.Background(), func(send sender) error { return send(resets...) })
}

// withoutFirstPreVotes is for a node that is still starting. Otherwise the node that has started
// first would time out, and win every group.
func withoutFirstPreVotes(messages []raftpb.Message) []raftpb.Message {
	return slices.DeleteFunc(messages, func(m raftpb.Message) bool {
		return m.Type == raftpb.RequestPreVote && m.Term == bootstrapTerm+1
	})
}

type sender func(...raftpb.Message) error

// toSelf calls use with a function that gives messages to this node's library.
func (p *process) toSelf(ctx context.Context, use func(sender) error) error {
	deliver := func(batch raftpb.MessageBatch) error {
		p.transport.messages(batch)
		return nil
	}
	if o := p.shared; o.IsStock() {
		if err := p.loopback.open(ctx, o.Peers[o.ID]); err != nil {
			return err
		}
		defer p.loopback.close()
		deliver = p.loopback.send
	}
	id := deployment(p.shared)
	return use(func(messages ...raftpb.Message) error {
		return deliver(raftpb.MessageBatch{DeploymentId: id, BinVer: raftio.TransportBinVersion, Requests: messages})
	})
}
