package record

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/listing"
)

// Conditions are the network and disk that a run asked to have emulated.
type Conditions struct {
	// Preset is the name that the values came from, if none of them was overridden.
	Preset string `json:"preset,omitempty"`
	// NodeZones has the zone of each node, from node 1, as ZONES named them. The list repeats for
	// further nodes. No delay is added inside a zone.
	NodeZones []string `json:"node_zones,omitempty"`
	// RTTUS is added to round trips: one value, or one per pair of nodes in the order
	// 1-2, 1-3, ..., 2-3, ... Nodes beyond those pairs get the largest value. With NodeZones, the
	// pairs are those of the zones, in the order of their first nodes.
	RTTUS []float64 `json:"rtt_us,omitempty"`
	// Zones is the number of zones that TOPOLOGY=netns deals the nodes into, without delay inside one.
	// If it is 0, each node has a site of its own.
	Zones int `json:"zones,omitempty"`
	// JitterUS is how far a round trip strays, up and down.
	JitterUS float64 `json:"jitter_us,omitempty"`
	// Loss is the share of packets that is dropped, in each direction.
	Loss float64 `json:"loss,omitempty"`
	// BitsPerS limits each direction between two sites; 0 is unlimited.
	BitsPerS int64 `json:"bits_per_s,omitempty"`
	// SyncUS is added to each sync: one value, or one per node. Further nodes get the largest.
	SyncUS []float64 `json:"sync_us,omitempty"`
	// Disk is nil if a sync's time depends neither on its size nor on other syncs.
	Disk *DiskLimits `json:"disk,omitempty"`
	// ClientAt is the node whose site the clients share. If it is 0, they reach every node
	// without delay, and so are beside whichever leads.
	ClientAt int `json:"client_at,omitempty"`
	// Congestion is the TCP congestion control of all hosts; empty if it is the host's default.
	Congestion string `json:"congestion,omitempty"`
	// Model is the EmulatorModel that applied the conditions. It is 0 in older records, and for the
	// plain delay of TOPOLOGY=netns.
	Model int `json:"model,omitempty"`
	// MeasuredRTTUS has the median of TCP round trips for each pair of nodes, in the order
	// 1-2, 1-3, ..., 2-3, ..., taken when the network was created.
	MeasuredRTTUS []float64 `json:"measured_rtt_us,omitempty"`
}

// EmulatorModel numbers the revisions that changed what equal conditions do to a product. Before
// revision 2, TCP had no slow start after idle, a sync without DISK had no transfer time, and DISK
// had no journal.
const EmulatorModel = 2

// SyncJitter is how far an emulated sync strays from its latency, up and down. Equal delays
// would lock the nodes' loops in phase.
const SyncJitter = 0.25

func microseconds(us float64) time.Duration { return time.Duration(math.Round(us * 1e3)) }

// Site returns the number of a node's site, from 1.
func (c Conditions) Site(node int) int {
	if c.Zones > 0 {
		return (node-1)%c.Zones + 1
	}
	return node
}

// ZoneOf returns the zone of a node, or "" without NodeZones.
func (c Conditions) ZoneOf(node int) string {
	if len(c.NodeZones) == 0 || node < 1 {
		return ""
	}
	return c.NodeZones[(node-1)%len(c.NodeZones)]
}

// ZoneNames returns the different NodeZones, in the order of their first nodes.
func (c Conditions) ZoneNames() (names []string) {
	for _, zone := range c.NodeZones {
		if !slices.Contains(names, zone) {
			names = append(names, zone)
		}
	}
	return names
}

// place returns the number by which the pairs of RTTUS know a node, from 1.
func (c Conditions) place(node int) int {
	if len(c.NodeZones) > 0 {
		return slices.Index(c.ZoneNames(), c.ZoneOf(node)) + 1
	}
	return c.Site(node)
}

