package liveness

import (
	"cmp"
	"fmt"
	"iter"

	"raftrig/record"
)

// Group is what was seen of one of several Raft groups. It replaces those parts of the Evidence.
type Group struct {
	Polls  map[int]Polls
	Writes iter.Seq[Write]
	// Idle are the periods in which the group was offered no writes on purpose.
	Idle []Span
}

// unexercised is the code of a property that the faults gave no occasion to check.
const unexercised = "unexercised"

// load returns the writes that show whether the cluster as a whole kept up.
func (e *Evidence) load() iter.Seq[Write] {
	if e.whole != nil {
		return e.whole.Writes
	}
	return e.Writes
}

// inEveryGroup returns the least favorable result of each check, among the groups in which the
// faults exercised it.
func (e *Evidence) inEveryGroup(checks ...func(*Evidence) record.Property) []record.Property {
	results, exercised, groups := make([]record.Property, len(checks)), make([]int, len(checks)), 0
	if e.Groups == nil {
		for i, check := range checks {
			results[i] = check(e)
		}
		return withoutUnexercised(results)
	}
	// What every group shows alike, such as a crash, is the node's and names no group.
	firsts, alike := make([]record.Property, len(checks)), make([]int, len(checks))
	for number, g := range e.Groups {
		own := *e
		own.Polls, own.Writes, own.idlePeriods, own.whole = g.Polls, g.Writes, g.Idle, e
		groups++
		for i, check := range checks {
			p := check(&own)
			if firsts[i] = cmp.Or(firsts[i], p); p == firsts[i] {
				alike[i]++
			}
			if p.Code == unexercised {
				results[i] = cmp.Or(results[i], p)
				continue
			}
			if exercised[i]++; exercised[i] == 1 {
				results[i] = record.Property{}
			}
			if p.Result != record.Passed {
				p.Text = fmt.Sprintf("group %d: %s", number, p.Text)
			}
			// A group that more time could decide must keep the run waiting.
			if results[i] = worse(results[i], p); p.Code == TooEarly && results[i].Result == record.NotChecked {
				results[i] = p
			}
		}
	}
	for i, p := range results {
		if p.Result == record.Passed {
			results[i].Text = fmt.Sprintf("in %d of %d groups: %s", exercised[i], groups, p.Text)
		} else if alike[i] == groups {
			results[i] = firsts[i]
		}
	}
	return withoutUnexercised(results)
}

// withoutUnexercised removes that code, which is no part of a record.
func withoutUnexercised(results []record.Property) []record.Property {
	for i := range results {
		if results[i].Code == unexercised {
			results[i].Code = ""
		}
	}
	return results
}
