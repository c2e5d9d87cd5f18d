package diagnosis

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/catalog"
	"raftrig/record"
)

// AdviceRevision is stored with a diagnosis. Raise it when released advice is withdrawn, so that
// outputs no longer show it from records.
const AdviceRevision = 1

// The topics of advice other than the causes.
const (
	adviceLog           = "log"     // the setting that places the log
	adviceBuffers       = "buffers" // the settings that size socket buffers
	adviceElection      = "election"
	adviceAppendTimeout = "append-timeout"
	adviceCollections   = "collections" // pauses that the server attributes to its garbage collector
	adviceQuota         = "cpu-quota"
	adviceNeighbors     = "neighbors"
	adviceSocketBuffers = "socket-buffers"
	adviceNoSpace       = "no-space"
	adviceCorrupt       = "corrupt"
	adviceSealed        = "sealed"
	adviceCompaction    = "compaction"
	adviceReads         = "expensive-reads"
	adviceLargeWrites   = "large-writes"
	adviceSlowWatcher   = "slow-watcher"
	adviceFanOut        = "watch-fanout"
	adviceLeases        = "lease-expiry"
	adviceRestarts      = "restarts"
	adviceDatabase      = "database"
	adviceHung          = "hung-disk"
	adviceSpareCore     = "spare-core"
	adviceStarved       = "starved"
	adviceSteal         = "cpu-steal"
	adviceSharedHost    = "shared-host"
	adviceOneThread     = "one-thread"
	adviceDatagrams     = "datagrams"
	adviceGroupCommit   = "group-commit"
	adviceFull          = "full"
	adviceDelivery      = "delivery-limit"
	adviceConnections   = "connection-limit"
	adviceCreation      = "creation-limit"
	adviceLeaderless    = "leaderless"
	adviceOffline       = "offline"
	adviceDisabled      = "disabled"
	adviceSource        = "source"
	adviceRepeats       = "redeliveries"
	adviceAPIQueue      = "api-queue"
	adviceAskedApply    = "asked-apply"
)

// remedy is the advice for any product. A product's own follows always, and replaces otherwise.
// For an existing cluster, existing replaces always.
type remedy struct{ always, existing, otherwise catalog.Advice }

func change(text, options, cost string) catalog.Advice {
	return catalog.Advice{Text: text, Options: options, Cost: cost}
}

func inspect(text string) catalog.Advice { return change(text, "", catalog.Free) }

func moveLog(disk, options string) catalog.Advice {
	return change("move the files of {log} to a persistent disk "+disk, options, "one node at a time is down")
}

