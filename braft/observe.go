package braft

import (
	"context"
	"slices"
	"strconv"
	"sync"

	"raftrig/internal/results/signals"
	"raftrig/loadgen"
)

// Observe implements signals.Source, with what braft's own page adds to a status.
func (s *system) Observe(ctx context.Context) ([]signals.Sample, []string) {
	byNode := make([][]signals.Sample, len(s.addrs))
	var wg sync.WaitGroup
	for i, addr := range s.addrs {
		wg.Go(func() {
			if page, err := s.stat(loadgen.Polling(ctx), addr); err == nil { // the status reports a node that is down
				byNode[i] = statSamples(i+1, page)
			}
		})
	}
	wg.Wait()
	return slices.Concat(byNode...), nil
}

func statSamples(node int, page string) (samples []signals.Sample) {
	facts := statFacts(page)
	if facts["state"] == "LEADER" && facts["pending_queue_size"] == "" { // the page omits an empty queue
		facts["pending_queue_size"] = "0"
	}
	for _, x := range [][2]string{{signals.Committed, "last_committed_index"}, {signals.Applied, "known_applied_index"}, {signals.Pending, "pending_queue_size"}} {
		if value, err := strconv.ParseUint(facts[x[1]], 10, 64); err == nil {
			samples = append(samples, signals.Sample{Name: x[0], Node: node, Value: float64(value)})
		}
	}
	return samples
}
