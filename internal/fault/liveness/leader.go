package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

// campaignTimeouts is how many election timeouts a follower usually needs to start an election.
const campaignTimeouts = 2

// keepsLeader checks that no follower deposed a healthy leader when it returned.
func (e *Evidence) keepsLeader() record.Property {
	if e.NoPreVote {
		return notChecked("the servers are not declared to use pre-vote")
	}
	if why := cmp.Or(e.unknownTimeout(), e.unknownTerm(), e.unknownIndex()); why != "" {
		return notChecked("%s", why)
	}
	var result record.Property
	returns := 0
	for _, s := range e.Steps {
		if x := e.afterReturn(s); x.Result == record.Passed {
			returns++
		} else {
			result = worse(result, x)
		}
	}
	if returns == 0 {
		return worse(result, coded(unexercised, notChecked("no follower returned to an undisturbed leader after %d election timeouts", campaignTimeouts)))
	}
	return worse(result, passed("no returning follower forced an election; returns checked: %d", returns))
}

// afterReturn judges the end of a step. It returns the zero value unless that brought followers
// back to a leader with a healthy majority.
func (e *Evidence) afterReturn(s Step) (none record.Property) {
	campaign := campaignTimeouts * e.Timeout
	if s.Certain.length() < campaign || s.To >= e.End {
		return none
	}
	before := Span{s.Certain.To - campaign, s.Certain.To}
	majority := e.majority(before)
	leader, term := e.steadyLeader(majority, before)
	away := slices.DeleteFunc(e.votersAt(s.To), func(id int) bool { return !s.separates(id, leader) })
	if leader == 0 || len(away) == 0 || e.damage(away, s.To) != "" {
		return none
	}
	after := Span{before.To, min(e.End, s.To+min(s.length(), maxBackoff)+campaign)}
	for _, other := range e.Steps {
		// A transfer skips pre-vote, and its message may have waited for the follower.
		if other.overlaps(Span{s.From - campaign, s.To}) && (other.Kind == fault.Transfer || other.Kind.ChangesMembers()) {
			return none
		}
		if other.Span != s.Span && other.overlaps(after) && other.disturbs(slices.Concat(majority, away)) {
			after.To = other.From
		}
	}
	polls := e.Polls[leader].within(Span{before.From, after.To}).replies()
	i := slices.IndexFunc(polls, func(p Poll) bool { return !p.Leads || p.Term != term })
	if i < 0 {
		if slices.ContainsFunc(away, func(id int) bool { return !e.rejoined(id, term, after) }) {
			return none
		}
		return passed("")
	}
	// A starved leader may answer again only when its successor has long been committing.
	led, lost := polls[max(0, i-1)].From, polls[i].To
	text := fmt.Sprintf("node %d lost its leadership of term %d, %.1f s after the end of %q", leader, term, (lost - after.From).Seconds(), s.Line)
	for _, id := range away {
		if why := e.unknownMember(id, before); why != "" {
			return notChecked("%s: %s", why, text)
		}
		if raised := e.campaignedAlone(id, s); raised > term {
			return failed("%s: node %d had raised its term to %d while isolated, which pre-vote prevents", text, id, raised)
		}
	}
	// A follower that left during an election may have won a pre-vote, and with it a higher term.
	if first, since := e.steadyLeader(majority, Span{s.From - e.Timeout, before.To}); first == leader && since == term &&
		e.committing(Span{s.From - e.Timeout, s.Certain.From}) && e.committing(Span{led - campaign, lost}) {
		return failed("%s, although it was committing writes", text)
	}
	return notChecked("the leader may have stalled: %s", text)
}

// steadyLeader returns the one of the nodes that led throughout a period, and its term, or 0.
func (e *Evidence) steadyLeader(nodes []int, span Span) (leader int, term uint64) {
	for _, id := range nodes {
		polls := e.Polls[id].within(span).replies()
		if len(polls) == 0 {
			continue
		}
		state := polls[0].State
		if term != 0 && state.Term != term || slices.ContainsFunc(polls, func(p Poll) bool { return p.Term != state.Term || p.Leads != state.Leads }) {
			return 0, 0
		}
		if term = state.Term; state.Leads {
			leader = id
		}
	}
	return leader, term
}

// rejoined reports whether a node applied entries in the leader's term during a period.
func (e *Evidence) rejoined(node int, term uint64, span Span) bool {
	polls := e.Polls[node].within(span).replies()
	return polls.lastProgress() > 0 && polls[len(polls)-1].Term == term
}

// campaignedAlone returns the term that a node reached without contact to a majority, or 0.
// Votes that arrived just before the step can explain one increment, unless it came much later.
func (e *Evidence) campaignedAlone(node int, s Step) uint64 {
	polls := e.Polls[node].within(s.Certain).replies()
	if len(polls) == 0 || !e.separated(node, e.majority(Span{s.Certain.To - 1, s.Certain.To}), s.Certain) {
		return 0
	}
	first, last := polls[0].Term, polls[len(polls)-1].Term
	later := polls
	for len(later) > 0 && outside(Span{s.Certain.From, later[0].From}, e.CPU.starvation([]int{node})) < e.Timeout {
		later = later[1:]
	}
	if first > 0 && (last > first+1 || len(later) > 0 && last > later[0].Term) {
		return last
	}
	return 0
}

// committing reports whether, at each instant of a period, a write from the last half election
// timeout had been acknowledged. A majority then heard from its leader too often for any
// timer to expire, however busy the host was.
func (e *Evidence) committing(span Span) bool {
	var until time.Duration
	for w := range e.Writes {
		if w.To > max(until, span.From) || until >= span.To {
			break
		}
		if w.Acknowledged {
			until = max(until, w.From+e.Timeout/2)
		}
	}
	return until >= span.To
}
