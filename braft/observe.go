package braft

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/loadgen/nodehttp"
)

// Observe implements loadgen.Observation.Observe.
func (s *system) Observe(ctx context.Context) ([]signals.Sample, []string) {
	byNode := make([][]signals.Sample, len(s.addrs))
	var wg sync.WaitGroup
	for i := range s.addrs {
		wg.Go(func() { byNode[i] = s.samples(loadgen.Polling(ctx), i+1) })
	}
	wg.Wait()
	return slices.Concat(byNode...), nil
}

// samples returns nothing for a node that is down, which the status reports. Only a server that is
// not raftrig's is asked for braft's own page, because that page locks the node and its replicators.
func (s *system) samples(ctx context.Context, node int) (samples []signals.Sample) {
	var status struct {
		Committed *float64 `json:"committed_index"`
		Applied   *float64 `json:"applied"`
		Pending   *float64 `json:"pending_queue_size"`
	}
	addr := s.addrs[node-1]
	err := nodehttp.Get(ctx, addr, statusPath, &status)
	if refusal := (*nodehttp.StatusError)(nil); errors.As(err, &refusal) && refusal.Code == http.StatusNotFound {
		page, _ := s.stat(ctx, addr) // an empty page has no samples
		return statSamples(node, page)
	}
	add := func(name string, value *float64) {
		if err == nil && value != nil {
			samples = append(samples, signals.Sample{Name: name, Node: node, Value: *value})
		}
	}
	add(signals.Committed, status.Committed)
	add(signals.Applied, status.Applied)
	add(signals.Pending, status.Pending)
	return samples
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
