package emulator

import (
	"math/bits"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"raftrig/record"
)

// maxNodes is the largest node number.
const maxNodes = 7

// audit has the emulator's counters. Any goroutine may read them.
type audit struct {
	realTime                           atomic.Bool
	bytes, lost, congested, overflowed atomic.Int64
	packetError, syncError             histogram
	syncs, slowed, heldNS, overlapping [maxNodes]atomic.Int64
	attached                           [maxNodes]atomic.Bool
	diskBytes, diskIOs, uncounted      [maxNodes]atomic.Int64
	// A Monitor resets longestNS.
	longestNS, shortestNS [maxNodes]atomic.Int64
	// sendingNS is how long each link with limited bandwidth took to send what it delivered.
	sendingNS [maxNodes * maxNodes]atomic.Int64
}

func (a *audit) addSync(h heldSync, released instant) {
	i, held := h.node-1, released-h.began
	a.syncError.add(released - h.due)
	a.diskBytes[i].Add(h.write.Bytes)
	a.diskIOs[i].Add(h.write.IOs)
	if h.write.Guessed {
		a.uncounted[i].Add(1)
	}
	if held > a.longestNS[i].Load() {
		a.longestNS[i].Store(held)
	}
	if shortest := a.shortestNS[i].Load(); shortest == 0 || held < shortest {
		a.shortestNS[i].Store(held)
	}
	a.heldNS[i].Add(held)
	a.syncs[i].Add(1)
}

// A histogram counts microseconds exactly up to 2*subBuckets, and within 1/subBuckets above.
const subBuckets, buckets = 16, 400

type histogram [buckets]atomic.Int64

func (h *histogram) add(errorNS int64) {
	us := uint64(max(errorNS, -errorNS) / 1e3)
	shift := max(0, bits.Len64(us)-bits.Len64(subBuckets))
	h[min(shift*subBuckets+int(us>>shift), buckets-1)].Add(1)
}

// bucketTop is the smallest number of microseconds above a bucket.
func bucketTop(i int) float64 {
	shift := max(0, i/subBuckets-1)
	return float64(uint64(i-shift*subBuckets+1) << shift)
}

// Reading has the emulator's counters since its start.
type Reading struct {
	RealTime                           bool
	AtNS, CPUNS                        int64
	Bytes, Lost, Congested, Overflowed int64
	PacketError, SyncError             [buckets]int64
	Syncs, Slowed, HeldNS, Overlapping [maxNodes]int64
	SendingNS                          [maxNodes * maxNodes]int64

	// DiskModeled means DISK. Without it, DiskBytes is an estimate that misses overwrites.
	DiskModeled                           bool
	Attached                              [maxNodes]bool
	DiskBytes, DiskIOs, Uncounted, BusyNS [maxNodes]int64
	// LongestNS is only reported to a Monitor.
	LongestNS, ShortestNS [maxNodes]int64
}

func (e *emulator) read() Reading {
	a := e.audit
	for _, p := range e.network.ports {
		a.overflowed.Add(p.dropped())
	}
	var cpu unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &cpu)
	r := Reading{RealTime: a.realTime.Load(), AtNS: now(), CPUNS: cpu.Nano(), Bytes: a.bytes.Load(), Lost: a.lost.Load(), Congested: a.congested.Load(), Overflowed: a.overflowed.Load()}
	for i := range buckets {
		r.PacketError[i], r.SyncError[i] = a.packetError[i].Load(), a.syncError[i].Load()
	}
	for i := range maxNodes {
		r.Syncs[i], r.Slowed[i], r.HeldNS[i] = a.syncs[i].Load(), a.slowed[i].Load(), a.heldNS[i].Load()
		r.ShortestNS[i], r.Overlapping[i], r.BusyNS[i] = a.shortestNS[i].Load(), a.overlapping[i].Load(), e.disks.volumes[i].busy()
		r.Attached[i], r.DiskBytes[i], r.DiskIOs[i], r.Uncounted[i] = a.attached[i].Load(), a.diskBytes[i].Load(), a.diskIOs[i].Load(), a.uncounted[i].Load()
	}
	r.DiskModeled = e.disks.modeled
	for i := range r.SendingNS {
		r.SendingNS[i] = a.sendingNS[i].Load()
	}
	return r
}

// Since accounts for the time after an earlier reading, for nodes 1 to nodes.
func (r Reading) Since(earlier Reading, nodes int) record.Emulation {
	e := record.Emulation{
		Seconds: float64(r.AtNS-earlier.AtNS) / 1e9, RealTime: r.RealTime, Cores: float64(r.CPUNS-earlier.CPUNS) / float64(max(1, r.AtNS-earlier.AtNS)),
		Bytes: r.Bytes - earlier.Bytes, Lost: r.Lost - earlier.Lost, Congested: r.Congested - earlier.Congested, Overflowed: r.Overflowed - earlier.Overflowed,
	}
	e.PacketError, e.Packets = percentiles(r.PacketError, earlier.PacketError)
	e.SyncError, _ = percentiles(r.SyncError, earlier.SyncError)
	for i := range min(nodes, maxNodes) {
		count := r.Syncs[i] - earlier.Syncs[i]
		e.Syncs = append(e.Syncs, record.NodeSyncs{Count: count, MeanUS: float64((r.HeldNS[i] - earlier.HeldNS[i]) / 1e3 / max(1, count))})
		if s := &e.Syncs[i]; r.DiskModeled {
			s.Bytes, s.IOs, s.Uncounted = r.DiskBytes[i]-earlier.DiskBytes[i], r.DiskIOs[i]-earlier.DiskIOs[i], r.Uncounted[i]-earlier.Uncounted[i]
			s.Overlapping = r.Overlapping[i] - earlier.Overlapping[i]
			s.Use = min(1, float64(r.BusyNS[i]-earlier.BusyNS[i])/float64(max(1, r.AtNS-earlier.AtNS)))
		}
	}
	for i, ns := range r.SendingNS {
		e.LinkUse = max(e.LinkUse, min(1, float64(ns-earlier.SendingNS[i])/float64(max(1, r.AtNS-earlier.AtNS))))
	}
	return e
}

func percentiles(counts, earlier [buckets]int64) (d record.DelayError, total int64) {
	for i := range counts {
		counts[i] -= earlier[i]
		total += counts[i]
	}
	below := int64(0)
	for i, n := range counts {
		if n > 0 && 2*below < total {
			d.P50US = bucketTop(i)
		}
		if n > 0 && 100*below < 99*total {
			d.P99US = bucketTop(i)
		}
		below += n
	}
	return d, total
}
