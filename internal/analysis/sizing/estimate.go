package sizing

import "math"

// Need is the amount of a resource that a node needs. A measured one has a range without width.
type Need struct {
	Value float64 `json:"value"`
	Low   float64 `json:"low"`
	High  float64 `json:"high"`
	// Limit is what a node has, or 0 if that is unknown.
	Limit float64 `json:"limit,omitempty"`
}

// Use is the part of the limit that is needed, or 0 without one.
func (n Need) Use() float64 {
	if n.Limit == 0 {
		return 0
	}
	return n.Value / n.Limit
}

func (n Need) plus(amount float64) Need {
	return Need{Value: n.Value + amount, Low: max(0, n.Low+amount), High: n.High + amount}
}

// noise widens both ends of an estimate's range, because runs of one load differ, and a busier host
// spends less CPU time on a request. It is about the largest error that the first trial found outside the range.
const noise = 0.25

// sample is a node's use of one resource under a share of the load.
type sample struct {
	// share is above 0, and below 1.
	share, total float64
	// idle and unbatched are parts of the total.
	idle, unbatched float64
}

// batched is the rest, whose cost per request depends on the rate.
func (s sample) batched() float64 { return max(0, s.total-s.idle-s.unbatched) }

// estimate extends a smaller and a larger share to the whole load, whose groups cost idle without requests.
//
// Batches grow with the rate, and two shares cannot show for how long. The value assumes that each doubling
// of the load multiplies the batched part by the same factor as the last one. The low end assumes that batches
// grow linearly, as under group commit, so that this part levels off. The high end assumes that nothing more is
// shared, as if the whole load ran in copies of the larger share.
func estimate(smaller, larger sample, idle float64) Need {
	factor := 1 / larger.share
	known := idle + min(larger.unbatched, max(0, larger.total-larger.idle))*factor
	steady, leveled := larger.batched()*factor, larger.batched()*factor
	if smaller.batched() > 0 && larger.batched() > 0 && smaller.share < larger.share {
		exponent := math.Log(larger.batched()/smaller.batched()) / math.Log(larger.share/smaller.share)
		steady = larger.batched() * math.Pow(factor, min(1, max(0, exponent)))
		// The requests that a unit of the resource serves are proportional to the size of a batch.
		batch := func(s sample) float64 { return s.share / s.batched() }
		leveled = min(steady, max(larger.batched(), 1/along(smaller, larger, batch)))
	}
	value := max(known+steady, larger.total)
	copies := max(larger.total*factor, along(smaller, larger, func(s sample) float64 { return s.total }))
	return Need{Value: value, Low: (1 - noise) * max(known+leveled, larger.total), High: (1 + noise) * max(value, copies)}
}

// along continues the line through a figure of two samples to the whole load. A falling line stays level.
func along(smaller, larger sample, figure func(sample) float64) float64 {
	if smaller.share >= larger.share {
		return figure(larger)
	}
	slope := (figure(larger) - figure(smaller)) / (larger.share - smaller.share)
	return figure(larger) + max(0, slope)*(1-larger.share)
}

// withOutage returns an estimate for the cluster with an outage, which changed the larger share's total to down.
// That change grows as the cost of the share's requests does, and the range moves in proportion to the total.
func withOutage(healthy Need, larger sample, down, idle float64) Need {
	growth, ratio := 1/larger.share, 1.0
	if requests := larger.total - larger.idle; requests > 0 {
		growth = max(1, min(growth, (healthy.Value-idle)/requests))
	}
	if larger.total > 0 {
		ratio = down / larger.total
	}
	value := max(down, healthy.Value+(down-larger.total)*growth)
	return Need{Value: value, Low: min(healthy.Low*ratio, (1-noise)*value), High: max(healthy.High*ratio, (1+noise)*value)}
}

// Parts are the terms of a need: Fixed + PerGroup x groups + PerRequest x requests per second. Both count
// the whole cluster's, because every node has a replica of every group.
type Parts struct {
	Fixed float64 `json:"fixed"`
	// PerGroup is nil if only one number of groups was measured. Fixed then includes those.
	PerGroup *float64 `json:"per_group,omitempty"`
	// PerRequest holds only near the load's rate per node and per group.
	PerRequest float64 `json:"per_request"`
}

// idleLine is what a node uses without requests.
type idleLine struct{ fixed, perGroup float64 }

func (l idleLine) at(groups int) float64 { return l.fixed + l.perGroup*float64(groups) }

// idleThrough returns the line through the usage with more groups that comes closest to that with
// fewer, without a negative term.
func idleThrough(fewer, more int, withFewer, withMore float64) idleLine {
	if fewer >= more {
		return idleLine{fixed: withMore}
	}
	perGroup := min(withMore/float64(more), max(0, (withMore-withFewer)/float64(more-fewer)))
	return idleLine{max(0, withMore-perGroup*float64(more)), perGroup}
}

// split divides a need into terms that add up to it. Requests can replace idle work such as heartbeats,
// so a need may be below the idle line. Its terms then shrink alike.
func (l idleLine) split(need float64, load Load) (fixed, perGroup, perRequest float64) {
	idle := l.at(load.Groups)
	if idle > need {
		return l.fixed * need / idle, l.perGroup * need / idle, 0
	}
	return l.fixed, l.perGroup, (need - idle) / float64(load.Rate)
}
