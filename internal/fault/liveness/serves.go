package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftrig/record"
)

// minWrites is how many writes an outage must have affected.
const minWrites = 10

// period is a time in which a majority had to serve.
type period struct {
	Span
	majority []int
}

// serves checks that every healthy majority acknowledged writes within the bound.
func (e *Evidence) serves() record.Property {
	var result record.Property
	var served, degraded int
	for _, p := range e.periods() {
		last := p.From
		for w := range e.Writes {
			if w.Acknowledged && p.From <= w.To && w.To <= p.To {
				if w.To-last > e.bound() {
					result = worse(result, e.outage(p, Span{last, w.To}))
				}
				last = w.To
			}
		}
		result = worse(result, e.outage(p, Span{last, p.To}))
		if last > p.From && p.From > 0 {
			if served++; len(p.majority) < len(e.votersAt(p.From)) {
				degraded++
			}
		}
	}
	if served == 0 {
		return worse(result, coded(unexercised, notChecked("no healthy majority was under load for long enough after a fault")))
	}
	return worse(result, passed("within %s; periods checked: %d, with a minority down: %d", e.boundText(), served, degraded))
}

func (e *Evidence) boundText() string {
	if e.AssumedTimeout {
		return e.bound().String()
	}
	return fmt.Sprintf("%.0f election timeouts (%v)", float64(e.bound())/float64(e.Timeout), e.bound())
}

// outage judges a part of a period in which no write was acknowledged. It returns the zero
// value if that is within the bound.
func (e *Evidence) outage(p period, gap Span) record.Property {
	counted := Span{max(gap.From, e.retried(p.majority, p.From)), gap.To}
	if counted.length() <= e.bound() {
		return record.Property{}
	}
	what := fmt.Sprintf("acknowledged no write for %.1f s from %.1f s", gap.length().Seconds(), gap.From.Seconds())
	offered := 0
	for w := range e.Writes {
		if counted.From <= w.From && w.From < counted.To {
			offered++
		}
	}
	if offered < minWrites {
		return notChecked("the load has too few writes")
	}
	if why := e.unknownQuorum(p.majority, counted); why != "" {
		return excused(why, fmt.Sprintf("nodes %v %s", p.majority, what))
	}
	text := fmt.Sprintf("nodes %v were a connected majority, but %s", p.majority, what)
	if why := cmp.Or(e.damage(p.majority, gap.To), e.unknownTimeout()); why != "" {
		return excused(why, text)
	}
	why := e.slowness(p.majority, counted)
	switch {
	case why == "":
		return failed("%s; the limit is %s", text, e.boundText())
	case e.starved(p.majority, counted) && e.keptUp(Span{gap.To, Forever}):
		return coded(starvedOutage, notChecked("other processes starved the nodes or the client: %s", text))
	}
	return excused(why, text)
}

// slowness explains why a majority may only have been slow during an outage, or returns "".
func (e *Evidence) slowness(majority []int, outage Span) string {
	if why := e.overload(majority, outage); why != "" {
		return why
	}
	// Only the time before the outage began to end counts, and there no node may have progressed.
	outage.To -= e.Timeout
	for _, node := range majority {
		outage.From = max(outage.From, e.Polls[node].within(outage).lastProgress())
	}
	switch {
	case outage.length() < e.bound():
		return "the nodes may have been working off a backlog"
	case e.unknownIndex() != "":
		return e.unknownIndex() + ", and may have been working off a backlog"
	case !e.hadTime(majority, majority, outage):
		return "a node or the client was unresponsive"
	}
	return ""
}

// excusedOutage is the record.Property.Code of an outage that is not held against the product.
const excusedOutage = "excused-outage"

// starvedOutage is the code of one that leaves no doubt, because the host explains it and it has ended.
const starvedOutage = "starved-outage"

func excused(why, outage string) record.Property {
	return coded(excusedOutage, notChecked("%s: %s", why, outage))
}

// ExcusedOutage describes an outage beyond the limit that was not held against the product, or
// returns "".
func ExcusedOutage(p record.Proof) string {
	if p.Serves.Code == excusedOutage {
		return p.Serves.Text
	}
	return ""
}

// periods divides the load at the steps, and returns the parts that had a healthy majority and a load.
func (e *Evidence) periods() (all []period) {
	edges := []time.Duration{0, e.End}
	for _, s := range e.Steps {
		edges = append(edges, s.From, s.To, s.Certain.From, s.Certain.To)
	}
	for _, idle := range e.idlePeriods {
		edges = append(edges, idle.From, idle.To)
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	for i := 1; i < len(edges) && edges[i] <= e.End; i++ {
		span := Span{edges[i-1], edges[i]}
		if majority := e.majority(span); majority != nil && !slices.ContainsFunc(e.idlePeriods, span.overlaps) {
			all = append(all, period{span, majority})
		}
	}
	return all
}

// majority returns a quorum that no fault disturbs during a period and that the other voters
// cannot reach, or nil. A voter that is slow or partly connected can remain an ineffective
// leader or keep forcing elections, so Raft promises no progress beside it.
func (e *Evidence) majority(span Span) []int {
	voters := e.votersAt(span.From)
	for _, member := range voters {
		group := slices.DeleteFunc(slices.Clone(voters), func(id int) bool { return e.separated(id, []int{member}, span) })
		disturbs := func(s Step) bool { return s.overlaps(span) && s.disturbs(group) }
		meddles := func(id int) bool { return !slices.Contains(group, id) && !e.separated(id, group, span) }
		if 2*len(group) > len(voters) && !slices.ContainsFunc(e.Steps, disturbs) && !slices.ContainsFunc(voters, meddles) {
			return group
		}
	}
	return nil
}

// separated reports whether a node had no contact with any of a group throughout a period.
func (e *Evidence) separated(node int, group []int, span Span) bool {
	for _, peer := range group {
		if !slices.ContainsFunc(e.Steps, func(s Step) bool { return s.Certain.covers(span) && s.separates(node, peer) }) {
			return false
		}
	}
	return true
}
