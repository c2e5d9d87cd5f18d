package evidence

import (
	"slices"

	"raftrig/record"
)

// Events are the changes of the nodes' status that the client noticed during the window.
type Events struct{ all []record.Event }

// WentDown reports whether the client lost a node within a period.
func (es Events) WentDown(node int, p Period) bool {
	return slices.ContainsFunc(es.all, func(e record.Event) bool {
		return e.Kind == record.Down && e.Node == node && e.AtS >= p.From && e.AtS <= p.To
	})
}

// claims returns the new leaders whose term is known.
func (es Events) claims() (claims []Term) {
	for _, e := range es.all {
		if e.Kind == record.Leads && e.Term > 0 {
			claims = append(claims, Term{e.AtS, e.Node, float64(e.Term)})
		}
	}
	return claims
}

// snapshots returns the periods in which a node took a snapshot or compacted its log. The client
// notices that only at its next poll.
func (es Events) snapshots(node int) (periods []Period) {
	for _, e := range es.all {
		if e.Node == node && (e.Kind == record.Snapshot || e.Kind == record.LogCut) {
			periods = append(periods, Period{e.AtS - (pollInterval + PollSlack), e.AtS})
		}
	}
	return periods
}