// RTT returns the round trip that is added between two nodes.
func (c Conditions) RTT(a, b int) time.Duration {
	a, b = min(c.place(a), c.place(b)), max(c.place(a), c.place(b))
	if a == b || len(c.RTTUS) == 0 {
		return 0
	}
	nodes := 2
	for nodes*(nodes-1)/2 < len(c.RTTUS) {
		nodes++
	}
	if i := (a-1)*nodes - a*(a-1)/2 + b - a - 1; b <= nodes && i >= 0 && i < len(c.RTTUS) {
		return microseconds(c.RTTUS[i])
	}
	return microseconds(slices.Max(c.RTTUS))
}

// Sync returns the mean time that is added to a node's syncs.
func (c Conditions) Sync(node int) time.Duration {
	switch {
	case len(c.SyncUS) == 0:
		return 0
	case node < 1 || node > len(c.SyncUS):
		return microseconds(slices.Max(c.SyncUS))
	}
	return microseconds(c.SyncUS[node-1])
}

// Networked reports whether packets between nodes are delayed, limited or dropped.
func (c Conditions) Networked() bool {
	return len(c.RTTUS) > 0 && slices.Max(c.RTTUS) > 0 || c.Loss > 0 || c.BitsPerS > 0
}

func durations(us ...float64) string {
	return listing.JoinFunc(us, ",", func(v float64) string { return strings.ReplaceAll(microseconds(v).String(), "µ", "u") })
}

// Options returns the command-line options that ask for the conditions, without the preset.
func (c Conditions) Options() (options []string) {
	add := func(set bool, name, value string) {
		if set {
			options = append(options, name+"="+value)
		}
	}
	add(len(c.NodeZones) > 0, "ZONES", strings.Join(c.NodeZones, ","))
	add(true, "RTT", cmp.Or(durations(c.RTTUS...), "0s"))
	add(c.JitterUS > 0, "JITTER", durations(c.JitterUS))
	add(c.Loss > 0, "LOSS", strconv.FormatFloat(100*c.Loss, 'g', 6, 64)+"%")
	add(c.BitsPerS > 0, "BANDWIDTH", strconv.FormatFloat(float64(c.BitsPerS)/1e6, 'f', -1, 64)+"Mbit")
	add(len(c.SyncUS) > 0, "SYNC_LATENCY", durations(c.SyncUS...))
	if c.Disk != nil {
		add(true, "DISK", c.Disk.option())
	}
	add(c.ClientAt > 0, "CLIENT_AT", strconv.Itoa(c.ClientAt))
	return options
}

func (c Conditions) String() string {
	text := strings.Join(c.Options(), " ")
	if c.Preset != "" {
		return fmt.Sprintf("%s (%s)", c.Preset, text)
	}
	return text
}

// identity returns what was asked for and pinned, as part of an Identity's topology.
func (c Conditions) identity() string {
	words := c.Options()
	if c.Zones > 0 {
		words = append(words, fmt.Sprint(c.Zones, " zones"))
	}
	if c.Disk != nil && c.Disk.Interleaved {
		words = append(words, "interleaved")
	}
	if c.Model > 0 {
		words = append(words, fmt.Sprint("model ", c.Model))
	}
	return strings.TrimSpace(strings.Join(append(words, c.Congestion), " "))
}

// unknownConditions ends the topology of a run in namespaces that has no Conditions: one of
// an earlier release, or one without any delay.
const unknownConditions = " (emulated)"

// ConditionsUnknown reports whether the run was emulated, under conditions that it did not record.
func (id Identity) ConditionsUnknown() bool {
	return strings.HasSuffix(id["topology"], unknownConditions)
}

