package run

import (
	"context"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"raftrig/internal/host/cpuidle"
	"raftrig/internal/host/cputime"
	"raftrig/loadgen"
	"raftrig/record"
)

// The two ends of the measured window, as indexes.
const (
	opening = iota
	closing
)

// hostUsage reads the counters of the run's hosts at both ends of the measured window. Its members
// are numbered as in record.HostShare: 0 is this client, and a node has its own number.
type hostUsage struct {
	hosts    nodeHosts
	runsHere func(node int) bool
	members  []int        // this client and the nodes that answer
	isLocal  map[int]bool // by member

	remote   [2]func() map[int]cputime.Counters // each waits for the fleet's answer
	requests [2]cputime.Request                 // known when that has come
	clients  map[int][2]cputime.Counters        // of the further clients, by member

	mu         sync.Mutex
	localHost  localHost
	local      [2]cputime.Counters
	ended      cputime.Counters // what local servers had used that have ended since
	peakMemory map[int]int64    // by node
}

// localHost reads this host's counters at the ends of the window, and watches for bursts of other
// work in between.
type localHost struct{ bursts func() *record.Bursts }

func (h *localHost) read(product string, end int) cputime.Counters {
	var bursts *record.Bursts
	if h.bursts != nil {
		bursts = h.bursts()
	}
	c := cputime.Read(product, os.Getpid())
	c.Bursts = bursts
	if end == opening {
		h.bursts = c.WatchBursts()
	}
	return c
}

// newHostUsage follows this client's host, and those of the nodes that have answered.
func newHostUsage(hosts nodeHosts, conn *connection, nodes []loadgen.NodeStatus) *hostUsage {
	u := &hostUsage{
		hosts: hosts, members: []int{0}, isLocal: map[int]bool{0: true},
		runsHere: func(node int) bool { return conn.target.RunsHere(conn.hosts[node-1]) },
		clients:  map[int][2]cputime.Counters{}, peakMemory: map[int]int64{},
	}
	for _, n := range nodes {
		if n.Err == nil {
			u.addNode(n.Node)
		}
	}
	return u
}

func (u *hostUsage) observer() observer {
	return observer{windowOpens: func() { u.read(opening) }, windowCloses: func() { u.read(closing) }}
}

func (u *hostUsage) addNode(node int) {
	u.members = append(u.members, node)
	u.isLocal[node] = !u.hosts.remote() && u.runsHere(node)
}

// addClient takes the readings that another client has made of its own host.
func (u *hostUsage) addClient(member int, readings [2]cputime.Counters) { u.clients[member] = readings }

// read takes the reading at one end of the window. It does not wait for a fleet's hosts.
func (u *hostUsage) read(end int) {
	if u.hosts.remote() {
		answer := make(chan map[int]cputime.Counters, 1)
		go func() {
			sent := time.Now()
			counters := u.hosts.remoteCounters(context.Background())
			u.requests[end] = cputime.Request{Sent: sent, Answered: time.Now()}
			answer <- counters
		}()
		u.remote[end] = sync.OnceValue(func() map[int]cputime.Counters { return <-answer })
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.local[end] = u.localHost.read(u.hosts.product, end).With(u.ended)
}

// saveServers remembers what the local servers have used, because a process that ends takes its
// counters with it.
func (u *hostUsage) saveServers() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ended = cputime.ReadWithoutTraffic(u.hosts.product, os.Getpid()).With(u.ended)
	u.notePeaks(u.ended)
	u.ended.ThrottledS, u.ended.Restrictions = 0, nil // the script has caused those
}

// notePeaks keeps the servers' peak memory, which a restart resets.
func (u *hostUsage) notePeaks(c cputime.Counters) {
	for id, s := range c.Servers {
		u.peakMemory[id] = max(u.peakMemory[id], s.PeakMemoryBytes+max(0, s.TmpfsBytes))
	}
}

// remoteReadings returns both readings of a fleet's hosts, by node.
func (u *hostUsage) remoteReadings() (both [2]map[int]cputime.Counters) {
	for end, answer := range u.remote {
		if answer != nil {
			both[end] = answer()
		}
	}
	return both
}

// largestGrowth returns the node whose anonymous memory grew most in the window, or 0.
func (u *hostUsage) largestGrowth() (node int, bytes int64) {
	remote := u.remoteReadings()
	for _, m := range u.members {
		from, to := remote[opening][m].Servers[m], remote[closing][m].Servers[m]
		if u.isLocal[m] {
			from, to = u.local[opening].Servers[m], u.local[closing].Servers[m]
		}
		if grown := to.AnonymousBytes - from.AnonymousBytes; from.AnonymousBytes > 0 && from.Leads == to.Leads && grown > bytes {
			node, bytes = m, grown
		}
	}
	return node, bytes
}

// readings returns a member's two readings, placed in the run's window.
func (u *hostUsage) readings(member int, run *record.Run) [2]cputime.Counters {
	if u.isLocal[member] {
		return placeLocal(u.local, run)
	}
	remote := u.remoteReadings()
	both := [2]cputime.Counters{remote[opening][member], remote[closing][member]}
	switch boot := both[opening].Boot; {
	case boot != "" && boot == both[closing].Boot:
		cputime.Place(&both, cputime.Taken(both, u.requests), run)
	case u.hosts.remote() && len(run.Faults) == 0: // its host did not answer
		both[opening].LateS = run.MeasuredS
	}
	return both
}

// placeLocal places two readings of this host in a run's window.
func placeLocal(both [2]cputime.Counters, run *record.Run) [2]cputime.Counters {
	cputime.Place(&both, [2]time.Time{both[opening].Taken(), both[closing].Taken()}, run)
	return both
}

// record records where each host's CPU time went in the window, and what each node cost.
func (u *hostUsage) record(run *record.Run) {
	members, readings := slices.Clone(u.members), maps.Clone(u.clients)
	byMember := [2]map[int]cputime.Counters{{}, {}}
	for _, m := range u.members {
		readings[m] = u.readings(m, run)
		for end, c := range readings[m] {
			byMember[end][m] = c
			u.notePeaks(c)
		}
	}
	nodes := run.Cluster.All()
	cputime.Costs(nodes, byMember[opening], byMember[closing])
	for _, n := range nodes {
		n.PeakMemoryBytes = u.peakMemory[n.ID]
		if n.Cost != nil {
			n.Cost.Probed = run.Script != ""
		}
		*run.Cluster.Node(n.ID) = n
	}
	for _, m := range slices.Backward(slices.Sorted(maps.Keys(u.clients))) {
		members = append(members, m)
	}
	var inOrder [2][]cputime.Counters
	for _, m := range members {
		for end, c := range readings[m] {
			inOrder[end] = append(inOrder[end], c)
		}
	}
	run.Hosts = cputime.Shares(members, inOrder[opening], inOrder[closing])
	for _, m := range members {
		cputime.Cover(run, m, readings[m])
	}
	if run.Knobs.Idle == cpuidle.Polling {
		cputime.WithholdSampled(run.Hosts)
	}
}
