package sizing

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/results"
	"raftrig/record"
)

// outage is the loss of a zone, or of a node in a cluster without several zones.
type outage struct {
	name  string
	nodes []int
	// voters is how many are lost, and slowness the sum of the round trips and syncs among the others.
	voters   int
	slowness time.Duration
}

// worstOutage is the one that takes most voters, and among those leaves the slowest nodes.
func worstOutage(r *record.Run) outage {
	zoneOf := func(n record.Node) string {
		return cmp.Or(cmp.Or(r.Conditions, new(record.Conditions)).ZoneOf(n.ID), n.Zone)
	}
	zoned := len(results.Distinct(r.Cluster.Nodes, zoneOf)) > 1
	var all []outage
	for _, n := range r.Cluster.Nodes {
		name := fmt.Sprint("node ", n.ID)
		if zoned && zoneOf(n) != "" {
			name = "zone " + zoneOf(n)
		}
		i := slices.IndexFunc(all, func(o outage) bool { return o.name == name })
		if i < 0 {
			i, all = len(all), append(all, outage{name: name})
		}
		all[i].nodes = append(all[i].nodes, n.ID)
	}
	for i, o := range all {
		left := results.Where(r.Cluster.Voters(), func(id int) bool { return !slices.Contains(o.nodes, id) })
		all[i].voters, all[i].slowness = len(r.Cluster.Voters())-len(left), slowness(r, left)
	}
	return slices.MaxFunc(all, func(a, b outage) int { return cmp.Or(a.voters-b.voters, cmp.Compare(a.slowness, b.slowness)) })
}

func slowness(r *record.Run, voters []int) (sum time.Duration) {
	for _, from := range voters {
		for _, to := range voters {
			if c := r.Conditions; c != nil {
				sum += c.RTT(from, to) + c.Sync(to)
			} else if r.Cluster.Node(from).Host != nil { // on one host, the differences are chance
				sum += time.Duration(r.Cluster.RoundTripUS(from, to)) * time.Microsecond
			}
		}
	}
	return sum
}

func (o outage) leavesQuorum(r *record.Run) bool { return 2*o.voters < len(r.Cluster.Voters()) }