var remedies = map[string]remedy{
	DiskLatency:    {always: moveLog("with faster syncs", "DATA_DIR")},
	DiskThroughput: {always: moveLog("with more throughput and IOPS, or write fewer bytes", "DATA_DIR, SIZE")},
	DiskStalls:     {always: moveLog("of their own, if this one is shared, failing or out of burst credits", "DATA_DIR")},
	RoundTrip: {
		always:   change("place a majority of the voters closer together", "", "one site's failure can then stop the cluster"),
		existing: inspect("check the route between the voters; every write waits for a majority, which is the price of surviving a site's failure"),
	},
	Placement: {
		always: change("keep the leader near the clients and a majority", "LEADER", "clients elsewhere wait longer"),
	},
	TCPWindow:         {always: change("if packets are lost, repair the link or send fewer bytes; otherwise raise {buffers}", "", "memory per connection")},
	Bandwidth:         {always: change("use a faster link or write fewer bytes, because the leader sends each write to every replica", "", "the link's price")},
	ReplicationWindow: {otherwise: change("raise the entries per append, or the appends in flight per follower", "", "memory on the leader")},
	Concurrency:       {always: change("keep more requests outstanding", "THREADS, MAX_INFLIGHT", "more load on the cluster")},
	ServerCPU:         {always: change("give the server more cores or a higher CPU quota", "", "their price")},
	Pauses: {
		always:    inspect("find what stops the process, such as swapping, a frozen container or a VM migration"),
		otherwise: inspect("check its garbage collector, if it has one"),
	},
	Snapshots: {otherwise: change("take snapshots less often, and save them without blocking the state machine", "", "a longer log, and slower restarts")},
	SlowApply: {otherwise: inspect("profile the state machine")},
	LaggingReplica: {
		always:    inspect("check that replica's disk, CPU and link"),
		otherwise: change("widen the replication window if it is distant", "", "memory on the leader"),
	},
	Defragmentation:   {otherwise: inspect("find what starts the defragmentations, which belong outside busy hours, on one member at a time")},
	ExpensiveRequests: {otherwise: inspect("find the clients that send these requests")},
	RequestsRejected:  {otherwise: inspect("read the error in the clients' logs: the servers reject these requests as they are sent")},
	Partition:         {otherwise: inspect("check the firewall, the routes and the certificates between the members' peer ports")},
	LoadGenerator:     {always: change("give the load generator more cores", "LANES, CLIENTS", "more load on the cluster")},

	adviceElection:      {otherwise: change("raise the election timeout to {ms} ms", "ELECTION_TIMEOUT={ms}ms", "slower failover")},
	adviceCollections:   {otherwise: inspect("check the garbage collector, to which the server attributes this time")},
	adviceNoSpace:       {otherwise: inspect("find what fills the storage")},
	adviceCorrupt:       {otherwise: inspect(readLogs)},
	adviceSealed:        {otherwise: inspect("sealing is permanent, so its publishers need another stream")},
	adviceCompaction:    {otherwise: inspect("check how much each compaction has to do, and the disk's latency meanwhile")},
	adviceReads:         {otherwise: inspect("find the clients that read this much at once, and have them read in pages")},
	adviceLargeWrites:   {otherwise: inspect("find the clients that write these values, and whether they need to be this large")},
	adviceSlowWatcher:   {otherwise: inspect("find the client whose watch starts at an old revision, or reads its events too slowly")},
	adviceFanOut:        {otherwise: inspect("find the clients that watch the same keys, and whether they can share a watch")},
	adviceLeases:        {otherwise: inspect("find the clients whose leases expire together")},
	adviceRestarts:      {otherwise: inspect("find why the process ends: read the end of its previous log, and look for the OOM killer or a failing liveness probe")},
	adviceDatabase:      {always: inspect("check the latency of the disk under the database with iostat -x, and what else uses it")},
	adviceHung:          {always: inspect("check the storage under the log with iostat -x and in the kernel's log: look for a detached volume or a mount that no longer answers")},
	adviceAskedApply:    {always: change("lower the cost per write, or spread the writes over more groups and cores", "APPLY, RAFT_GROUPS", "no order between the groups")},
	adviceSpareCore:     {always: inspect(spareCore)},
	adviceStarved:       {always: inspect("on its host, check nr_throttled in the cgroup's cpu.stat, which shows a CPU quota or container limit, and then the host's load and CPU steal")},
	adviceSteal:         {always: change("use a host with dedicated cores", "", "its price")},
	adviceSharedHost:    {always: change("use a host with more cores, or one for each server", "", "their price")},
	adviceOneThread:     {otherwise: change("send requests in larger batches, or use faster cores; more cores do not help one thread", "BURST", "requests wait for their batch, or the cores' price")},
	adviceDatagrams:     {otherwise: change("raise net.core.rmem_max and the server's receive buffer; if drops remain, its receiving thread is saturated", "", "memory per socket")},
	adviceGroupCommit:   {otherwise: change("have the server write all waiting entries with one sync (group commit)", "", "a write may wait for the sync before its own")},
	adviceQuota:         {always: change("raise the CPU quota, which is cpu.max or the container's CPU limit", "", "less CPU for the host's other processes")},
	adviceNeighbors:     {always: change("move the host's other processes elsewhere, or give the servers dedicated cores", "", "more hosts or cores")},
	adviceSocketBuffers: {always: change("raise {buffers}, and any socket buffer size that the server sets", "", "memory per connection")},

	NoQuorum:          {always: change("bring the offline servers back with their data; afterwards, give what has fewer than three replicas a third", "", "storage and traffic for each new replica")},
	adviceLeaderless:  {always: inspect("check that the servers of its replicas are up and reach each other, and read their logs")},
	adviceOffline:     {always: inspect("check that server's log, its disk and the network to it")},
	adviceDisabled:    {always: inspect("find in that server's log whether a reloaded configuration or an error of its storage has disabled it")},
	adviceFull:        {always: change("check that the consumers keep up, or raise that limit if the disks and the memory have room", "", "that much more storage on each replica")},
	adviceDelivery:    {always: change("find why its clients acknowledge late or never; if they merely need more messages at once, raise that limit", "", "more messages to deliver again after a client fails")},
	adviceConnections: {always: change("look for a client that leaks connections, subscriptions or requests, or raise that limit", "", "memory and open files on the server")},
	adviceCreation:    {always: change("look for a client that leaks streams or consumers, or raise that limit", "", "memory and storage on the servers")},
	ConsumerStalled:   {always: inspect("check its rate limit, its flow control and the log of its leader")},
	adviceRepeats:     {always: inspect("find why its clients reject these messages, or acknowledge them too late")},
	adviceSource:      {always: inspect("check that the origin exists, has a leader and can be reached from this account")},
	SlowClients:       {always: inspect("find those connections in the server's log, and check their clients' CPU and network")},
	APIFailing:        {always: inspect(readLogs)},
	adviceAPIQueue:    {always: inspect("find the clients that create, list or look up streams and consumers in a loop")},
}

