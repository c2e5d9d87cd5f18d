package dragonboat

import (
	"context"
	"errors"
	"fmt"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway/serve"
)

// bootstrapTerm is the term of the first configuration, which has an entry per founder.
const bootstrapTerm = 1

// Campaign implements gateway.Campaigner. The library has no such call, so the node receives the
// message with which a leader hands over. The library drops it until the first configuration is applied.
func (n *node) Campaign(ctx context.Context) error {
	if n.options.IsStock() {
		return fmt.Errorf("the library's own transport takes no local message: %w", errors.ErrUnsupported)
	}
	// The log counts too, because a restarted library reports its term a moment late.
	if _, last := n.log.Load().(dragonboat.ReadonlyLogReader).GetRange(); last > uint64(len(n.options.Founders())) {
		return serve.ErrNotNew
	}
	if err := n.CheckNew(bootstrapTerm); err != nil {
		return err
	}
	return serve.Until(ctx, func() bool {
		if n.CheckNew(bootstrapTerm) != nil {
			return true
		}
		n.transport.messages(raftpb.MessageBatch{
			DeploymentId: deployment(n.options),
			BinVer:       raftio.TransportBinVersion,
			Requests:     []raftpb.Message{{Type: raftpb.TimeoutNow, ShardID: n.shardID, To: uint64(n.options.ID)}},
		})
		return false
	})
}
