package record

import (
	"slices"
	"time"
)

// Cluster is what was under test.
type Cluster struct {
	// Topology is local, netns, single_az or multi_az; Emulated says that
	// delays between nodes were made, not found.
	Topology string `json:"topology"`
	Emulated bool   `json:"emulated,omitempty"`
	// Foreign says that nodes are none of raftrig's servers, and do not tell what
	// they are.
	Foreign bool `json:"foreign,omitempty"`
	// ID is what an existing cluster calls itself, such as etcd's cluster ID. It is empty if the
	// nodes report none, and in older records. A public record has a pseudonym of the Fingerprint.
	ID string `json:"id,omitempty"`
	// OtherWrites is how many writes other clients made to an existing cluster during the
	// run, at least.
	OtherWrites uint64 `json:"other_writes,omitempty"`
	// Nodes are the members when the run began, and Joined those that its script added.
	Nodes  []Node `json:"nodes"`
	Joined []Node `json:"joined,omitempty"`
	// Addresses counts the members, spares and removed nodes, if there are more than Nodes.
	Addresses int `json:"addresses,omitempty"`
	// Options are those that the servers were started with, as NAME=value; nil if they are
	// not known. A value that may be a secret is left out.
	Options []string `json:"options,omitzero"`
	// Unscripted are the membership changes that no step of the script made.
	Unscripted []MemberChange `json:"unscripted_changes,omitempty"`
	// StateBytes is KEYS x SIZE after a preload, and otherwise 0.
	StateBytes int64 `json:"state_bytes,omitempty"`
	// RTT is what make node-rtt last measured between the nodes; nil when it
	// did not.
	RTT *RTT `json:"rtt,omitempty"`
	// Leader and Term before the measured window and after it. 0: not known. Several Raft groups have
	// no leader here, and the sum of their terms.
	LeaderBefore int    `json:"leader_before"`
	TermBefore   uint64 `json:"term_before"`
	LeaderAfter  int    `json:"leader_after"`
	TermAfter    uint64 `json:"term_after"`
	// Log says where the log is kept and whether it is synced.
	Log string `json:"log"`
	// Durable is what an acknowledged write survives: Memory, Written or Synced, several
	// where the nodes differ; empty when they do not tell.
	Durable string `json:"durable,omitempty"`
	// SyncsInMemory means that synced logs were on the tmpfs of a private fleet, with no emulated
	// delay, so that the figures lack the time of a sync.
	SyncsInMemory bool `json:"syncs_in_memory,omitempty"`
	// Versions of the product, by component.
	Versions map[string]string `json:"versions,omitempty"`
}

// What an acknowledged write survives: the end of a minority of the nodes in Memory, of
// all processes when Written, and a loss of power when Synced.
const (
	Memory  = "memory"
	Written = "written"
	Synced  = "synced"
)

// SyncNote returns the caveat for SyncsInMemory, or "".
func (c Cluster) SyncNote() string {
	if !c.SyncsInMemory {
		return ""
	}
	return "syncs took no time, because the logs were in memory: DATA_DIR=DIR puts them on a real disk"
}

