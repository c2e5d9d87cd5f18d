package dragonboat

import (
	"context"
	"errors"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway/serve"
)

// bootstrapTerm is the term of the first configuration, which has an entry per founder.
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
func (n *node) Campaign(ctx context.Context) (err error) {
	if err := n.CheckNew(bootstrapTerm); err != nil {
		return err
	}
	deliver := func(batch raftpb.MessageBatch) error { n.transport.messages(batch); return nil }
	if n.options.IsStock() {
		if err := n.loopback.open(ctx, n.options.Peers[n.options.ID]); err != nil {
			return err
		}
		defer n.loopback.close()
		deliver = n.loopback.send
	}
	expired := serve.Until(ctx, func() bool {
		if n.CheckNew(bootstrapTerm) != nil {
			return true
		}
		err = deliver(raftpb.MessageBatch{
			DeploymentId: deployment(n.options),
			BinVer:       raftio.TransportBinVersion,
			Requests:     []raftpb.Message{{Type: raftpb.TimeoutNow, ShardID: n.shardID, To: uint64(n.options.ID)}},
		})
		return err != nil
	})
	return errors.Join(err, expired)
}
