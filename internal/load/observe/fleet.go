package observe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/loadgen/host"
)

// maxEdgeSockets bounds an Edge. It keeps those that have sent most.
const maxEdgeSockets = 2000

// Edge is one reading of a fleet's host, taken as the window opens or closes.
type Edge struct {
	host.Counters
	Samples []signals.Sample `json:"samples,omitempty"`
	Sockets []socket         `json:"sockets,omitempty"`
	Missing []string         `json:"missing,omitempty"`
}

// ReadEdge reads this host.
func ReadEdge(product string) Edge {
	processes, nodes, conns := host.Processes(product), newServers(), new(sockets)
	defer nodes.close()
	defer conns.close()
	var out batch
	missing := conns.find(processes)
	nodes.adopt(processes)
	nodes.read(&out, 0)
	out = slices.DeleteFunc(out, func(s signals.Sample) bool {
		return s.Name == signals.Paused || s.Name == signals.PauseLongest || s.Name == signals.Stolen
	}) // it requires sampling
	slices.SortFunc(conns.all, func(a, b socket) int { return cmp.Compare(b.SentBytes, a.SentBytes) })
	return Edge{host.Read(product), out, conns.all[:min(len(conns.all), maxEdgeSockets)], missing}
}

// AddFleet adds the two readings of each node's host, of which the first was requested at asked.
// A source that reports the same signal every second is preferred. It must precede Stop.
func (w *Watch) AddFleet(c Cluster, asked time.Time, edges [2]map[int]Edge) {
	f := &feed{series: map[key]*series{}, continuous: true, edges: true}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.store.feeds = append(w.store.feeds, f)
	var nodes []int
	for _, n := range c.Nodes {
		if a, b := edges[0][n.Node], edges[1][n.Node]; len(a.Samples) > 0 && len(b.Samples) > 0 && a.Boot == b.Boot {
			nodes = append(nodes, n.Node)
		} else {
			f.miss(fmt.Sprintf("node %d's process and connections: its host did not report them at both ends of the window", n.Node))
		}
	}
	var earlier []socket
	all := links{}
	for which, of := range edges {
		var found []socket
		for _, node := range slices.Sorted(maps.Keys(of)) { // nodes that share a host report each other
			found = append(found, slices.DeleteFunc(slices.Clone(of[node].Sockets), func(s socket) bool { return s.Node != node })...)
		}
		var network batch
		earlier = c.identify(found, earlier)
		all.read(earlier, &network)
		for _, node := range nodes {
			e, first := of[node], edges[0][node]
			samples := slices.DeleteFunc(slices.Concat(e.Samples, []signals.Sample(network)), func(s signals.Sample) bool { return s.Node != node })
			if c.limitCores(samples); which == 1 {
				samples = f.continuing(samples, e.Servers[node].Leads != first.Servers[node].Leads)
			}
			w.store.add(f, asked.Sub(w.opens).Seconds()+e.AtS-first.AtS, samples, e.Missing)
		}
	}
}

// continuing drops the counters whose increase two readings cannot give: those of a node that has
// restarted, and a sum that has lost a thread.
func (f *feed) continuing(samples []signals.Sample, restarted bool) []signals.Sample {
	return slices.DeleteFunc(samples, func(x signals.Sample) bool {
		s := f.series[keyOf(x)]
		return s != nil && s.isCounter() && (restarted || x.Value < s.raw)
	})
}
