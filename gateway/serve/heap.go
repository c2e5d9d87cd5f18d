package serve

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"raftrig/gateway/kv"
)

const (
	// largeState is the size from which the garbage collector's headroom is limited. It is
	// above the largest default state.
	largeState = 128 << 20
	// heapPerState is the heap goal as a multiple of the state. It leaves room for
	// fragmentation and the runtime within three times the state.
	heapPerState = 2.2
	// bytesPerKey counts beside a key's command, so that the state is what docs/load.md calls so.
	// Without it, the tables of small values take the whole headroom, and the collector half of the CPU.
	bytesPerKey = 64 - kv.KeySize
	// minHeadroom, in percent, bounds the collector's CPU when the live heap is near the goal.
	minHeadroom, defaultHeadroom = 10, 100
	// A small heap may grow by spareBytes between collections, up to maxHeadroom percent. A log
	// that is not a PackedLog is many small objects, and marking them slows a node on one
	// processor for 20 ms or more. At Go's default that happened often enough to set the p99.
	spareBytes, maxHeadroom = 192 << 20, 400

	heapInterval = 200 * time.Millisecond
)

// limitHeap adjusts GOGC to the size of the state until ctx ends, unless the environment
// configures the collector. By default the heap grows to twice the live data, which is
// the state, the last snapshot and the log.
func limitHeap(ctx context.Context, all states) {
	if _, ok := all[0].(measured); !ok || os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	tick := time.NewTicker(heapInterval)
	defer tick.Stop()
	for current := defaultHeadroom; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		keys, commands := all.size()
		if next := headroom(keys, commands, liveHeap()); next != current {
			debug.SetGCPercent(next)
			current = next
		}
	}
}

// states are the state machines of a node's groups.
type states []kv.Machine

type measured interface {
	sized
	Bytes() int64
}

func (all states) size() (keys uint64, commands int64) {
	for _, machine := range all {
		if state, ok := machine.(measured); ok {
			n, _ := state.Size()
			keys, commands = keys+n, commands+state.Bytes()
		}
	}
	return keys, commands
}

// liveHeap returns the bytes that the last garbage collection found in use.
func liveHeap() uint64 {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return live[0].Value.Uint64()
}

// headroom returns GOGC for keys whose commands have so many bytes, and a live heap.
func headroom(keys uint64, commands int64, live uint64) int {
	if live == 0 {
		return defaultHeadroom
	}
	if commands < largeState {
		return int(min(max(100*spareBytes/live, defaultHeadroom), maxHeadroom))
	}
	state := float64(commands) + float64(keys)*bytesPerKey
	percent := 100 * (heapPerState*state/float64(live) - 1)
	return int(min(max(percent, minHeadroom), defaultHeadroom))
}
