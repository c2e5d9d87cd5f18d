package run

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/host/cputime"
	"raftrig/internal/run/clienterror"
	"raftrig/loadgen"
	"raftrig/record"
)

// shmReserve stays free: servers exit before their tmpfs is completely full.
const shmReserve = 128 << 20

// logSpace keeps a load from filling the file system under the logs of a product that never compacts
// them. It refuses a load whose size is known in advance, and watches any other.
type logSpace struct {
	hosts  nodeHosts
	load   loadgen.Config
	grower loadgen.LogGrower // nil if the product compacts its logs
	// inMemory says that the logs are in /dev/shm.
	inMemory bool
	// watchable is false if the nodes' disks cannot be read, or if a script fills one on purpose.
	watchable bool
}

func newLogSpace(conn *connection, nodes []loadgen.NodeStatus, hosts nodeHosts, load loadgen.Config, steps fault.Script) logSpace {
	return logSpace{
		hosts: hosts, load: load, grower: conn.can.Storage.LogGrower,
		inMemory:  conn.target.Reported(nodes).Durable == record.Memory,
		watchable: conn.target.Endpoints == "" && !steps.Has(fault.FillDisk),
	}
}

// checkOpenLoop refuses an open loop whose requests would fill /dev/shm on a node's host. The rate
// of a closed loop is not known in advance; see guard.
func (s logSpace) checkOpenLoop() error {
	if s.load.Mode != loadgen.Open {
		return nil
	}
	return s.limit()(s.load.Scheduled(0, s.load.Warmup+s.load.Measure))
}

// limit returns a check of a number of requests against what is free in /dev/shm now.
func (s logSpace) limit() func(requests float64) error {
	if s.grower == nil || !s.inMemory {
		return func(float64) error { return nil }
	}
	hosts := map[int]cputime.Counters{0: cputime.Read(s.hosts.product)}
	if s.hosts.remote() {
		hosts = s.hosts.remoteCounters(context.Background())
	}
	perRequest := s.grower.LogBytes(s.load.Size)
	if s.load.Sizes != nil {
		perRequest = s.load.Sizes.MeanOf(s.grower.LogBytes)
	}
	return func(requests float64) error { return fits(hosts, float64(perRequest)*requests) }
}

// maxWarmupBytes is how much a warm-up may write before it ends unsettled, if the product's storage
// only grows. The rest of that storage is for the measured window.
const maxWarmupBytes = 1 << 30

// warmupLimit returns the warmup.Watch.Room of a warm-up that may be extended by spare.
func (s logSpace) warmupLimit(spare time.Duration) func(answered int64, elapsed time.Duration) bool {
	if spare == 0 || s.grower == nil {
		return func(int64, time.Duration) bool { return true }
	}
	const margin = 2 * time.Second // for the warm-up's own end
	fits := s.limit()
	return func(answered int64, elapsed time.Duration) bool {
		rate := max(float64(answered)/elapsed.Seconds(), float64(s.load.PeakRate()))
		ahead := closedLoopSpeedUp * rate * (s.load.Measure + margin).Seconds()
		written := float64(answered) * (1 - s.load.Reads) * float64(s.load.MeanSize())
		return written < maxWarmupBytes && fits(float64(answered)+ahead) == nil
	}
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
