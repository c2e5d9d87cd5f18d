package diagnosis

import (
	"fmt"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/record"
)

// A rule returns the causes for which it has evidence. Most have one or none.
type rule func(evidence.Evidence) []finding

// firstOf returns the first finding of the first rule that has any.
func firstOf(e evidence.Evidence, rules ...rule) (finding, bool) {
	for _, r := range rules {
		if all := r(e); len(all) > 0 {
			return all[0], true
		}
	}
	return finding{}, false
}

// allOf returns the findings of all rules.
func allOf(e evidence.Evidence, rules ...rule) (all []finding) {
	for _, r := range rules {
		all = append(all, r(e)...)
	}
	return all
}

// finding is a cause, with what decides its place among the others.
type finding struct {
	record.Cause
	priority priority
	// cost is the latency that it explains.
	cost float64
	// topic selects advice other than that of its cause.
	topic string
}

// priority orders the findings before their costs do.
type priority int

const (
	// failure means that a part of the cluster does not work.
	failure priority = iota - 1
	ordinary
	// sideIssue explains no latency that the clients see.
	sideIssue
)

// majorShare is the share of a delay, or of the window, from which one thing dominates it.
const majorShare = 0.5

// tailWeight converts a delay of few requests into a cost, which is a delay of the usual one. Empirical.
const tailWeight = 0.1

// found starts a finding with its cause, the nodes that it concerns, and its summary.
func found(cause string, nodes []int, format string, args ...any) finding {
	return finding{Name: cause, Nodes: nodes, Summary: fmt.Sprintf(format, args...)}
}

// because adds a line of evidence.
func (f finding) because(format string, args ...any) finding {
	f.Evidence = append(slices.Clip(f.Evidence), fmt.Sprintf(format, args...))
	return f
}

// withAdvice replaces the advice of its topic or cause.
func (f finding) withAdvice(format string, args ...any) finding {
	f.Advice = fmt.Sprintf(format, args...)
	return f
}

func (f finding) withTopic(topic string) finding {
	f.topic = topic
	return f
}

func (f finding) withCost(latency float64) finding {
	f.cost = latency
	return f
}

func (f finding) withPriority(p priority) finding {
	f.priority = p
	return f
}

// only returns a rule's result with one finding.
func only(f finding) []finding { return []finding{f} }

// ratio is 0 if the divisor is unknown.
func ratio(a, b float64) float64 {
	if b <= 0 {
		return 0
	}
	return a / b
}

func every[T any](all []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(all, func(x T) bool { return !holds(x) })
}

// except returns the nodes that are not among others.
func except(nodes, others []int) []int {
	return slices.DeleteFunc(slices.Clone(nodes), func(n int) bool { return slices.Contains(others, n) })
}
