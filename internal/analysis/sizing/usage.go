package sizing

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// Resource is something that a node needs. Its value names it in JSON, with its unit.
type Resource string

// The resources. Network is the busier of a node's two directions.
const (
	Cores   Resource = "cores"
	Memory  Resource = "memory_bytes"
	IOPS    Resource = "iops"
	Disk    Resource = "disk_bytes_per_s"
	Network Resource = "network_bytes_per_s"
)

// Resources lists them all.
var Resources = []Resource{Cores, Memory, IOPS, Disk, Network}

// Usage has an amount for each resource that is known.
type Usage map[Resource]float64

// headerBytes are those of Ethernet, IPv4 and TCP with timestamps.
const headerBytes = 66

// Busiest returns the most that any node used of each resource.
func Busiest(r *record.Run) Usage {
	return combined(r, running(r), func(all []float64) float64 { return slices.Max(all) })
}

// typical returns the mean of the nodes that led most groups. The differences between them are
// chance in a small share, and must not be multiplied.
func typical(r *record.Run) Usage {
	most := slices.Max(append(results.Map(running(r), func(n record.Node) float64 { return led(r, n) }), 0))
	leaders := results.Where(running(r), func(n record.Node) bool { return led(r, n) == most })
	return combined(r, leaders, func(all []float64) (mean float64) {
		for _, x := range all {
			mean += x / float64(len(all))
		}
		return mean
	})
}

// combined has the resources that are known of every one of the nodes.
func combined(r *record.Run, nodes []record.Node, combine func([]float64) float64) Usage {
	amounts, u := map[Resource][]float64{}, Usage{}
	for _, n := range nodes {
		for resource, amount := range usageOf(r, n) {
			amounts[resource] = append(amounts[resource], amount)
		}
	}
	for resource, all := range amounts {
		if len(all) == len(nodes) {
			u[resource] = combine(all)
		}
	}
	return u
}

func running(r *record.Run) []record.Node {
	return results.Where(r.Cluster.Nodes, func(n record.Node) bool { return n.Err == "" })
}

// led is the share of the groups that a node led.
func led(r *record.Run, n record.Node) float64 {
	if g := r.Groups; g != nil && n.ID <= len(g.Led) {
		return float64(g.Led[n.ID-1]) / float64(r.Knobs.Groups)
	}
	return signals.OneIf(n.ID == r.Cluster.LeaderAfter)
}

func usageOf(r *record.Run, n record.Node) Usage {
	u := diskUsage(r, n)
	if n.Cost == nil || r.CostSpanS(n.ID) <= 0 {
		return u
	}
	u[Cores], u[Memory] = n.Cost.CPUS/r.CostSpanS(n.ID), float64(n.Cost.MemoryBytes)
	if bytes, known := traffic(r, n); known {
		u[Network] = bytes
	}
	return u
}

func hostOf(r *record.Run, n record.Node) record.HostShare {
	for _, h := range r.Hosts {
		if slices.Contains(h.Members, n.ID) {
			return h
		}
	}
	return record.HostShare{}
}

// nodeHosts omits the hosts that have only clients.
func nodeHosts(r *record.Run) []record.HostShare {
	return results.Where(r.Hosts, func(h record.HostShare) bool {
		return slices.ContainsFunc(h.Members, func(m int) bool { return m > 0 })
	})
}

// diskUsage is unknown unless the emulator or a device has counted it. Nothing counts the I/O of a node whose log is in memory.
// An emulator that delays only the network sees no sync.
func diskUsage(r *record.Run, n record.Node) Usage {
	switch e := r.Emulation; {
	case r.Cluster.Durable == record.Memory:
		return Usage{}
	case e != nil && e.Seconds > 0 && n.ID <= len(e.Syncs) && r.Cluster.Durable == record.Synced && r.Conditions.Sync(n.ID) > 0:
		d := e.Syncs[n.ID-1]
		if r.Conditions.Disk == nil || r.DiskUncounted() != "" {
			return Usage{IOPS: float64(d.Count) / e.Seconds}
		}
		// The emulator counts the journal's operations but not its bytes. Each operation writes at least a page.
		const pageBytes = 4096
		return Usage{IOPS: float64(d.IOs) / e.Seconds, Disk: float64(max(d.Bytes, pageBytes*d.IOs)) / e.Seconds}
	case n.Cost == nil || n.Cost.WrittenBytes == 0 || r.CostSpanS(n.ID) <= 0:
		return Usage{}
	}
	u := Usage{Disk: float64(n.Cost.WrittenBytes) / r.CostSpanS(n.ID)}
	sharing := results.Where(running(r), func(x record.Node) bool {
		return x.Device == n.Device && slices.Contains(hostOf(r, n).Members, x.ID)
	})
	for _, s := range observed(r, signals.DeviceWrites) {
		if last := len(s.Values) - 1; s.Node == n.ID && last > 0 && s.AtS[last] > s.AtS[0] {
			u[IOPS] = (s.Values[last] - s.Values[0]) / (s.AtS[last] - s.AtS[0]) / float64(max(1, len(sharing)))
		}
	}
	return u
}

