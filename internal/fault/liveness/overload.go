package liveness

import (
	"slices"
	"time"

	"raftrig/internal/fault"
)

// overload explains why the load alone may have kept the nodes from making progress in a period, or
// returns "". Raft requires that replication takes much less than the election timeout.
func (e *Evidence) overload(nodes []int, stall Span) string {
	if e.idle(nodes, stall) {
		return ""
	}
	first, before := e.End, stall.To
	for _, s := range e.Steps {
		if s.Kind == fault.Spike && s.From < before && !e.keptUp(Span{s.To, before}) {
			return "a spike may have overloaded the cluster"
		}
		if s.Line != "" {
			first = min(first, s.From)
		}
	}
	var all, prompt int
	for w := range e.load() {
		// A write that the first fault caught in flight proves nothing.
		if w.To <= first || w.From+e.Timeout <= first {
			if all++; w.Acknowledged && w.length() <= e.Timeout {
				prompt++
			}
		}
	}
	switch {
	case e.sustained(Span{first, before}):
	case all == 0:
		return "no write preceded the first fault, so overload cannot be ruled out"
	case 10*prompt < 9*all:
		return "the cluster was overloaded before the first fault"
	}
	return ""
}

// keptUp reports whether a write of a period was acknowledged promptly, so that no backlog was left.
func (e *Evidence) keptUp(s Span) bool {
	for w := range e.load() {
		if w.Acknowledged && s.From <= w.From && w.To < s.To && w.length() <= e.Timeout {
			return true
		}
	}
	return false
}

// sustained reports whether, at some time in a period, all writes of several election timeouts
// were acknowledged promptly. The moment before the first fault may just have been a busy one.
func (e *Evidence) sustained(s Span) bool {
	const timeouts = 3
	var since time.Duration
	var count int
	for w := range e.load() {
		if !s.covers(w.Span) || !w.Acknowledged || w.length() > e.Timeout/2 {
			count = 0
		} else if count++; count == 1 {
			since = w.To
		} else if count >= minWrites && w.From-since >= timeouts*e.Timeout {
			return true
		}
	}
	return false
}

// idle reports whether each of the nodes slept for most of the time in which it could have run.
func (e *Evidence) idle(nodes []int, s Span) bool {
	return !e.SlowIO && e.CPU.covers(nodes, s) && !slices.ContainsFunc(nodes, func(node int) bool {
		measured, ran := e.CPU.total(node, s)
		return 4*ran >= measured-e.CPU.Starved([]int{node}, s)
	})
}