// Emulation is the emulator's account of the measured window.
type Emulation struct {
	// Err says why there is no account.
	Err string `json:"err,omitempty"`
	// Seconds is the time that the account covers. A busy client may open and close it late.
	Seconds float64 `json:"seconds,omitempty"`
	// Cores is the emulator's CPU time per second. It includes the receivers' network stacks.
	Cores    float64 `json:"cores"`
	RealTime bool    `json:"real_time,omitempty"`
	// Packets and Bytes passed between sites, with headers and acknowledgements.
	Packets int64 `json:"packets"`
	Bytes   int64 `json:"bytes"`
	// DrainPackets and DrainBytes passed after the window, until the last reply.
	DrainPackets int64 `json:"drain_packets,omitempty"`
	DrainBytes   int64 `json:"drain_bytes,omitempty"`
	// LinkUse is the share of the time in which the busiest link with limited bandwidth was sending.
	LinkUse float64 `json:"link_use,omitempty"`
	// Lost packets were dropped as Loss asks, Congested ones because a link with limited
	// bandwidth was full, and Overflowed ones because the emulator could not hold them.
	Congested  int64 `json:"congested,omitempty"`
	Lost       int64 `json:"lost,omitempty"`
	Overflowed int64 `json:"overflowed,omitempty"`
	// PacketError and SyncError are the distances from the requested delays.
	PacketError DelayError `json:"packet_error"`
	SyncError   DelayError `json:"sync_error"`
	// Syncs has an entry for each node, from node 1.
	Syncs []NodeSyncs `json:"syncs,omitempty"`
}

// DelayError is the distribution of the distance between requested and actual delays.
type DelayError struct {
	P50US float64 `json:"p50_us"`
	P99US float64 `json:"p99_us"`
}

// NodeSyncs are the delayed syncs of one node.
type NodeSyncs struct {
	Count int64 `json:"count"`
	// MeanUS is how long they were held.
	MeanUS float64 `json:"mean_us"`
	// Bytes and IOs are what they wrote. The IOs include those of the journal, and the bytes do not.
	// Like the fields below, they are only counted with DISK.
	Bytes int64 `json:"bytes,omitempty"`
	IOs   int64 `json:"ios,omitempty"`
	// Uncounted is the number of syncs whose size is a guess.
	Uncounted int64 `json:"uncounted,omitempty"`
	// Overlapping is the number of syncs that began while another was in progress.
	Overlapping int64 `json:"overlapping,omitempty"`
	// Use is the share of the time in which the disk was at its limits.
	Use float64 `json:"use,omitempty"`
}

// Writes returns the latency and number of the measured window's acknowledged writes.
func (r *Run) Writes() (latency Distribution, count int64) {
	if kind, ok := r.Kinds["writes"]; ok {
		return kind.Latency, kind.OK
	}
	if r.Knobs.Reads > 0 {
		return Distribution{}, 0
	}
	return r.Latency, r.Measured.OK
}

// completed counts the requests whose work was done in the measured window. Up to 1% are carried
// over by chance; more are a backlog, which was served after the counters were read.
func (r *Run) completed() float64 {
	if 100*max(r.CarriedOver, -r.CarriedOver) > r.Measured.OK {
		return float64(r.Measured.OK - r.CarriedOver)
	}
	return float64(r.Measured.OK)
}

func (r *Run) completedWrites() float64 {
	_, writes := r.Writes()
	return float64(writes) * (r.completed() / float64(max(1, r.Measured.OK)))
}

// AccountedWrites estimates the acknowledged writes in the time that Emulation covers, by which
// its counts are divided. It is 0 without an account.
func (r *Run) AccountedWrites() float64 { return r.accounted(r.completedWrites()) }

// accounted scales a count of the measured window to the time that Emulation covers.
func (r *Run) accounted(count float64) float64 {
	if e := r.Emulation; e == nil || e.Err != "" {
		return 0
	} else if e.Seconds > 0 && r.MeasuredS > 0 {
		return count * e.Seconds / r.MeasuredS
	}
	return count
}

// WriteCost is what all nodes together did per write, or per request. A count of 0 is unknown.
type WriteCost struct {
	// LeaderSyncs are the leader's part of Syncs.
	Syncs, LeaderSyncs float64
	Packets, Bytes     float64
}

// PerWrite is PerRequest for a run without reads. With reads it is unknown, because no counter
// tells their packets and syncs from those of the writes.
func (r *Run) PerWrite() WriteCost {
	if r.Knobs.Reads > 0 {
		return WriteCost{}
	}
	return r.PerRequest()
}

// CostUnit names what PerRequest divides by: "write", or "request" if some were reads.
func (r *Run) CostUnit() string {
	if r.Knobs.Reads > 0 {
		return "request"
	}
	return "write"
}

