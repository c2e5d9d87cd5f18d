package record

import (
	"cmp"
	"slices"
	"time"
)

// ReadFloor is the least time in which the run's reads can be answered. It has no sync and no APPLY. Every read
// needs the client's round trip to the node that serves it, and a follower also asks the leader
// unless the read is local. Only a linearizable read must wait for a round trip to a quorum: a
// verify-leader read may accept answers that were already on their way.
//
// With several serving nodes it is that of the best placed one. It is 0 if no round trip is
// needed, and wherever Floor is unknown.
func (r *Run) ReadFloor() time.Duration {
	unsynced := *r
	unsynced.Cluster.Durable = Memory
	return r.atBestLeader(func(leader int) time.Duration {
		var quorum time.Duration
		if r.Knobs.Consistency == "linearizable" {
			write := unsynced.commitAt(leader)
			if write == 0 && r.Conditions == nil {
				return 0
			}
			quorum = write - r.clientTrip(leader)
		}
		var trips []time.Duration
		for _, node := range r.readServers(leader) {
			trip := r.clientTrip(node)
			if r.Knobs.Consistency != "local" {
				trip += r.nodeTrip(node, leader)
			}
			trips = append(trips, trip)
		}
		return slices.Min(trips) + quorum
	})
}

// readServers returns the nodes that READ_FROM selected, or else the leader.
func (r *Run) readServers(leader int) (nodes []int) {
	for _, x := range r.Readers {
		if x.Chosen {
			nodes = append(nodes, x.Node)
		}
	}
	if nodes == nil {
		return []int{leader}
	}
	return nodes
}

// clientTrip is the client's round trip to a node. A fleet's client is in the zone of its first node.
func (r *Run) clientTrip(node int) time.Duration {
	c := r.Cluster
	c.LeaderBefore = node
	switch {
	case r.Conditions != nil:
		return r.nodeTrip(cmp.Or(r.Conditions.ClientAt, node), node)
	case c.RemoteLeader() != nil:
		return r.nodeTrip(node, c.Nodes[0].ID)
	}
	return 0
}

// nodeTrip is the emulated round trip between two nodes, or on a fleet the measured one.
func (r *Run) nodeTrip(from, to int) time.Duration {
	switch {
	case r.Conditions != nil:
		return r.Conditions.RTT(from, to)
	case from != to && r.Cluster.distributed():
		return microseconds(r.Cluster.RoundTripUS(from, to))
	}
	return 0
}
