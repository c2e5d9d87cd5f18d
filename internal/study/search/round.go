package search

import (
	"math/rand/v2"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/workload"
	"raftrig/loadgen"
	"raftrig/record"
)

// Round is one run on a fresh cluster.
type Round struct {
	Number int
	// Run is what the search has chosen, apart from the Script.
	spec.Run
	Script fault.Script

	nodes, hosts int
}

// maxVoters is the size to which every product with membership changes can grow.
const maxVoters = 5

// accepts reports whether the round's cluster can run a script, whichever node leads at first.
func (r Round) accepts(script fault.Script) bool {
	if r.nodes+script.Spares() > r.hosts || r.nodes+script.Growth() > max(r.nodes, maxVoters) {
		return false
	}
	var c fault.Cluster
	for id := 1; id <= r.nodes+script.Spares(); id++ {
		c.Members = append(c.Members, id)
	}
	c.Members, c.Spares = c.Members[:r.nodes], c.Members[r.nodes:]
	for _, c.Leader = range c.Members {
		if script.Check(c) != nil {
			return false
		}
	}
	return slices.ContainsFunc(script, func(s fault.Step) bool { return s.Fault.Kind != fault.Wait })
}

// style is the shape of a round's schedule.
type style string

const (
	overlap  style = "overlap"  // leader changes and outages while a node is degraded
	deposing style = "deposing" // a leader is replaced, and learns of it late
	failover style = "failover" // a partitioned leader rejoins with entries to discard
	crashing style = "crashing" // a rapid series of short crashes
	swarm    style = "swarm"    // the rarest faults so far, at any time
	minority style = "minority" // long faults that leave a majority connected
	outage   style = "outage"   // one long fault
	handover style = "handover" // transfers that fail, and then a term for each node
	changing style = "changing" // membership changes under faults
)

// generator produces rounds. It never sees a result, so the seed and the Space determine them.
type generator struct {
	Space
	dice
	rounds int
	drawn  map[fault.Kind]int // the steps so far
}

func newGenerator(space Space, seed uint64) *generator {
	return &generator{Space: space, drawn: map[fault.Kind]int{}, dice: dice{rand.New(rand.NewPCG(seed, 0)), map[string][]int{}}}
}

// next returns false if the Space has no schedule.
func (g *generator) next() (Round, bool) {
	for range 1000 {
		d := draft{generator: g, Round: Round{Number: g.rounds + 1, hosts: g.Hosts}}
		d.style = deal(g.dice, "style", overlap, overlap, deposing, deposing, failover, failover, crashing, crashing, crashing, crashing, swarm, swarm, minority, minority, outage,
			handover, handover, changing, changing, changing)
		d.chooseKinds()
		if d.chooseCluster(); !d.feasible() {
			continue
		}
		d.chooseLoad()
		d.schedule()
		if slices.ContainsFunc(d.Script, func(s fault.Step) bool { return s.Fault.Kind != fault.Spike }) {
			g.rounds++
			return d.Round, true
		}
	}
	return Round{}, false
}

// draft is a round that is being generated.
type draft struct {
	*generator
	Round
	style    style
	kinds    []fault.Kind
	election time.Duration
	peak     int  // the rate of the round's spike, or 0
	restarts bool // the round ends with a restart of all nodes
	compacts bool // compactions accompany its faults
}

// set gives an option's field a value, if the option varies.
func set[T any](d *draft, k option.Key, field *spec.Value[T], value T) {
	if d.varies(k) {
		field.Set(value)
	}
}

// vary deals the value of an option's field, or returns fixed if the option does not vary.
func vary[T any](d *draft, k option.Key, field *spec.Value[T], fixed T, cards ...T) T {
	if d.varies(k) {
		field.Set(deal(d.dice, k.String()+string(d.style), cards...))
	}
	return field.Or(fixed)
}

// none is a card that enables nothing.
const none fault.Kind = ""

// enable deals one of the kinds, as far as the Space has them.
func (d *draft) enable(cards ...fault.Kind) {
	if cards = among(cards, append(slices.Clone(d.Kinds), none)); len(cards) > 0 {
		if kind := deal(d.dice, string(d.style), cards...); kind != none {
			d.kinds = append(d.kinds, kind)
		}
	}
}

