package gateway

import (
	"context"
	"slices"
	"sync"
	"time"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/internal/results/signals"
	"raftrig/loadgen"
)

// serverSignals are those that a server may report. Any other name is ignored.
var serverSignals = []string{
	signals.Committed, signals.Applied, signals.Pending, signals.ElectionTimeout, signals.StateBytes, signals.Cores, signals.Paused,
	signals.Applies, signals.ApplyTime, signals.Snapshots, signals.SnapshotTime, signals.Syncs, signals.SyncTime, signals.SyncLongest,
	signals.ApplyLongest, signals.CollectionLongest,
}

// maxSignal excludes infinity, which JSON cannot hold.
const maxSignal = 1 << 64

// metering says whether a node reports signals.
type metering int

const (
	unasked metering = iota
	metered
	unmetered
)

// Observe implements loadgen.Observation.Observe. A server that reports no signals is not asked again.
func (c *remote) Observe(ctx context.Context) (samples []signals.Sample, missing []string) {
	if c.metering == nil {
		c.metering, c.readAtS = make([]metering, len(c.addrs)), make([]float64, len(c.addrs))
	}
	byNode := make([][]signals.Sample, len(c.addrs))
	var wg sync.WaitGroup
	for i := range c.addrs {
		if c.metering[i] != unmetered {
			wg.Go(func() { byNode[i] = c.observe(loadgen.Polling(ctx), i+1) })
		}
	}
	wg.Wait()
	if slices.Contains(c.metering, unmetered) {
		missing = []string{"apply, snapshot and garbage collection times: the server " + signals.DoesNotReport + " them (docs/frontend.md)"}
	}
	return slices.Concat(byNode...), missing
}

func (c *remote) observe(ctx context.Context, node int) (samples []signals.Sample) {
	add := func(name string, value float64) {
		samples = append(samples, signals.Sample{Name: name, Node: node, Value: value})
	}
	var r gatewaypb.StatusResponse
	began, state := time.Now(), &c.metering[node-1]
	err := c.call(ctx, c.addrs[node-1], frame.Status, &gatewaypb.StatusRequest{Signals: true, SinceS: c.readAtS[node-1]}, &r)
	switch {
	case err != nil && *state == unasked:
		return nil
	case err != nil:
		add(signals.Up, 0)
	case len(r.Signals) == 0 || int(r.Node) != node:
		*state = unmetered
		return nil
	default:
		*state, c.readAtS[node-1] = metered, r.Signals[clockSignal]
		add(signals.Up, 1)
	}
	add(signals.ReplyTime, time.Since(began).Seconds())
	for _, name := range serverSignals {
		if value, ok := r.Signals[name]; ok && value >= 0 && value <= maxSignal {
			add(name, value)
		}
	}
	return samples
}
