package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/load/preload"
	"raftrig/internal/text/terminal"
	"raftrig/loadgen"
	"raftrig/loadgen/faults"
)

// preload writes every key, waits for the followers, and returns the nodes' new status.
func (c *command) preload(ctx context.Context, sys loadgen.System, k *knobs) ([]loadgen.NodeStatus, error) {
	if purge := c.product.Purge; purge != nil {
		bounded, cancel := context.WithTimeout(ctx, adminTimeout)
		defer cancel()
		if err := purge(bounded, sys); err != nil {
			return nil, fmt.Errorf("preload: %w", err)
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
		fmt.Fprintf(c.stderr, "preload: %d of %d keys (%d%%), %.1f MiB in %.1f s\n",
			written, k.Keys, 100*written/k.Keys, float64(written)*float64(k.MeanSize())/(1<<20), time.Since(began).Seconds())
	}
	if err := preload.Run(ctx, sys.Dial, config, report); err != nil {
		return nil, err
	}
	report(k.Keys)
	time.Sleep(time.Millisecond) // firstWrite must move past the preload's numbers
	var index uint64
	c.await(ctx, sys, faults.Limit(k.StateBytes()), func(nodes []loadgen.NodeStatus) bool {
		if l := loadgen.Leading(nodes); l != nil && index == 0 {
			index = l.Applied
		}
		return !slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil && n.Applied < index })
	})
	return c.prepare(ctx, sys, k)
}
