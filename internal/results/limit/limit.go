// Package limit decides whether a throughput is the product's or the test setup's. Verdicts and
// stored figures depend on its answers, so it requires only what records of every release hold.
package limit

import (
	"slices"

	"raftrig/record"
)

// The results of Of.
const (
	ByProduct = "product"
	ByClient  = "client"
	ByHost    = "host CPU"
	ByLink    = "bandwidth"
	ByBuffers = "socket buffers"
	ByUnknown = "unknown"
)

// Of returns what a run has saturated, or ByProduct if it shows that nothing else was.
func Of(r *record.Run) string {
	switch limited, known := r.CPULimited(); {
	case ApplyFull(r): // nothing else can raise that
		return ByProduct
	case r.BandwidthLimited():
		return ByLink
	case ClientBusy(r):
		return ByClient
	case DisksFull(r): // more CPU would not help, and the product decides how much it writes
		return ByProduct
	case buffersFull(r):
		return ByBuffers
	case limited && !CoresRuledOut(r):
		return ByHost
	case !known:
		return ByUnknown
	}
	return ByProduct
}

// DisksFull reports whether every quorum has a node that wrote 90% of the throughput that DISK
// allows. Being at the IOPS limit is no evidence, because group commit reaches it at any load.
func DisksFull(r *record.Run) bool {
	if r.DiskUse() == 0 || r.Conditions.Disk.BytesPerS == 0 {
		return false
	}
	voters, full := r.Cluster.Voters(), 0
	for i, d := range r.Emulation.Syncs {
		if slices.Contains(voters, i+1) && float64(d.Bytes) >= 0.9*float64(r.Conditions.Disk.BytesPerS)*r.Emulation.Seconds {
			full++
		}
	}
	return full > 0 && 2*full >= len(voters)
}

// WindowFull reports whether a replication window of size writes explains that perTrip writes were
// replicated per round trip. Time in the product keeps a window from being used in full, so half
// suffices unless something else was saturated. Far more means that the servers have another window.
func WindowFull(size, perTrip float64, saturated bool) bool {
	share := 0.5
	if saturated {
		share = 0.9
	}
	return size > 0 && perTrip >= share*size && perTrip <= 1.25*size
}
