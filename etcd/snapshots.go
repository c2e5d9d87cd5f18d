package etcd

import (
	"bytes"
	"context"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"raftrig/loadgen/nodehttp"
)

// snapshots tracks a node's snapshots, of which its metrics report only counts.
type snapshots struct {
	mu        sync.Mutex
	due       time.Time // the next read of the page
	made      uint64
	last      uint64
	installed uint64
}

const (
	snapshotsMade     = "etcd_debugging_snap_save_total_duration_seconds_count"
	snapshotsReceived = "etcd_network_snapshot_receive_success"
	// snapshotsEvery limits how often the metrics page, of 100 kB, is read.
	snapshotsEvery = time.Second
	// snapshotsPause is how many times as long as a slow read took the next one waits.
	snapshotsPause = 4
)

// read returns the number of snapshots received, and estimates the last entry of the newest
// snapshot as the index that was applied when their count rose.
func (x *snapshots) read(ctx context.Context, addr netip.AddrPort, applied uint64) (last, installed uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	began := time.Now()
	if began.Before(x.due) {
		return x.last, x.installed
	}
	if deadline, ok := ctx.Deadline(); ok { // leave time for the digests
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, deadline.Sub(began)/2)
		defer cancel()
	}
	_ = nodehttp.Get(ctx, addr, "/metrics", func(page []byte) {
		made := uint64(metric(page, snapshotsMade))
		if made > x.made {
			x.last = applied
		}
		x.made, x.installed = made, uint64(metric(page, snapshotsReceived))
	})
	x.due = time.Now().Add(max(snapshotsEvery, snapshotsPause*time.Since(began)))
	return x.last, x.installed
}

// expire makes the next read fetch the page.
func (x *snapshots) expire() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.due = time.Time{}
}

// metric sums the series of a metric on a Prometheus page.
func metric(page []byte, name string) (sum float64) {
	for line := range bytes.Lines(page) {
		if rest, ok := bytes.CutPrefix(line, []byte(name)); ok && bytes.IndexAny(rest, " {") == 0 {
			value, _ := strconv.ParseFloat(string(bytes.TrimSpace(rest[bytes.LastIndexByte(rest, ' ')+1:])), 64)
			sum += value
		}
	}
	return sum
}
