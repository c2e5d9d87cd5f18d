package loadgen

import (
	"fmt"
	"slices"

	"raftrig/record"
)

// emulatorP50 is how much of the median latency the emulator's error may be. It is the
// tolerance within which results under conditions are expected to repeat.
const emulatorP50 = 0.05

// judgeEmulation rejects a run that did not get the conditions that it asked for.
func judgeEmulation(run *record.Run, l Limits, fail func(code string, value, limit float64, format string, args ...any)) {
	e := run.Emulation
	if e == nil || run.Conditions == nil {
		return
	}
	if e.Err != "" {
		fail("emulator", 1, 0, "%s: run the command again", e.Err)
		return
	}
	if e.Overflowed > 0 {
		fail("emulator", float64(e.Overflowed), 0, "the emulator could not hold %d packets: lower RATE or SIZE, or set BANDWIDTH", e.Overflowed)
	}
	// A commit waits for a packet in each direction and a sync. In the tail, one of them is late.
	for _, p := range []struct{ rank, errorUS, limit float64 }{
		{50, 2*e.PacketError.P50US + e.SyncError.P50US, emulatorP50},
		{99, max(e.PacketError.P99US, e.SyncError.P99US), l.LagP99},
	} {
		if latency, ok := run.Latency.Figure(p.rank); ok && p.errorUS > p.limit*latency.US && p.errorUS > minEmulatorErrorUS {
			fail("emulator", p.errorUS/latency.US, p.limit, "the emulator's delays were off by %s at p%g, %s of the latency (limit %s): free a core, or lower RATE",
				human(p.errorUS), p.rank, percent(p.errorUS/latency.US), percent(p.limit))
		}
	}
	if why := bypassed(run); why != "" {
		fail("bypassed", 1, 0, "%s: the product acknowledges without waiting for a quorum's fsync, or uses O_SYNC, AIO or io_uring, which SYNC_LATENCY cannot delay", why)
	} else if why := run.DiskUncounted(); why != "" && run.Conditions.Disk.IOPS+run.Conditions.Disk.BytesPerS > 0 {
		fail("bypassed", 1, 0, "%s: DISK cannot count this product's writes, so its limits did not apply: use SYNC_LATENCY, or a real disk with DATA_DIR", why)
	}
}

// minEmulatorErrorUS is the error that is accepted at any latency, such as that of local reads.
const minEmulatorErrorUS = 50

// bypassed returns the evidence, if any, that writes were acknowledged without the emulated delays.
func bypassed(run *record.Run) string {
	latency, writes := run.Writes()
	c := *run.Conditions
	if run.Script != "" {
		return bypassedDuringFaults(run)
	}
	// In a fleet with zones, clients can be nearer to the leader than the floor assumes.
	if writes == 0 || c.Zones > 0 {
		return ""
	}
	if run.Cluster.Durable == record.Synced && len(c.SyncUS) > 0 {
		syncing, voters, least := 0, run.Cluster.Voters(), fewestSyncs(run)
		for i, s := range run.Emulation.Syncs {
			if s.Count >= least && !slices.Contains(run.Cluster.NonVoters(), i+1) {
				syncing++
			}
		}
		if 2*syncing <= len(voters) {
			return fmt.Sprintf("only %d of %d nodes made the syncs that these writes require (%d)", syncing, len(voters), least)
		}
	}
	c.SyncUS = append([]float64(nil), c.SyncUS...)
	for i := range c.SyncUS {
		c.SyncUS[i] *= 1 - record.SyncJitter
	}
	if run.Cluster.LeaderBefore != run.Cluster.LeaderAfter {
		return ""
	}
	c.JitterUS = 0 // all of it is subtracted
	least := float64(c.Floor(run.Cluster.LeaderBefore, run.Cluster.Voters(), run.Cluster.Durable == record.Synced))/1e3*0.99 - run.Conditions.JitterUS
	if p50, ok := latency.Figure(50); ok && p50.US < least {
		return fmt.Sprintf("writes took %s at p50, and a round trip with the shortest sync takes %s", human(p50.US), human(least))
	}
	return ""
}

// bypassedDuringFaults knows neither the majorities nor the leaders. It applies the bound of
// fewestSyncs to each second, and to all nodes together.
func bypassedDuringFaults(run *record.Run) string {
	const margin, significant = 4, 20
	var least float64
	var syncs int64
	for _, s := range whole(run) {
		if writes := float64(s.OK) - 2*run.Knobs.Reads*float64(s.Offered); writes > 0 {
			least += 1 / (s.MaxUS/1e6 + float64(max(1, run.Knobs.Burst))/writes) / margin
		}
	}
	for _, s := range run.Emulation.Syncs {
		syncs += s.Count
	}
	if run.Cluster.Durable != record.Synced || len(run.Conditions.SyncUS) == 0 || least < significant || float64(syncs) >= least {
		return ""
	}
	return fmt.Sprintf("the nodes made only %d syncs, and these writes require %.0f", syncs, least)
}

// fewestSyncs is a lower bound for each node of a majority, which a node that syncs only its
// snapshots does not reach. A write that begins after another has ended cannot share its sync.
func fewestSyncs(run *record.Run) int64 {
	latency, writes := run.Writes()
	seconds := min(run.Emulation.Seconds, run.MeasuredS)
	if latency.Beyond > 0 || seconds == 0 {
		return 1
	}
	gap := float64(max(1, run.Knobs.Burst)) * run.MeasuredS / float64(writes)
	// The margin covers uneven arrivals, and majorities that change.
	const margin = 4
	return max(1, int64(seconds/(latency.MaxUS/1e6+gap)/margin))
}
