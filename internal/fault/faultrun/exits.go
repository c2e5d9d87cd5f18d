package faultrun

import (
	"context"
	"slices"
	"sync/atomic"

	"raftrig/internal/fault"
	"raftrig/record"
)

// exitLog attributes each exit of a node to the step that probably caused it. The exits are fetched
// before each step begins and after each is undone, so that none falls to a step that began later.
type exitLog struct {
	maker    fault.Maker
	enabled  bool // false if the script needs no Maker
	timeline *timeline
	view     *clusterView

	records []record.Exit
	seen    atomic.Int64 // how many of the Maker's exits have been handled; workers read it
}

// fetch asks the Maker for new exits, which blocks, so a worker may call it. The loop must then call
// store. upcoming is the step that is about to begin and cannot be their cause, or nil.
func (l *exitLog) fetch(upcoming *execution) (store func()) {
	if !l.enabled {
		return func() {}
	}
	first := int(l.seen.Load())
	exits := l.maker.Exits(context.Background(), first)
	return func() {
		handled := int(l.seen.Load()) - first // by a fetch that overlapped this one
		for _, exit := range exits[min(handled, len(exits)):] {
			l.add(exit, upcoming)
			l.seen.Add(1)
		}
	}
}

// collect fetches and stores the new exits, for an owner of the state that may block.
func (l *exitLog) collect() { l.fetch(nil)() }

func (l *exitLog) add(exit fault.Exit, upcoming *execution) {
	if l.isExpected(exit.Node) {
		return
	}
	entry := record.Exit{Node: exit.Node, Log: exit.Log}
	if cause := l.causeOf(exit.Node, upcoming); cause != nil {
		entry.Step = cause.Line
		l.attribute(exit.Node, cause)
	}
	repeats := slices.ContainsFunc(l.records, func(e record.Exit) bool { return e.Node == entry.Node && e.Step == entry.Step })
	if !repeats || entry.Log != nil {
		l.records = append(l.records, entry)
	}
}

// isExpected reports whether a node may exit because it has been removed. That includes one which a
// return step has started again, but not one that the polls had already seen exit.
func (l *exitLog) isExpected(node int) bool {
	seenByPolls := l.timeline.has(func(e *execution) bool { return slices.Contains(e.Ended, node) })
	returned := l.timeline.has(func(e *execution) bool { return e.kind() == fault.Return && slices.Contains(e.Nodes, node) })
	return l.view.node(node).leaving && !seenByPolls || returned
}

// causeOf returns the last fault that is in effect on a node, or else the last one at all, or nil.
func (l *exitLog) causeOf(node int, upcoming *execution) (cause *execution) {
	for _, e := range l.timeline.executions {
		if e != upcoming && e.isInjected() && (cause == nil || e.holds(node) || !cause.holds(node)) {
			cause = e
		}
	}
	return cause
}

// attribute notes a node's exit as an effect of a step.
func (l *exitLog) attribute(node int, cause *execution) {
	if !slices.Contains(cause.Ended, node) {
		cause.Ended = append(cause.Ended, node)
		l.view.node(node).exited = true
	}
}
