package liveness

import (
	"cmp"
	"slices"
	"time"
)

// Usage is how a node's processes were scheduled during a period in which they existed.
type Usage struct {
	Span
	// Ran is their CPU time, and Starved the part of the period that they lost to other processes.
	Ran, Starved time.Duration
}

// CPU has the usage of each node, in order. Node 0 is the client.
type CPU map[int][]Usage

// Starved returns how much of a period was lost by whichever of the nodes was worst off.
func (c CPU) Starved(nodes []int, s Span) time.Duration {
	return max(0, s.length()) - outside(s, c.starvation(nodes))
}

func (c CPU) starvation(nodes []int) (lost []Span) {
	for _, node := range nodes {
		for _, u := range c[node] {
			lost = append(lost, Span{u.To - u.Starved, u.To})
		}
	}
	return lost
}

// total returns for how much of a period a node was measured, and its CPU time then.
func (c CPU) total(node int, s Span) (measured, ran time.Duration) {
	for _, u := range c[node] {
		if u.overlaps(s) {
			measured, ran = measured+min(u.To, s.To)-max(u.From, s.From), ran+u.Ran
		}
	}
	return measured, ran
}

// covers reports whether each of the nodes had a process, and was measured, for most of a period.
func (c CPU) covers(nodes []int, s Span) bool {
	return !slices.ContainsFunc(nodes, func(node int) bool {
		measured, _ := c.total(node, s)
		return measured <= max(0, s.length()*3/4)
	})
}

// outside returns how much of a period none of the others covers. It sorts them.
func outside(s Span, others []Span) (total time.Duration) {
	slices.SortFunc(others, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	for _, u := range others {
		total += max(0, min(u.From, s.To)-s.From)
		s.From = max(s.From, u.To)
	}
	return total + max(0, s.length())
}

// unresponsive returns the parts of a period in which the client or one of the nodes may not have run.
func (e *Evidence) unresponsive(nodes []int, s Span) []Span {
	unknown := slices.Clone(e.Stalls)
	for _, node := range nodes {
		polls, known := e.Polls[node].within(s), s.From
		for i := 1; i < len(polls); i++ {
			if a, b := polls[i-1], polls[i]; (a.Responds || a.Empty) && (b.Responds || b.Empty) && b.From-a.From <= maxPollGap+e.Margin {
				unknown, known = append(unknown, Span{known, a.From}), b.From
			}
		}
		unknown = append(unknown, Span{known, s.To})
	}
	return unknown
}

// hadTime reports whether some nodes responded for most of a period, because a host that keeps
// stalling can make every election fail, and for the bound while no node of a group was starved.
func (e *Evidence) hadTime(responding, group []int, s Span) bool {
	// After the load, polls are more patient, and that time alone may be enough.
	if s.From < e.End && e.End < s.To && e.hadTime(responding, group, Span{e.End, s.To}) {
		return true
	}
	unknown := e.unresponsive(responding, s)
	return outside(s, unknown) >= s.length()*3/4 && outside(s, append(unknown, e.CPU.starvation(group)...)) >= e.bound()
}

// starved reports whether other processes took much of a period from the nodes or the client.
func (e *Evidence) starved(nodes []int, s Span) bool {
	return e.CPU.Starved(append([]int{0}, nodes...), s) > s.length()/4
}