// PerRequest divides the emulator's counts by the requests. On a fleet without an emulator it uses the
// hosts' counters: the disks' cache flushes, and the TCP segments and payload between the nodes.
// It is unknown for a run that is Probed.
func (r *Run) PerRequest() (w WriteCost) {
	if r.Probed() {
		return w
	}
	addSyncs := func(node int, syncs float64) {
		if w.Syncs += syncs; node == r.Cluster.LeaderAfter {
			w.LeaderSyncs = syncs
		}
	}
	if e, n := r.Emulation, r.accounted(r.completed()); n > 0 {
		w.Packets, w.Bytes = float64(e.Packets)/n, float64(e.Bytes)/n
		// Much of a backlog may have been sent when the window closes. Once it has drained, all has.
		if m := r.Measured; r.completed() < float64(m.OK) && e.DrainBytes > 0 && m.Unanswered+m.Failed == 0 {
			all := n + float64(r.CarriedOver+r.BacklogAtStart)
			w.Packets, w.Bytes = float64(e.Packets+e.DrainPackets)/all, float64(e.Bytes+e.DrainBytes)/all
		}
		for i, s := range e.Syncs {
			addSyncs(i+1, float64(s.Count)/n)
		}
	}
	nodes, n := r.Cluster.Nodes, r.completed()
	if r.Emulation != nil || !r.Cluster.distributed() || n <= 0 || slices.ContainsFunc(nodes, func(n Node) bool { return n.Cost == nil }) {
		return w
	}
	flushed := r.Cluster.Durable == Synced && !slices.ContainsFunc(nodes, func(n Node) bool { return n.Cost.Flushes == 0 })
	for _, node := range nodes {
		w.Packets += r.InWindow(node.ID, float64(node.Cost.SentPackets)) / n
		w.Bytes += r.InWindow(node.ID, float64(node.Cost.SentBytes)) / n
		if flushed {
			addSyncs(node.ID, r.InWindow(node.ID, float64(node.Cost.Flushes))/n)
		}
	}
	if w.Bytes < 1 { // the writes were not replicated over TCP
		w.Packets, w.Bytes = 0, 0
	}
	return w
}

// LinkUse is the share of BANDWIDTH that the busiest link used, or 0 without that limit. For older
// records it assumes that the leader sent all bytes, in equal parts to the other nodes.
func (r *Run) LinkUse() float64 {
	c, e := r.Conditions, r.Emulation
	switch {
	case e == nil:
		return 0
	case e.LinkUse > 0 || c == nil || c.BitsPerS <= 0 || e.Seconds <= 0:
		return e.LinkUse
	}
	return min(1, 8*float64(e.Bytes)/e.Seconds/float64(c.BitsPerS)/float64(max(1, len(r.Cluster.Nodes)-1)))
}

// BandwidthLimited reports whether a link was nearly full. Drops do not show that: a burst overflows
// an idle link's buffer, and a sender with a small window fills a link without a drop.
func (r *Run) BandwidthLimited() bool { return r.LinkUse() > 1-saturatedIdle }

// saturatedIdle is the idle share below which a host's CPU or a link counts as a run's limit.
// Queueing is already substantial there.
const saturatedIdle = 0.2

// fullCore reports whether a CPU time per second is that of one saturated thread.
func fullCore(cores float64) bool { return cores > 0.9 && cores < 1.05 }

// CPULimited reports whether the CPU of a host was nearly exhausted, or one core by the emulator
// or a closed loop's leader, so that a faster host may reach a higher rate.
// known is false if no host's CPU time was accounted.
func (r *Run) CPULimited() (limited, known bool) {
	for _, h := range r.Hosts {
		known = known || h.Cores > 0
		limited = limited || h.Cores > 0 && h.Idle < saturatedIdle
	}
	if n := r.Cluster.Node(r.costliest()); n != nil && n.Cost != nil && r.Knobs.Mode == ClosedLoop && r.MeasuredS > 0 {
		limited = limited || known && fullCore(n.Cost.CPUS/r.CostSpanS(n.ID))
	}
	return limited || known && r.Emulation != nil && fullCore(r.Emulation.Cores), known
}