// Advice is the advice for a cause of which only the name is known.
func Advice(product, cause string, existing bool) string {
	return advisor{product: product, existing: existing}.on(cause)
}

// advisor words advice for one cluster.
type advisor struct {
	product                        string
	existing, emulatedDisks, tuned bool
	// costlyApply means that the run has set APPLY.
	costlyApply bool
}

func advisorFor(s evidence.Setup) advisor {
	return advisor{product: s.Product, existing: s.Existing, emulatedDisks: s.EmulatedDisks, tuned: s.Tuned(), costlyApply: s.ApplyCost > 0}
}

// complete gives a finding the advice for its topic or its cause, unless its rule has given some.
func (a advisor) complete(f finding) record.Cause {
	if f.Name == SlowApply && a.costlyApply { // a profile would only find APPLY
		f.topic = adviceAskedApply
	}
	if f.Advice == "" {
		f.Advice = a.on(cmp.Or(f.topic, f.Name))
	}
	return f.Cause
}

// on says in one line what to do about a topic, and at what cost. It is "" if nothing is known.
func (a advisor) on(topic string) string {
	r, own := remedies[topic], catalog.Find(a.product).Advice
	if a.existing {
		r.always = cmp.Or(r.existing, r.always)
	}
	if strings.Contains(r.always.Text, "{log}") {
		r.always.Steps = own[adviceLog].Steps
	}
	r.always.Text = strings.NewReplacer(
		"{log}", cmp.Or(own[adviceLog].Text, "the log"),
		"{buffers}", cmp.Or(own[adviceBuffers].Text, "net.ipv4.tcp_rmem and net.ipv4.tcp_wmem"),
	).Replace(r.always.Text)
	return joinPresent(a.text(r.always), a.text(cmp.Or(own[topic], r.otherwise)))
}

// onTimeout says how to raise a timeout to ms.
func (a advisor) onTimeout(topic string, ms float64) string {
	return strings.ReplaceAll(a.on(topic), "{ms}", strconv.FormatFloat(math.Ceil(ms), 'f', 0, 64))
}

// onWindow prefers the product's advice, which has the settings' bounds, to their bare names.
func (a advisor) onWindow(settings string) string {
	if own := catalog.Find(a.product).Advice[ReplicationWindow]; own.Cost != "" {
		return a.text(own)
	}
	return a.text(change("raise "+settings, "", remedies[ReplicationWindow].otherwise.Cost))
}

// text says how to follow advice: by raftrig's options, or on an existing cluster by a procedure.
func (a advisor) text(advice catalog.Advice) string {
	if advice.Text == "" {
		return ""
	}
	var options, cost, steps string
	switch {
	case a.existing:
		advice.Cost = cmp.Or(advice.Cost, "not stated")
		if advice.Steps != "" {
			steps = "follow " + catalog.Procedures + "#" + advice.Steps
		}
	case a.emulatedDisks && strings.HasPrefix(advice.Options, "DATA_DIR"): // which can only slow an emulated disk
		options = "DISK, SYNC_LATENCY"
	case a.tuned:
		options = strings.TrimPrefix(advice.Options, "PROFILE=tuned, or ")
	default:
		options = advice.Options
	}
	if advice.Cost != "" && advice.Cost != catalog.Free {
		cost = "cost: " + advice.Cost
	}
	if notes := joinPresent(options, cost); notes != "" {
		advice.Text += " (" + notes + ")"
	}
	return joinPresent(advice.Text, steps)
}

func joinPresent(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "; ")
}
