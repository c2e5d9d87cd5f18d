package record

import (
	"fmt"
	"strings"
)

// DiskLimits describe each node's emulated disk, whose base latency is Conditions.SyncUS.
// A zero value means no limit, tail or stall.
type DiskLimits struct {
	IOPS      int64 `json:"iops,omitempty"`
	BytesPerS int64 `json:"bytes_per_s,omitempty"`
	// P99US is that of the slowest node's syncs on an idle disk. Other nodes' are in proportion.
	P99US float64 `json:"p99_us,omitempty"`
	// The disk does nothing for StallUS in every StallEveryUS.
	StallUS      float64 `json:"stall_us,omitempty"`
	StallEveryUS float64 `json:"stall_every_us,omitempty"`
	// Interleaved means that concurrent syncs share the limits, one operation at a time. It is
	// false without limits, and in older records, whose syncs were served whole and in order.
	Interleaved bool `json:"interleaved,omitempty"`
}

const (
	// MaxIOBytes is the most that one operation of an emulated disk writes, as on EBS.
	MaxIOBytes = 256 << 10
	// JournalIOs are the operations of a journal commit on ext4: the metadata, and then the commit block.
	JournalIOs = 2
)

// option returns the value of DISK.
func (d DiskLimits) option() string {
	var items []string
	if d.IOPS > 0 {
		items = append(items, fmt.Sprint(d.IOPS, "iops"))
	}
	if d.BytesPerS%(1<<20) > 0 {
		items = append(items, fmt.Sprint(d.BytesPerS>>10, "KiB/s"))
	} else if d.BytesPerS > 0 {
		items = append(items, fmt.Sprint(d.BytesPerS>>20, "MiB/s"))
	}
	if d.P99US > 0 {
		items = append(items, "p99="+durations(d.P99US))
	}
	if d.StallUS > 0 {
		items = append(items, "stall="+durations(d.StallUS)+"/"+durations(d.StallEveryUS))
	}
	return strings.Join(items, ",")
}

// emulatedDisks returns the accounts of the nodes' disks, or nil without DISK.
func (r *Run) emulatedDisks() []NodeSyncs {
	if r.Conditions == nil || r.Conditions.Disk == nil || r.Emulation == nil || r.Cluster.Durable == Memory {
		return nil
	}
	return r.Emulation.Syncs
}

// DiskUse is the share of the limits of DISK that the busiest node used, or 0 without them.
func (r *Run) DiskUse() (use float64) {
	for _, d := range r.emulatedDisks() {
		use = max(use, d.Use)
	}
	return use
}

// DiskUncounted returns the evidence, if any, that DISK has missed what the nodes wrote.
func (r *Run) DiskUncounted() string {
	disks, total := r.emulatedDisks(), 0.0
	for i, d := range disks {
		// A few are metadata files that were rewritten in place.
		if d.Uncounted > max(3, d.Count/20) {
			return fmt.Sprintf("the size of %d of node %d's %d syncs is unknown", d.Uncounted, i+1, d.Count)
		}
		total += float64(d.Bytes)
	}
	// A majority has stored each write that both began and ended in the window. The margin
	// covers mixed sizes and an account that opened late.
	const margin = 2
	values := (r.AccountedWrites() - float64(r.BacklogAtStart)) * float64(r.Knobs.MeanSize()) * float64(len(r.Cluster.Voters())/2+1)
	if disks != nil && margin*total < values {
		return fmt.Sprintf("the nodes synced only %.0f%% of the bytes that a majority must store", 100*total/values)
	}
	return ""
}

// WriteAmplification is the bytes that an average node synced per byte of the written values.
// It is 0 without DISK, and if the bytes could not be counted or include probes.
func (r *Run) WriteAmplification() float64 {
	if r.Probed() {
		return 0
	}
	values := r.AccountedWrites() * float64(r.Knobs.MeanSize()) * float64(len(r.Cluster.Nodes))
	if values <= 0 || r.DiskUncounted() != "" {
		return 0
	}
	total := 0.0
	for _, d := range r.emulatedDisks() {
		total += float64(d.Bytes)
	}
	return total / values
}

// SerialIOPS returns the most operations per second that a node can issue at any load, if the run shows
// that all its groups append to a log with one sync at a time. Otherwise it returns 0. The operations
// of syncs larger than MaxIOBytes come on top.
func (r *Run) SerialIOPS() (iops float64) {
	if r.Knobs.Groups < 2 || r.Conditions == nil || r.Conditions.Model == 0 {
		return 0
	}
	// With independent logs, about as large a share of the syncs overlaps as the share of the time in
	// which one is in progress. Snapshots cause a few overlaps beside a single log.
	const perSync, margin, significant = 1 + JournalIOs, 4, 20
	for i, d := range r.emulatedDisks() {
		if d.Count == 0 {
			continue
		}
		expected := float64(d.Count) * min(1, float64(d.Count)*d.MeanUS/1e6/r.Emulation.Seconds)
		scattered := d.IOs > perSync*d.Count+d.Bytes/MaxIOBytes
		if scattered || expected < significant || margin*float64(d.Overlapping) > expected {
			return 0
		}
		iops = max(iops, perSync/r.Conditions.Sync(i+1).Seconds())
	}
	return iops
}