// Voters returns the numbers of the Nodes that count toward the quorum.
func (c Cluster) Voters() (ids []int) {
	for _, n := range c.Nodes {
		if !n.NonVoter {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// NonVoters returns the numbers of the other Nodes.
func (c Cluster) NonVoters() (ids []int) {
	for _, n := range c.Nodes {
		if n.NonVoter {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// Disk is the slowest of the nodes' disks; nil when none was measured.
func (c Cluster) Disk() (slowest *Disk) {
	for _, n := range c.Nodes {
		if n.Disk != nil && (slowest == nil || n.Disk.P50US > slowest.P50US) {
			slowest = n.Disk
		}
	}
	return slowest
}

// RemoteLeader returns the leader if it was not in the zone of node 1, which is the
// clients' zone. Each request then pays for one more cross-zone round trip.
func (c Cluster) RemoteLeader() *Node {
	for i, n := range c.Nodes {
		if home := c.Nodes[0].Zone; n.ID == c.LeaderBefore && home != "" && n.Zone != "" && n.Zone != home {
			return &c.Nodes[i]
		}
	}
	return nil
}

// Node is one member of the cluster.
type Node struct {
	ID      int    `json:"id"`
	Addr    string `json:"addr"`
	Zone    string `json:"zone,omitempty"`
	Version string `json:"version,omitempty"`
	// NonVoter means that NON_VOTERS made the node a permanent learner.
	NonVoter bool `json:"non_voter,omitempty"`
	// Err is why it did not answer before the run.
	Err string `json:"err,omitempty"`
	// Absent is what was seen of a node that did not take part in all of the
	// measured window, though it answered before the run.
	Absent string `json:"absent,omitempty"`
	// Behind describes a node that did not catch up after the run, or stayed silent.
	Behind string `json:"behind,omitempty"`
	// Stalls of the node during the run.
	Stalls []Stall `json:"stalls,omitempty"`
	// Settings of the server and what it was built from, as the node says; see
	// loadgen.NodeStatus.
	Settings map[string]string `json:"settings,omitempty"`
	Build    map[string]string `json:"build,omitempty"`
	// Cost of the node in the measured window; nil where its process is not known.
	Cost *Cost `json:"cost,omitempty"`
	// Apply is the part of that which APPLY caused, as the node has measured it.
	Apply ApplyCost `json:"apply,omitzero"`
	// MinRTTUS has the shortest round trip of its TCP connections to each node, from node 1; 0 without one.
	MinRTTUS []float64 `json:"min_rtt_us,omitempty"`
	// PeakMemoryBytes is the largest resident size of its processes since they started, plus its files
	// on a tmpfs at an end of the window.
	PeakMemoryBytes int64 `json:"peak_memory_bytes,omitempty"`
	// Device is the block device under the node's log, such as nvme1n1, and DeviceModel
	// its model. They are empty for a log in memory, and where they are unknown.
	Device      string `json:"device,omitempty"`
	DeviceModel string `json:"device_model,omitempty"`
	// Disk under the node's log, where that is synced.
	Disk *Disk `json:"disk,omitempty"`
	// Host that the node runs on, where that is not the client's; empty when it
	// did not tell.
	Host *Environment `json:"host,omitempty"`
}

// Cost is what a node's processes took in the measured window, or more exactly in Run.CostSpanS.
type Cost struct {
	CPUS float64 `json:"cpu_s"`
	// Probed means that the counts include a fault script's probes and status polls. No counter tells
	// their work from the load's, so no count of such a run is divided by its requests.
	Probed bool `json:"probed,omitempty"`
	// SpanS is the time under load between the two readings; 0 in older records.
	SpanS float64 `json:"span_s,omitempty"`
	// MemoryBytes were resident or in the node's files on a tmpfs at its end, and GrownBytes more than at its beginning.
	MemoryBytes int64 `json:"memory_bytes"`
	GrownBytes  int64 `json:"grown_bytes"`
	// WrittenBytes is what the disk under its log wrote, for whomever, divided by the nodes
	// on it; 0 with a log in memory.
	WrittenBytes int64 `json:"written_bytes"`
	// SentBytes went to other nodes over TCP; 0 where it is not known.
	SentBytes int64 `json:"sent_bytes"`
	// SentPackets are the TCP segments of those connections, with acknowledgements.
	SentPackets int64 `json:"sent_packets,omitempty"`
	// Flushes of the disk's cache are counted like WrittenBytes. A disk without a volatile cache has none.
	Flushes int64 `json:"flushes,omitempty"`
	// Threads and Files, which include sockets, were there at its end. They are 0 in older records.
	Threads int `json:"threads,omitempty"`
	Files   int `json:"files,omitempty"`
}

// Probed reports whether the run's counts include a fault script's probes, so that it has no cost per request.
func (r *Run) Probed() bool {
	return slices.ContainsFunc(r.Cluster.All(), func(n Node) bool { return n.Cost != nil && n.Cost.Probed })
}

// CostSpanS is the time that a node's Cost covers. It differs from the window, because the counters
// are first read shortly before that, and late on a busy host.
func (r *Run) CostSpanS(node int) float64 {
	if n := r.Cluster.Node(node); n != nil && n.Cost != nil && n.Cost.SpanS > 0 {
		return n.Cost.SpanS
	}
	for _, h := range r.Hosts {
		if slices.Contains(h.Members, node) && h.SpanS > 0 {
			return h.SpanS
		}
	}
	return r.MeasuredS
}

// InWindow scales a count of a node's Cost to the measured window.
func (r *Run) InWindow(node int, count float64) float64 {
	if r.MeasuredS == 0 {
		return count
	}
	return count * r.MeasuredS / r.CostSpanS(node)
}

// Cost of a request: CPU in microseconds of the leader and, on average, of each other
// node, and the bytes that all nodes together sent to each other. With several Raft groups, the
// busiest node stands for the leader.
// False where the leader's is not known or includes probes, or nothing was answered.
func (r *Run) Cost() (leaderUS, otherUS, sent float64, ok bool) {
	done, others, leader := r.completed(), 0.0, r.costliest()
	for _, n := range r.Cluster.All() {
		if n.Cost == nil || n.Cost.Probed || done == 0 {
			continue
		}
		sent += r.InWindow(n.ID, float64(n.Cost.SentBytes)) / done
		us := 1e6 * r.InWindow(n.ID, n.Cost.CPUS) / done
		if n.ID == leader {
			leaderUS, ok = us, true
		} else {
			otherUS += us
			others++
		}
	}
	return leaderUS, otherUS / max(1, others), sent, ok
}

// costliest is the node that Cost reports apart from the others.
func (r *Run) costliest() int {
	node, most := r.Cluster.LeaderAfter, 0.0
	if !r.Grouped() {
		return node
	}
	for _, n := range r.Cluster.Nodes {
		if n.Cost != nil && n.Cost.CPUS >= most {
			node, most = n.ID, n.Cost.CPUS
		}
	}
	return node
}

// DiskBytes is what all nodes together wrote to their disks per request: the emulator's count
// with DISK, and otherwise that of the hosts' devices. A count of 0 is known only for a log in
// memory, because a log in files may be on a tmpfs, or still in the page cache.
func (r *Run) DiskBytes() (perRequest float64, known bool) {
	var bytes float64
	requests := r.completed()
	if disks := r.emulatedDisks(); disks == nil {
		for _, n := range r.Cluster.All() {
			if n.Cost != nil {
				bytes += r.InWindow(n.ID, float64(n.Cost.WrittenBytes))
			}
		}
	} else if r.DiskUncounted() == "" {
		requests = r.accounted(requests)
		for _, d := range disks {
			bytes += float64(d.Bytes)
		}
	}
	if requests <= 0 || r.Probed() {
		return 0, false
	}
	return bytes / requests, bytes > 0 || r.Cluster.Durable == Memory
}

// Memory is the most that a node held at the end of the window, and the most that one had
// grown, in bytes; 0 where it is not known.
func (r *Run) Memory() (most, grown int64) {
	for _, n := range r.Cluster.Nodes {
		if n.Cost != nil {
			most, grown = max(most, n.Cost.MemoryBytes), max(grown, n.Cost.GrownBytes)
		}
	}
	return most, grown
}

// Disk is what the one under a node's log did alone before the run: what it took to
// append as much as one request of the run has, and to have it synced (fdatasync).
type Disk struct {
	Dir   string  `json:"dir"`
	Syncs int     `json:"syncs"` // one after the other
	P50US float64 `json:"p50_us"`
	P99US float64 `json:"p99_us,omitempty"` // 0: fewer than 1000 syncs do not tell
}

// RTT holds round trips between the nodes, by ping over the addresses that they
// use among themselves.
type RTT struct {
	At time.Time `json:"at"`
	// IntervalMS is between two pings. A host that slept longer takes longer to wake up.
	IntervalMS float64   `json:"interval_ms"`
	Pairs      []RTTPair `json:"pairs"`
}

// RTTPair is what one node measured of another: percentiles by nearest rank, of N replies.
// The first replies are left out, because addresses are resolved for them.
type RTTPair struct {
	From     int     `json:"from"`
	To       int     `json:"to"`
	FromZone string  `json:"from_zone,omitempty"`
	ToZone   string  `json:"to_zone,omitempty"`
	MinUS    float64 `json:"min_us"`
	AvgUS    float64 `json:"avg_us"`
	P50US    float64 `json:"p50_us"`
	P99US    float64 `json:"p99_us"`
	N        int     `json:"n"`
	Lost     int     `json:"lost"`
}
