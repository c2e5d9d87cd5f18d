package run

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault/faultrun"
	"raftrig/internal/render/terminal"
	"raftrig/internal/run/preload"
	"raftrig/internal/run/target"
	"raftrig/loadgen"
)

// preloadKeys writes every key of the load once. It then waits for the followers, and establishes
// the leader again.
func preloadKeys(ctx context.Context, conn *connection, leaders *leadership, load loadgen.Config, console *console) error {
	product, sys := conn.target.Product, conn.cluster.System
	if product.Purge != nil {
		bounded, cancel := context.WithTimeout(ctx, target.AdminTimeout)
		defer cancel()
		if err := product.Purge(bounded, sys); err != nil {
			return fmt.Errorf("preload: %w", err)
		}
	}
	began := time.Now()
	load.First = firstWrite(began)
	defer terminal.Begin("preload")()
	report := func(written int64) {
		terminal.Show(terminal.Status{Text: "preload", Done: float64(written), Total: float64(load.Keys), Figures: []string{fmt.Sprintf("%d of %d keys", written, load.Keys)}})
		if terminal.Live() && written < load.Keys {
			return
		}
		console.line(fmt.Sprintf("preload: %d of %d keys (%d%%), %.1f MiB in %.1f s",
			written, load.Keys, 100*written/load.Keys, float64(written)*float64(load.MeanSize())/(1<<20), time.Since(began).Seconds()))
	}
	dial := func(w loadgen.Wiring) (loadgen.Client, error) {
		w.Conns = min(w.Slots, product.MaxConns)
		return sys.Dial(w)
	}
	if err := preload.Run(ctx, dial, load, preloadSlots(product, load.Foreign), report); err != nil {
		return err
	}
	report(load.Keys)
	time.Sleep(time.Millisecond) // firstWrite must move past the preload's numbers
	awaitFollowers(ctx, conn.cluster, faultrun.Limit(load.StateBytes()))
	return leaders.establish(ctx)
}

// preloadSlots returns how many writes of a preload may be outstanding.
func preloadSlots(p loadgen.Product, foreign bool) int {
	if p.OneRequest || foreign {
		return preload.Gentle
	}
	return min(preload.Pipelined, cmp.Or(p.MaxInflight, preload.Pipelined))
}

// awaitFollowers waits until all nodes have applied what the leader had when one was first seen.
func awaitFollowers(ctx context.Context, c *cluster.Cluster, limit time.Duration) {
	var index uint64
	c.Await(ctx, limit, func(nodes []loadgen.NodeStatus) bool {
		if leader := loadgen.Leading(nodes); leader != nil && index == 0 {
			index = leader.Applied
		}
		return cluster.CaughtUpTo(nodes, index)
	})
}
