package run

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"raftrig/internal/host/cputime"
	"raftrig/internal/run/clienterror"
	"raftrig/loadgen"
	"raftrig/record"
)

// shmReserve stays free: servers exit before their tmpfs is completely full.
const shmReserve = 128 << 20

// checkLogSpace refuses a run whose requests would fill /dev/shm on a node's host. The rate of a
// closed loop is not known in advance; see guardLogSpace.
func (r *Run) checkLogSpace(context.Context) error {
	k := r.knobs
	if k.Mode != loadgen.Open {
		return nil
	}
	return r.logSpace()(k.Scheduled(0, k.Warmup+k.Measure))
}

// logSpace returns a check of a number of requests against what is free in /dev/shm now.
func (r *Run) logSpace() func(requests float64) error {
	grower := r.can.Storage.LogGrower
	if grower == nil || r.target.Reported(r.nodes).Durable != record.Memory {
		return func(float64) error { return nil }
	}
	hosts := map[int]cputime.Counters{0: cputime.Read(r.product)}
	if r.nodeHosts != nil {
		hosts = askCounters[cputime.Counters](r.nodeHosts, r.product, 0)
	}
	each := grower.LogBytes(r.knobs.Size)
	if r.knobs.Sizes != nil {
		each = r.knobs.Sizes.MeanOf(grower.LogBytes)
	}
	return func(requests float64) error { return fits(hosts, float64(each)*requests) }
}

// fits checks that each host has room for perNode bytes for every server on it.
func fits(hosts map[int]cputime.Counters, perNode float64) error {
	for _, id := range slices.Sorted(maps.Keys(hosts)) {
		h := hosts[id]
		need := perNode*float64(len(h.Servers)) + shmReserve
		if len(h.Servers) > 0 && h.ShmFreeBytes != nil && need > float64(*h.ShmFreeBytes) {
			return fmt.Errorf("%w on the host of node %d: the run needs %.0f MiB and %d MiB are free: restart the cluster, lower RATE or MEASURE, or use DURABLE=written",
				clienterror.ErrNoSpace, slices.Min(slices.Collect(maps.Keys(h.Servers))), need/(1<<20), *h.ShmFreeBytes>>20)
		}
	}
	return nil
}
