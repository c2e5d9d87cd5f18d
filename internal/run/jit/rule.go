// Package jit warms up servers that compile their code while they run, and judges whether a
// run measured them warm. docs/warmup.md has the rules and their reasons.
//
// Compilation time is the larger of two counters in a node's status: the JVM's total compilation
// time, and the time for which its compiler threads ran or waited for a CPU. Both include waiting,
// because on a busy host a compiler with a long queue gets little CPU time. The second also covers a
// compilation that has not ended.
//
// The client reconnects every 5 s, because the first new connection can invalidate compiled
// code. A product whose servers start slowly declares that time as COLD in its Makefile. Unless
// WARMUP is set, a comparison's fixed warm-up on a fresh cluster is at least that long.
package jit

import (
	"fmt"
	"slices"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// Window is how long every compiler must have been quiet under load.
	Window = 20 * time.Second
	// quietShare of the time may go into compilation, including its waits for a CPU.
	quietShare = 0.05
	// relapseShare of a measured window means that a compiler has a queue again.
	relapseShare = 0.25
	// minRequests is HotSpot's Tier4CompileThreshold. Before it, a compiler may be quiet only
	// because the request path has not qualified yet.
	minRequests = 15_000
)

// Present reports whether a node has a JIT compiler.
func Present(nodes []loadgen.NodeStatus) bool {
	return slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.JIT != nil })
}

// Disabled names a node that no warm-up can bring to full speed, or returns "".
func Disabled(nodes []loadgen.NodeStatus) string {
	for _, n := range nodes {
		if n.JIT != nil && !n.JIT.Optimizing {
			return fmt.Sprintf("the optimizing compiler of node %d is off: see JAVA_OPTS", n.Node)
		}
	}
	return ""
}

// Span is a period of load, with the nodes' status at both ends.
type Span struct {
	From, To []loadgen.NodeStatus
	Length   time.Duration
}

// busiest returns the member that compiled for the longest, and one whose time is unknown
// because it did not answer or has restarted. Each is 0 if there is none.
func (s Span) busiest(members []loadgen.NodeStatus) (node int, busy time.Duration, unknown int) {
	for _, n := range members {
		if n.JIT == nil {
			continue
		}
		a, b := loadgen.StatusOf(s.From, n.Node).JIT, loadgen.StatusOf(s.To, n.Node).JIT
		if a == nil || b == nil || b.CompileMS < a.CompileMS || b.RunnableMS < a.RunnableMS {
			unknown = n.Node
		} else if d := time.Duration(max(b.CompileMS-a.CompileMS, b.RunnableMS-a.RunnableMS)) * time.Millisecond; d > busy {
			node, busy = n.Node, d
		}
	}
	return node, busy, unknown
}

// share is at most 1, although a node has several compiler threads.
func (s Span) share(busy time.Duration) float64 {
	return min(1, float64(busy)/float64(max(s.Length, 1)))
}

// Unsettled returns what a warm-up that ends with this span lacks, or "" if compilation has
// settled on all members. answered counts the requests of the whole warm-up.
func (s Span) Unsettled(members []loadgen.NodeStatus, answered int64) string {
	switch node, busy, unknown := s.busiest(members); {
	case s.Length < Window:
		return fmt.Sprintf("under %.0f s of load", Window.Seconds())
	case unknown != 0:
		return fmt.Sprintf("node %d did not answer or has restarted", unknown)
	case s.share(busy) >= quietShare:
		return fmt.Sprintf("node %d compiled for %.0f%% of the last %.0f s, limit %.0f%%", node, 100*s.share(busy), s.Length.Seconds(), 100*quietShare)
	case answered < minRequests:
		return fmt.Sprintf("%d of %d requests answered", answered, minRequests)
	}
	return ""
}

// Relapse names a node whose compiler had a queue again during the span, or returns "".
func (s Span) Relapse() string {
	if node, busy, _ := s.busiest(s.From); s.share(busy) >= relapseShare {
		return fmt.Sprintf("node %d compiled for %.0f%% of the time", node, 100*s.share(busy))
	}
	return ""
}

// Judge adds the measured window to the result of the warm-up. late is how much of the window had
// passed before a node's first status. Compilation that a fault script causes is part of the faults' cost.
func Judge(j record.JIT, measured Span, late map[int]time.Duration, scripted bool) *record.JIT {
	relapsed, worst := 0, 0.0
	for _, n := range measured.From {
		own := measured
		own.Length -= late[n.Node]
		_, busy, _ := own.busiest([]loadgen.NodeStatus{n})
		share := own.share(busy)
		j.BusyShare = max(j.BusyShare, share)
		// A short window may contain all that a quiet Window is allowed.
		if share > worst && busy.Seconds() >= quietShare*Window.Seconds() {
			relapsed, worst = n.Node, share
		}
	}
	if j.Cold == "" && !scripted && worst >= relapseShare {
		j.Relapsed = true
		j.Cold = fmt.Sprintf("node %d compiled for %.0f%% of the measured window: run again on the same cluster, or with WARM_JIT=1 and a longer WARMUP", relapsed, 100*worst)
	}
	return &j
}
