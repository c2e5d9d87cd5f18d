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

// preload writes every key once, if that is wanted, and waits for the followers.
func (r *Run) preload(ctx context.Context) error {
	if !r.knobs.WantPreload {
		return nil
	}
	if err := r.writeEveryKey(ctx); err != nil {
		return err
	}
	r.knobs.Preloaded = true
	return r.reserve(ctx, r.console.note) // less room is left now
}

// preloadSlots returns how many writes of a preload may be outstanding.
func preloadSlots(p loadgen.Product, foreign bool) int {
	if p.OneRequest || foreign {
		return preload.Gentle
	}
	return min(preload.Pipelined, cmp.Or(p.MaxInflight, preload.Pipelined))
}

func (r *Run) writeEveryKey(ctx context.Context) error {
	k := r.knobs
	if purge := r.target.Product.Purge; purge != nil {
		bounded, cancel := context.WithTimeout(ctx, target.AdminTimeout)
		defer cancel()
		if err := purge(bounded, r.cluster.System); err != nil {
			return fmt.Errorf("preload: %w", err)
		}
	}
	began, config := time.Now(), k.Config
	config.First = firstWrite(began)
	defer terminal.Begin("preload")()
	report := func(written int64) {
		terminal.Show(terminal.Status{Text: "preload", Done: float64(written), Total: float64(k.Keys), Figures: []string{fmt.Sprintf("%d of %d keys", written, k.Keys)}})
		if terminal.Live() && written < k.Keys {
			return
		}
		r.console.line(fmt.Sprintf("preload: %d of %d keys (%d%%), %.1f MiB in %.1f s",
			written, k.Keys, 100*written/k.Keys, float64(written)*float64(k.MeanSize())/(1<<20), time.Since(began).Seconds()))
	}
	dial := func(w loadgen.Wiring) (loadgen.Client, error) {
		w.Conns = min(w.Slots, r.target.Product.MaxConns)
		return r.cluster.System.Dial(w)
	}
	if err := preload.Run(ctx, dial, config, preloadSlots(r.target.Product, config.Foreign), report); err != nil {
		return err
	}
	report(k.Keys)
	time.Sleep(time.Millisecond) // firstWrite must move past the preload's numbers
	var index uint64             // the leader's, when one is first seen
	r.cluster.Await(ctx, faultrun.Limit(k.StateBytes()), func(nodes []loadgen.NodeStatus) bool {
		if l := loadgen.Leading(nodes); l != nil && index == 0 {
			index = l.Applied
		}
		return cluster.CaughtUpTo(nodes, index)
	})
	return r.awaitLeader(ctx)
}