// chooseKinds enables a few kinds, because a bug that needs two faults to meet is rarely
// provoked when many kinds compete for the time.
func (d *draft) chooseKinds() {
	switch d.style {
	case overlap:
		d.enable(fault.Delay, fault.Cut)
		d.enable(none, fault.Lose, fault.Slow, fault.SlowDisk, fault.StallDisk)
		d.enable(none, fault.Transfer, fault.Transfer, fault.Transfer)
		d.enable(fault.Pause, fault.Pause, fault.Kill, fault.PowerOff)
	case deposing:
		d.enable(fault.Delay)
		d.enable(fault.Transfer)
		d.enable(fault.Pause)
	case failover:
		d.enable(fault.Cut)
		d.enable(fault.Pause)
	case crashing:
		d.enable(fault.Kill, fault.PowerOff)
		d.enable(none, none, fault.Restart, fault.Pause, fault.Cut, fault.SlowDisk)
		d.enable(none, fault.Compact, fault.Defragment)
		d.enable(fault.Corrupt)
	case swarm:
		kinds := slices.DeleteFunc(slices.Clone(d.Kinds), func(k fault.Kind) bool { return k == fault.Return }) // it needs a removal
		d.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
		slices.SortStableFunc(kinds, func(a, b fault.Kind) int { return d.drawn[a] - d.drawn[b] })
		d.kinds = slices.Clone(kinds[:min(len(kinds), 3+d.IntN(2))])
		d.enable(among(d.Kinds, kinds)...)
	case handover:
		d.kinds = among(d.Kinds, []fault.Kind{fault.Transfer, fault.Kill, fault.Pause, fault.Cut, fault.Delay})
	case changing:
		d.kinds = among(d.Kinds, append([]fault.Kind{fault.Return, fault.Kill, fault.Restart, fault.Pause, fault.Cut, fault.Lose, fault.Transfer}, changes...))
	case outage:
		d.enable(fault.Pause, fault.StallDisk, fault.StallDisk, fault.Cut)
	case minority:
		d.enable(fault.Cut, fault.Cut, fault.Pause)
		d.enable(fault.Kill, fault.Kill, fault.Pause)
		d.enable(none, fault.Transfer, fault.StallDisk)
	}
}

// feasible reports whether the round has the kinds that its style is about.
func (d *draft) feasible() bool {
	switch d.style {
	case handover:
		return slices.Contains(d.kinds, fault.Transfer)
	case changing:
		return slices.ContainsFunc(d.kinds, fault.Kind.ChangesMembers)
	}
	return len(d.kinds) > 0
}

func (d *draft) chooseCluster() {
	sizes := []int{3, 3, 5}
	if d.style == crashing {
		sizes = []int{1, 1, 3, 3, 3, 5}
	}
	for i := range sizes {
		sizes[i] = max(sizes[i], d.MinNodes)
		for sizes[i] > d.Hosts || d.tooLarge(sizes[i]) {
			sizes[i] -= 2
		}
	}
	d.nodes = vary(d, option.CLUSTER, &d.Servers.Nodes, d.Nodes, sizes...)

	durabilities := []spec.Durability{record.Written, record.Written, record.Synced}
	if slices.ContainsFunc(d.kinds, needsSync) {
		durabilities = []spec.Durability{record.Synced}
	}
	durable := string(vary(d, option.DURABLE, &d.Servers.Durable, spec.Durability(d.Durable), durabilities...))
	d.Load.InstantSyncs = durable == record.Synced // local disks are in memory
	d.restarts = d.style != minority && d.style != handover && slices.Contains(d.Kinds, fault.Kill) && d.excludes(fault.Kill, d.nodes, durable) == ""
	corrupts := slices.Contains(d.kinds, fault.Corrupt) // the corrupted node must remain a minority
	d.kinds = slices.DeleteFunc(d.kinds, func(k fault.Kind) bool {
		return d.excludes(k, d.nodes, durable) != "" || corrupts && k.ChangesMembers()
	})

	// Short timeouts give more elections. Under long ones, a product's other timers expire first.
	timeouts := []time.Duration{500 * time.Millisecond, time.Second}
	if d.style == deposing {
		timeouts = []time.Duration{time.Second, 2 * time.Second, 2 * time.Second}
	} else if d.style == handover || d.style == changing { // they have many elections
		timeouts = []time.Duration{500 * time.Millisecond, 500 * time.Millisecond, time.Second}
	}
	d.election = vary(d, option.ELECTION_TIMEOUT, &d.Servers.ElectionTimeout, d.Election, timeouts...)
}

