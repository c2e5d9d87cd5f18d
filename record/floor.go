package record

import (
	"cmp"
	"slices"
	"time"
)

// Floor is the least mean time in which these voters can commit a write: the round trip to the
// fastest quorum plus one sync if synced, and the client's round trip to the leader. Jitter lowers
// it, because the quorum consists of whichever followers are fastest at the moment.
func (c Conditions) Floor(leader int, voters []int, synced bool) time.Duration {
	if len(voters) == 0 || leader == 0 {
		return 0
	}
	var acks []ack
	for _, node := range voters {
		rtt := c.RTT(leader, node)
		a := ack{rtt, min(rtt, microseconds(c.JitterUS))}
		if synced {
			a.mean += c.Sync(node)
		}
		acks = append(acks, a)
	}
	return quorumTime(acks) + c.RTT(cmp.Or(c.ClientAt, leader), leader)
}

// ack is the time until the leader knows that a voter has stored a write. Each direction adds
// uniform jitter, so the distribution is triangular.
type ack struct{ mean, jitter time.Duration }

// within is the probability that it takes at most t.
func (a ack) within(t time.Duration) float64 {
	x := max(-1, min(1, float64(t-a.mean)/float64(max(1, a.jitter))))
	return 0.5 + x - x*max(x, -x)/2
}

// quorumTime is the mean time until a majority has acknowledged.
func quorumTime(acks []ack) time.Duration {
	slices.SortFunc(acks, func(a, b ack) int { return cmp.Compare(a.mean, b.mean) })
	minority := len(acks) / 2
	jitter := slices.MaxFunc(acks, func(a, b ack) int { return cmp.Compare(a.jitter, b.jitter) }).jitter
	if jitter <= 0 {
		return acks[minority].mean
	}
	// The mean is the integral of the probability that only a minority has.
	const steps = 200
	from, step, waiting := acks[minority].mean-jitter, 2*jitter/steps, 0.0
	for i := range time.Duration(steps) {
		atMost := slices.Repeat([]float64{1}, minority+1) // by the number of acknowledgements
		for _, a := range acks {
			p, fewer := a.within(from+i*step+step/2), 0.0
			for n, was := range atMost {
				atMost[n], fewer = (1-p)*was+p*fewer, was
			}
		}
		waiting += atMost[minority]
	}
	return (from + time.Duration(waiting*float64(step))).Round(time.Microsecond)
}

// Floor is Conditions.Floor for the run's leader and voters, plus APPLY. Round trips and syncs that were not
// emulated count as they were measured. It is 0 on loopback, if the leader changed, and if a
// fleet lacks a measurement. With several Raft groups, it is that of the best placed leader.
func (r *Run) Floor() time.Duration { return r.atBestLeader(r.floorAt) }

// atBestLeader returns the least floor among the run's leaders, or 0 if its only leader changed.
func (r *Run) atBestLeader(floorAt func(leader int) time.Duration) time.Duration {
	var floors []time.Duration
	for _, id := range r.Cluster.Voters() {
		if r.Grouped() {
			floors = append(floors, floorAt(id))
		}
	}
	switch leader := r.Cluster.LeaderBefore; {
	case floors != nil:
		return slices.Min(floors)
	case leader == 0 || leader != r.Cluster.LeaderAfter:
		return 0
	default:
		return floorAt(leader)
	}
}

func (r *Run) floorAt(leader int) time.Duration {
	commit := r.commitAt(leader)
	if commit == 0 {
		return 0
	}
	return commit + r.Cluster.Apply()
}

func (r *Run) commitAt(leader int) time.Duration {
	c := r.Cluster
	c.LeaderBefore = leader
	if r.Conditions != nil {
		emulated := *r.Conditions
		if d := c.Disk(); d != nil && len(emulated.SyncUS) == 0 { // the nodes share a host
			emulated.SyncUS = []float64{d.P50US}
		}
		return emulated.Floor(leader, c.Voters(), c.Durable == Synced)
	}
	var acks []ack
	for _, id := range c.Voters() {
		us, disk := c.RoundTripUS(leader, id), c.Node(id).Disk
		if us == 0 && id != leader || c.Durable == Synced && disk == nil {
			return 0
		} else if c.Durable == Synced {
			us += disk.P50US
		}
		acks = append(acks, ack{mean: microseconds(us)})
	}
	if acks == nil || !c.distributed() {
		return 0
	}
	return quorumTime(acks) + r.clientTrip(leader)
}

// distributed reports whether the nodes have a network between them. A fleet of the user's
// own hosts may have the default topology.
func (c Cluster) distributed() bool {
	return c.Topology != "" && c.Topology != "local" || slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Host != nil })
}

// RoundTripUS is the measured round trip between two nodes: the median of node-rtt, or else the
// shortest that the first node's TCP connections have seen. It is 0 if unknown.
func (c Cluster) RoundTripUS(from, to int) (us float64) {
	for i := 0; c.RTT != nil && i < len(c.RTT.Pairs); i++ {
		if p := c.RTT.Pairs[i]; p.From == from && p.To == to || us == 0 && p.From == to && p.To == from {
			us = cmp.Or(p.P50US, us)
		}
	}
	if n := c.Node(from); us == 0 && n != nil && to >= 1 && to <= len(n.MinRTTUS) {
		return n.MinRTTUS[to-1]
	}
	return us
}
