package etcd

import (
	"context"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"raftrig/loadgen/nodehttp"
)

// snapshots tracks a node's snapshots, of which its metrics report only counts.
type snapshots struct {
	mu        sync.Mutex
	asked     time.Time
	made      uint64
	last      uint64
	installed uint64
}

const (
	snapshotsMade     = "etcd_debugging_snap_save_total_duration_seconds_count"
	snapshotsReceived = "etcd_network_snapshot_receive_success"
	// snapshotsEvery limits how often the metrics page, of 100 kB, is read.
	snapshotsEvery = time.Second
)

// read returns the number of snapshots received, and estimates the last entry of the newest
// snapshot as the index that was applied when their count rose.
func (x *snapshots) read(ctx context.Context, addr netip.AddrPort, applied uint64) (last, installed uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	var page string
	if time.Since(x.asked) >= snapshotsEvery && nodehttp.Get(ctx, addr, "/metrics", &page) == nil {
		made := uint64(metric(page, snapshotsMade))
		if made > x.made {
			x.last = applied
		}
		x.asked, x.made, x.installed = time.Now(), made, uint64(metric(page, snapshotsReceived))
	}
	return x.last, x.installed
}

// expire makes the next read fetch the page.
func (x *snapshots) expire() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.asked = time.Time{}
}

// metric sums the series of a metric on a Prometheus page.
func metric(page, name string) (sum float64) {
	for line := range strings.Lines(page) {
		if rest, ok := strings.CutPrefix(line, name); ok && strings.IndexAny(rest, " {") == 0 {
			value, _ := strconv.ParseFloat(strings.TrimSpace(rest[strings.LastIndexByte(rest, ' ')+1:]), 64)
			sum += value
		}
	}
	return sum
}
