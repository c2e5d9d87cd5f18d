package faultrun

import (
	"cmp"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

const (
	// stepsBehind is how many replication steps a healthy node can trail its leader: one for the
	// batch in flight, one for its own, and one for the commit index. A status request over a new
	// connection takes as many round trips.
	stepsBehind = 3
	// stepsPerRecovery allows for the steps of several elections, and for a catch-up without pipelining.
	stepsPerRecovery = 100
	// replayed is about how much of the load a restarted node applies again from its log.
	replayed = 30 * time.Second
	// slowestTransfer is the rate, in bytes per second, at which a node must load the state.
	slowestTransfer = 2 << 20
)

// Delays are what makes a healthy cluster slow. A run's time limits are written for a cluster
// without any, and grow with them.
type Delays struct {
	// Step is the longest time for which a node replicates, syncs and applies one write.
	Step time.Duration
	// Apply is the state machine's part of Step.
	Apply time.Duration
	// DiskBytesPerS is 0 if the disks have no known limit.
	DiskBytesPerS int64
}

// DelaysOf takes the emulated conditions, which may be nil, and whatever has been measured of the nodes.
func DelaysOf(c *record.Conditions, nodes record.Cluster) Delays {
	var tripUS, syncUS float64
	for _, from := range nodes.Nodes {
		for _, to := range nodes.Nodes {
			tripUS = max(tripUS, nodes.RoundTripUS(from.ID, to.ID))
		}
		if from.Disk != nil {
			syncUS = max(syncUS, from.Disk.P50US, from.Disk.P99US)
		}
	}
	d := Delays{Apply: nodes.Apply()}
	if c != nil {
		longest := func(us []float64) float64 { return slices.Max(append([]float64{0}, us...)) }
		disk := cmp.Or(c.Disk, new(record.DiskLimits))
		tripUS = max(tripUS, longest(c.RTTUS)+c.JitterUS)
		syncUS = max(syncUS, longest(c.SyncUS)*(1+record.SyncJitter), disk.P99US) + disk.StallUS
		d.DiskBytesPerS = disk.BytesPerS
	}
	d.Step = seconds((tripUS+syncUS)/1e6) + d.Apply
	return d
}

// Limit is the package's Limit for a script on a cluster with these delays, at a rate in requests per second.
func (d Delays) Limit(stateBytes, rate int64, script fault.Script) time.Duration {
	const grain = 10 * time.Second // the noise in a measured step must not change the limit from run to run
	return Calm + d.transfer(stateBytes) + (stepsPerRecovery*d.Step + d.backlog(rate, script)).Truncate(grain)
}

// transfer is the time allowed for loading the state. A snapshot shares its disk with the log.
func (d Delays) transfer(stateBytes int64) time.Duration {
	bytesPerS := int64(slowestTransfer)
	if d.DiskBytesPerS > 0 {
		bytesPerS = min(bytesPerS, max(1, d.DiskBytesPerS/2))
	}
	return time.Duration(stateBytes/bytesPerS) * time.Second
}

// backlog is how long a node takes to apply what it missed during the script's longest fault. The
// load goes on meanwhile, so the node gains only in the time that its state machine would be idle.
func (d Delays) backlog(rate int64, script fault.Script) time.Duration {
	busy := float64(rate) * d.Apply.Seconds()
	if busy >= 1 {
		return maxExtension
	}
	var longest time.Duration
	for _, step := range script {
		longest = max(longest, step.For)
	}
	return seconds(min((longest+replayed).Seconds()*busy/(1-busy), maxExtension.Seconds()))
}
