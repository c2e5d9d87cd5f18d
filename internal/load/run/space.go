package cli

import (
	"fmt"
	"maps"
	"slices"

	"raftrig/loadgen"
	"raftrig/loadgen/host"
	"raftrig/record"
)

// shmReserve stays free: servers exit before their tmpfs is completely full.
const shmReserve = 128 << 20

// checkSpace refuses a run whose requests would fill /dev/shm on a node's host. The
// rate of a closed loop is not known in advance.
func (w *watch) checkSpace(sys loadgen.System, durable string, cfg loadgen.Config) error {
	if cfg.Mode != loadgen.Open {
		return nil
	}
	return w.space(sys, durable, cfg)(cfg.Scheduled(0, cfg.Warmup+cfg.Measure))
}

// space returns a check of a number of requests against what is free in /dev/shm now.
func (w *watch) space(sys loadgen.System, durable string, cfg loadgen.Config) func(requests float64) error {
	grower, grows := sys.(loadgen.LogGrower)
	if !grows || durable != record.Memory {
		return func(float64) error { return nil }
	}
	hosts := map[int]host.Counters{0: host.Read(w.product)}
	if w.fleet != nil {
		hosts = <-question[host.Counters](w, 0)
	}
	each := grower.LogBytes(cfg.Size)
	if cfg.Sizes != nil {
		each = cfg.Sizes.MeanOf(grower.LogBytes)
	}
	return func(requests float64) error { return fits(hosts, float64(each)*requests) }
}

// fits checks that each host has room for perNode bytes for every server on it.
func fits(hosts map[int]host.Counters, perNode float64) error {
	for _, id := range slices.Sorted(maps.Keys(hosts)) {
		h := hosts[id]
		need := perNode*float64(len(h.Servers)) + shmReserve
		if len(h.Servers) > 0 && h.ShmFreeBytes != nil && need > float64(*h.ShmFreeBytes) {
			return fmt.Errorf("%s on the host of node %d: the run needs %.0f MiB and %d MiB are free: restart the cluster, lower RATE or MEASURE, or use DURABLE=written",
				loadgen.NoSpace, slices.Min(slices.Collect(maps.Keys(h.Servers))), need/(1<<20), *h.ShmFreeBytes>>20)
		}
	}
	return nil
}