func observed(r *record.Run, name string) []record.Signal {
	return results.Where(cmp.Or(r.Observed, new(record.Observed)).Signals, func(s record.Signal) bool { return s.Name == name })
}

// traffic adds the values that a node exchanged with the clients to what it exchanged with its peers.
// Those are counted only over TCP, and only where they are sent: each peer gets an equal part.
func traffic(r *record.Run, n record.Node) (bytesPerS float64, known bool) {
	nodes := running(r)
	var sent, received float64
	for _, x := range nodes {
		if x.Cost == nil || r.CostSpanS(x.ID) <= 0 {
			return 0, false
		}
		bytes := float64(x.Cost.SentBytes+headerBytes*x.Cost.SentPackets) / r.CostSpanS(x.ID)
		if x.ID == n.ID {
			sent = bytes
		} else {
			received += bytes / float64(len(nodes)-1)
		}
	}
	value, writes := float64(r.Knobs.MeanSize()), writeRate(r)
	if len(nodes) > 1 && (sent+received == 0 || sent < writes*led(r, n)*value/4) { // the values took another way
		return 0, false
	}
	reads := requestRate(r) - writes
	sent += (reads*readShare(r, n) + writes*led(r, n)) * headerBytes
	received += (reads*readShare(r, n) + writes*led(r, n)) * headerBytes
	return max(sent+reads*readShare(r, n)*value, received+writes*led(r, n)*value), true
}

// readShare is the part of the reads that a node served.
func readShare(r *record.Run, n record.Node) float64 {
	if i := slices.IndexFunc(r.Readers, func(x record.Reader) bool { return x.Node == n.ID }); i >= 0 && r.Reads != nil {
		return float64(r.Readers[i].Served) / float64(max(1, r.Reads.Hits+r.Reads.Misses))
	}
	return led(r, n)
}

func requestRate(r *record.Run) float64 { return float64(r.Measured.OK) / cmp.Or(r.MeasuredS, 1) }

func writeRate(r *record.Run) float64 {
	_, writes := r.Writes()
	return float64(writes) / cmp.Or(r.MeasuredS, 1)
}

// unbatched is the part of a node's usage that no batch can lower: the state machine's work and
// state, and the values themselves.
func unbatched(r *record.Run) Usage {
	value, writes, nodes := float64(r.Knobs.MeanSize()), writeRate(r), float64(max(1, len(running(r))))
	return Usage{
		Cores:   writes * r.Cluster.Apply().Seconds(),
		Memory:  float64(r.Cluster.StateBytes),
		Disk:    writes * value,
		Network: value * max(writes, (writes*(nodes-1)+requestRate(r)-writes)/nodes),
	}
}

// limits are those of a machine for each node: the disk and bandwidth of the conditions, and the
// cores, memory and baseline bandwidth of the smallest of the nodes' hosts.
func limits(r *record.Run) Usage {
	u := Usage{}
	lower := func(resource Resource, limit float64) {
		if limit > 0 {
			u[resource] = min(limit, cmp.Or(u[resource], limit))
		}
	}
	for _, n := range running(r) {
		host := cmp.Or(n.Host, &r.Environment)
		lower(Cores, float64(cmp.Or(host.CoresAllowed, host.Cores)))
		lower(Memory, float64(host.MemoryBytes))
	}
	c := r.Conditions
	if c == nil {
		for _, h := range nodeHosts(r) {
			lower(Network, h.BaselineBitsPerS/8)
		}
		return u
	}
	if c.Disk != nil {
		lower(IOPS, float64(c.Disk.IOPS))
		lower(Disk, float64(c.Disk.BytesPerS))
	}
	atSite := map[int]float64{}
	for _, n := range running(r) {
		atSite[c.Site(n.ID)]++
	}
	for _, nodes := range atSite { // they share the site's links
		lower(Network, float64(c.BitsPerS)/8*float64(len(atSite)-1)/nodes)
	}
	return u
}