// noSnapshots is more entries than a round writes.
const noSnapshots = 1_000_000

// peakBytes limits the bytes per second of a spike, so that the nodes' disks do not fill.
const peakBytes = 8 << 20

// keysOfAllGroups gives every Raft group a few keys, or at least one of many.
func (d *draft) keysOfAllGroups(keys int) int64 {
	const few = 10
	return int64(max(keys, min(keys, few)*d.Groups))
}

func (d *draft) chooseLoad() {
	peaks := map[style][]int{crashing: {0, 0, 10_000, 100_000}, swarm: {0, 0, 0, 30_000}}[d.style]
	if peaks != nil && d.varies(option.RATE) {
		d.peak = deal(d.dice, "peak", peaks...)
	}
	// Few keys make stale reads visible, and many keep a lost write from being overwritten.
	keys, sizes, snapshots := []int{3, 10, 1000}, []int64{64, 64, 512, 4096}, []int{50, 300, 1500, noSnapshots}
	switch {
	case d.style == deposing:
		keys = keys[:2]
	case d.style == failover: // a snapshot would hide what the log has kept
		snapshots = []int{50, noSnapshots, noSnapshots}
	case d.peak > 0:
		keys, sizes, snapshots = []int{1000, 10_000}, []int64{64, 512}, []int{2000, 20_000, noSnapshots}
		set(d, option.MAX_INFLIGHT, &d.Load.MaxInflight, 1000)
	}
	rates, workloads := []int64{100, 200, 200, 500}, []bool{false, true}
	switch d.style {
	case changing: // these rounds mostly wait, so their load is light
		rates, workloads = []int64{50, 100}, []bool{false, false, false, true}
	case outage: // leases are among the timers that it outlasts
		workloads = []bool{true}
	}
	vary(d, option.RATE, &d.Load.Rate, 0, rates...)
	if d.varies(option.MAX_INFLIGHT) { // it must hold a burst
		vary(d, option.BURST, &d.Load.Burst, 0, 1, 5, 10, 10)
	}
	if vary(d, option.SNAPSHOT_EVERY, &d.Servers.SnapshotEvery, 0, snapshots...) != noSnapshots && d.style != failover && d.style != changing {
		d.restarts = d.restarts && deal(d.dice, "restart", true, false, false)
	}
	watched := d.Watches
	if d.peak == 0 && d.style != deposing && d.varies(option.WORKLOAD) && deal(d.dice, "workload"+string(d.style), workloads...) {
		set(d, option.WORKLOAD, &d.Load.Workload, workload.Kubernetes)
		watched = true
	}
	if watched { // it has its own reads, and preloads its keys
		keys = []int{20, 200}
	} else if d.peak > 0 {
		vary(d, option.READS, &d.Load.Reads, 0, 0, 0.1)
	} else {
		vary(d, option.READS, &d.Load.Reads, 0, 0.1, 0.5, 0.5, 0.8)
		vary(d, option.READ_FROM, &d.Load.ReadFrom, loadgen.FromLeader, loadgen.FromLeader, loadgen.FromLeader, loadgen.FromAll)
	}
	d.compacts = watched && d.style != minority && slices.Contains(d.Kinds, fault.Compact) && deal(d.dice, "compact", true, true, false)
	vary(d, option.KEYS, &d.Load.Keys, 0, results.Map(keys, d.keysOfAllGroups)...)
	size := vary(d, option.SIZE, &d.Load.Size, int64(d.ValueBytes), sizes...)
	if d.peak = min(d.peak, peakBytes/max(1, int(size))); d.peak <= 500 {
		d.peak = 0
	}
	// Nothing is timed, so a round needs no warm-up and no spinning core.
	set(d, option.UNTIMED, &d.Load.Untimed, true)
	set(d, option.WARMUP, &d.Load.Warmup, 0)
	set(d, option.WARM_JIT, &d.Load.WarmJIT, false)
	set(d, option.MEASURE, &d.Load.Measure, time.Second)
	set(d, option.DRAIN_TIMEOUT, &d.Load.DrainTimeout, time.Second)
	set(d, option.LEADER, &d.Load.Leader, 0)
	set(d, option.PACE, &d.Load.Pace, loadgen.Park)
	set(d, option.IDLE, &d.Load.Idle, spec.KernelIdle)
	d.Load.Seed.Set(uint64(1 + d.IntN(1e6)))
}
