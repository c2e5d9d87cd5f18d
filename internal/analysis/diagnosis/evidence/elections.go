package evidence

import (
	"cmp"
	"math"
	"slices"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// Term is a Raft term that had a leader.
type Term struct {
	// SeenAt is when its leader was first seen to lead.
	SeenAt float64
	Leader int
	// Number is 0 if the servers report none.
	Number float64
}

// Elections is who led the cluster when.
type Elections struct {
	// Terms has one entry more than there were elections, or none if no leader was seen.
	Terms []Term
	// Before and After are what the cluster's status showed at the window's ends. Their leader is 0 if it showed none.
	Before, After Term
	// GroupChanges counts the groups whose leader or term changed, if there are several.
	GroupChanges int

	signals *Signals
	// configuredTimeout is the election timeout in the servers' settings.
	configuredTimeout float64
}

func findElections(o Observations) Elections {
	timeout, _ := time.ParseDuration(o.setup.Settings[record.ElectionTimeout]) // 0 if it is not set
	claims := slices.Concat([]Term{o.after}, reportedClaims(o.signals, o.nodes), o.events.claims())
	slices.SortStableFunc(claims, func(a, b Term) int { return cmp.Compare(a.SeenAt, b.SeenAt) })
	return Elections{
		Terms:  distinctTerms(slices.Insert(claims, 0, o.before), o.signals),
		Before: o.before, After: o.after, GroupChanges: o.groupChanges,
		signals: o.signals, configuredTimeout: timeout.Seconds(),
	}
}

// reportedClaims returns every reading in which a node said that it leads.
func reportedClaims(all *Signals, nodes []int) (claims []Term) {
	for _, n := range nodes {
		leads := all.Node(signals.Leads, n)
		for i, at := range leads.at {
			number := math.Round(all.Node(signals.Term, n).At(at))
			// Without term numbers, a claim that a node merely repeats yields to that of another.
			outdated := number == 0 && i > 0 && leads.values[i-1] > 0 && slices.ContainsFunc(nodes, func(other int) bool {
				return other != n && all.Node(signals.Leads, other).At(at) > 0
			})
			if leads.values[i] > 0 && !outdated {
				claims = append(claims, Term{at, n, number})
			}
		}
	}
	return claims
}

// distinctTerms keeps the first claim of each term. A deposed leader may still claim its old term,
// and an isolated candidate raises its own, so only a leader of a higher term counts.
func distinctTerms(claims []Term, all *Signals) (terms []Term) {
	var last Term
	for _, claim := range claims {
		numbered := claim.Number != 0 && last.Number != 0
		switch {
		case numbered && claim.Number <= last.Number:
		case !numbered && claim.Leader == last.Leader:
			last.Number = max(last.Number, claim.Number)
		case claim.Leader != 0:
			terms = append(terms, claim)
			last = claim
		}
	}
	// Without term numbers, only a counter shows that the same node was elected again.
	for p, changes := range all.Node(signals.LeaderChanges, last.Leader).Steps() {
		if changes > 0 && last.Number == 0 && p.From > last.SeenAt+all.interval {
			terms = append(terms, Term{SeenAt: p.To, Leader: last.Leader})
		}
	}
	return terms
}

// Occurred reports whether there was an election during the window.
func (e Elections) Occurred() bool { return len(e.Terms) > 1 }

// LeaderAt returns who led at a time. Before the first term that was seen, it is that term's leader.
func (e Elections) LeaderAt(at float64) (leader int) {
	for i, t := range e.Terms {
		if i == 0 || t.SeenAt <= at {
			leader = t.Leader
		}
	}
	return leader
}

// leaderOf returns who led in the middle of a period.
func (e Elections) leaderOf(p Period) int { return cmp.Or(e.LeaderAt((p.From+p.To)/2), e.After.Leader) }

// Timeout is a node's election timeout, or 0 if it is unknown.
func (e Elections) Timeout(node int) float64 {
	return cmp.Or(e.signals.Node(signals.ElectionTimeout, node).Last(), e.configuredTimeout)
}
