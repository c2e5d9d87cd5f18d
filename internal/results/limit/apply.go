package limit

import (
	"cmp"
	"math"

	"raftrig/record"
)

// A group applies one write after another, and APPLY is CPU time. No host therefore lets a group
// exceed 1/APPLY writes per second, and the knobs and the rate suffice to tell how near it is.

// BusiestGroup gets the most requests, because it has the first key under every distribution.
const BusiestGroup = 0

// atApplyLimit is the share of the time from which applying leaves nothing to gain.
const atApplyLimit = 0.9

// ApplyFull reports whether a run reached the most that APPLY allows its busiest group, or the one
// thread on which a node applies all of its groups.
func ApplyFull(r *record.Run) bool {
	coresPerNode := r.Throughput() * (1 - r.Knobs.Reads) * r.Cluster.Apply().Seconds()
	if coresPerNode < atApplyLimit {
		return false
	}
	return coresPerNode*BusiestGroupShare(r.Knobs) >= atApplyLimit || threadFull(r) && !hostFull(r)
}

// hostFull reports whether a host's CPU was nearly exhausted, whatever its single threads did.
func hostFull(r *record.Run) bool {
	limited, _ := (&record.Run{Hosts: r.Hosts}).CPULimited()
	return limited
}

// BusiestGroupShare is the share of the requests whose keys belong to BusiestGroup.
func BusiestGroupShare(k record.Knobs) float64 {
	if k.Groups <= 1 {
		return 1
	}
	groups, active := int64(k.Groups), int64(cmp.Or(k.ActiveGroups, k.Groups))
	// The load has only the active groups' keys, and deals them to those groups in turn.
	keys := max(k.Keys, groups)
	keys = keys/groups*active + min(keys%groups, active)
	own := (keys + active - 1) / active
	if k.KeyDist != "zipf" {
		return float64(own) / float64(keys)
	}
	return zipfWeight(own, active) / zipfWeight(keys, 1)
}

// zipfWeight sums the weights of count keys that lie stride apart, from the hottest.
func zipfWeight(count, stride int64) (sum float64) {
	// Beyond the first keys, the integral of the weights is within a millionth of their sum.
	const exponent, summed = 1.01, 1000
	rank := func(i float64) float64 { return 1 + i*float64(stride) }
	for i := range min(count, summed) {
		sum += math.Pow(rank(float64(i)), -exponent)
	}
	if count <= summed {
		return sum
	}
	integral := func(i float64) float64 { return math.Pow(rank(i), 1-exponent) / (1 - exponent) / float64(stride) }
	return sum + integral(float64(count)-0.5) - integral(summed-0.5)
}
