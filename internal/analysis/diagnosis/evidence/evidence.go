package evidence

import (
	"cmp"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// Evidence is all that the rules of a diagnosis know. They take it by value, and do not change it.
type Evidence struct {
	Setup Setup

	// What the client did and saw.
	Load    Load
	Client  Client
	Latency Latency
	Events  Events

	// What was read from the nodes: over the whole window, within the focus, and about named parts.
	Signals *Signals
	Focus   Focus
	Parts   Parts

	// The state of the cluster.
	Members     Members
	Elections   Elections
	Replication Replication
	Requests    Requests
	Maintenance Maintenance
	// Leader led in the middle of the focus, and is 0 if unknown. With several groups it is just one
	// of the nodes, whose syncs and round trips say what latency is normal.
	Leader int
	// Replicas has the lag of the other nodes when the window closed.
	Replicas []record.ReplicaLag

	// The resources, within the focus.
	CPUs    CPUs
	Disks   Disks
	Network Network
	Path    WritePath
	Hosts   Hosts

	// What is normal, and what departed from it.
	Baseline      Baseline
	Interruptions Interruptions
	Workloads     Workloads
	Tail          Tail

	// idleSyncs are those of the Observations. At needs them to measure the disks.
	idleSyncs map[int]float64
}

// Slow reports whether the usual request takes longer than is normal.
func (e Evidence) Slow() bool { return e.Latency.P50 > e.Baseline.NormalP50 }

// minQueueDivisor keeps the estimate of a queue at a tenth of the median, even if the floor is overestimated. Empirical.
const minQueueDivisor = 10

// QueueTime is the usual latency above the floor. Without a latency, Little's law estimates it from
// the leader's pending proposals.
func (e Evidence) QueueTime() float64 {
	p50, floor := e.Latency.P50, e.Baseline.Floor
	if p50 == 0 {
		return max(Noticeable, floor, ratio(e.Focus.Node(signals.Pending, e.Leader).Median(), e.Load.Rate))
	}
	return max(e.Latency.Mean-floor, p50-floor, p50/minQueueDivisor)
}

// DependsOn reports whether the clients would wait for a queue on some nodes.
func (e Evidence) DependsOn(nodes []int) bool { return e.Path.PassedOn(nodes, e.QueueTime()) > 0 }

// At returns the evidence with the leader and the resources of another period, such as the time
// before an election. The load, the latency and what is derived from them remain those of the original focus.
func (e Evidence) At(p Period, leader int) Evidence {
	e.Focus, e.Leader = Focus{p, e.Signals}, leader
	e.Members.focus = e.Focus
	e.Replication = Replication{e.Signals, e.Focus, e.Members}
	e.Network = Network{e.Signals, e.Focus, e.Setup.Existing, e.Load.Watch}
	e.CPUs = CPUs{e.Focus, e.Parts, e.Network, e.Members.Voters}
	e.Disks = measureDisks(e.Focus, e.Members, e.Disks.Synced, e.idleSyncs, e.Load)
	e.Path = WritePath{e.Path.SlowMembers, leader, e.Members, e.Network, e.Disks}
	e.Hosts.path = e.Path
	return e
}

// Derive builds the evidence.
func (o Observations) Derive() Evidence {
	window := Focus{o.signals.Window(), o.signals}
	members := Members{Nodes: o.nodes, Voters: o.voters, Unaddressed: o.unaddressed, signals: o.signals, parts: o.parts, focus: window}
	e := Evidence{
		Setup: o.setup, Load: o.Load, Client: o.client, Latency: o.latency, Events: o.events,
		Signals: o.signals, Parts: o.parts, Members: members, Elections: findElections(o),
		Replication: Replication{o.signals, window, members},
		Requests:    Requests{o.signals, o.parts, o.nodes},
		Maintenance: Maintenance{o.signals, o.events},
		Disks:       Disks{Synced: o.synced},
		Hosts:       Hosts{All: o.hosts, ColdJIT: o.coldJIT},
		idleSyncs:   o.idleSyncs,
	}
	// A server also times the writes that it refuses, which says nothing about the others.
	serversTimeWrites := e.Load.Watch && !members.alarmed() && !e.Replication.Idle(e.Elections.leaderOf(window.Period))
	if serversTimeWrites {
		e.Latency = e.Requests.withTimedWrites(e.Latency, o.nodes)
	}
	e = e.focused(o.lighter)
	if serversTimeWrites {
		e.Path.SlowMembers = findSlowMembers(e.Requests, e.Path, e.Baseline.NormalP50)
	}
	if len(e.Path.SlowMembers) > 0 {
		e.Latency = e.Requests.withTimedWrites(e.Latency, e.Path.SlowMembers)
		e = e.focused(o.lighter)
	}
	e.Replicas = e.Replication.replicas(cmp.Or(e.Elections.LeaderAt(o.signals.duration), e.Leader), e.Load.WriteRate())
	return e.withTail()
}

// focused chooses the focus by the latency, and adds the resources and the baseline of that time.
func (e Evidence) focused(lighter Percentiles) Evidence {
	var focus Focus
	focus, e.Load, e.Latency = chooseFocus(e.Signals, e.Load, e.Latency)
	leader := e.Elections.leaderOf(focus.Period)
	if reported := e.Signals.Node(signals.SyncsWrites, leader); reported.Known() {
		e.Disks.Synced = reported.Last() > 0
	}
	if e.Load.Watch {
		e.Load.Rate = leaderWriteRate(focus, leader)
	}
	e = e.At(focus.Period, leader)

	// If the focus of the slow members has no floor, that of all members remains.
	floor := cmp.Or(floorOf(e.Path, e.Setup.ApplyCost), e.Baseline.Floor)
	justified := justifiedLatency(e.Path, e.Load, e.Setup.ApplyCost)
	e.Baseline = newBaseline(floor, justified, e.Latency).loweredTo(lighter, schedulingNoise(e.Hosts, e.CPUs))
	return e
}

// withTail adds the interruptions, the workloads, and the slow periods with their causes.
func (e Evidence) withTail() Evidence {
	nodes, timesWrites := e.Members.Nodes, e.Latency.P50 != 0
	e.Tail = measureTail(e.Latency, e.Baseline, e.Load.Watch)

	d := detector{
		signals: e.Signals, members: e.Members, cpus: e.CPUs, disks: e.Disks,
		existing: e.Setup.Existing, exactMaxima: e.Setup.ExactMaxima, shortest: e.Tail.LateBy / MatchFactor,
		// Some libraries count reads as pending or committed. A watch of a library does not know whether its load has any.
		findsHangs: !e.Load.ReadOnly && (!e.Load.Watch || e.Setup.Existing),
	}
	e.Interruptions = append(d.onNodes(), d.onClient(e.Latency.Seconds, clientDelayKind(e.Client, e.Hosts, e.Leader))...)

	e.Workloads = workMeter{
		signals: e.Signals, parts: e.Parts, nodes: nodes, replication: e.Replication, cpus: e.CPUs, disks: e.Disks,
		interruptions: e.Interruptions, load: e.Load, timesWrites: timesWrites,
	}.workloads()

	untimed := untimedInRun(e.Load, e.Latency, e.Tail.Usual)
	if e.Load.Watch {
		untimed = untimedInWatch(d, e.Interruptions, timesWrites)
	}
	e.Tail.Periods = findSlowPeriods(e.Latency, e.Tail, untimed)
	e.Tail.Periods = interruptionMatcher{
		tail: e.Tail, interruptions: e.Interruptions, latency: e.Latency, elections: e.Elections, path: e.Path, hosts: e.Hosts, watch: e.Load.Watch,
	}.match()
	e.Tail.Periods = activityMatcher{
		nodes: nodes, interruptions: e.Interruptions, maintenance: e.Maintenance, elections: e.Elections, load: e.Load,
		usual: e.Tail.Usual, clientStall: e.Client.LongestStall,
	}.match(e.Tail.Periods, activitiesOf(nodes, e.Maintenance, e.Workloads))
	return e
}
