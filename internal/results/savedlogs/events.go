package savedlogs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/results/logs"
	"raftrig/internal/results/past"
	"raftrig/internal/text/logline"
)

// The kinds of Event. The first three are also topics of builtin.mk.
const (
	start    = "start"
	shutdown = "shutdown"
	election = "election"
	restart  = "restart"
	// abruptRestart follows neither a shutdown nor a fatal line.
	abruptRestart = "restart with no shutdown logged"
	crash         = "crash"
)

const (
	// settling is for how long a start causes warnings by itself, and members report one election.
	settling = 5 * time.Second
	// closing is how long a shutdown takes if it waits in vain for its peers.
	closing = 10 * time.Second
	// preamble is how long a wrapper, such as k3s, may log before a server's first start.
	preamble = time.Minute
	// lineDelay is how far a server may be into its start or shutdown when it logs that.
	lineDelay = 100 * time.Millisecond
)

// Event is a start, an end or an election.
type Event struct {
	Time time.Time `json:"time,omitzero"`
	Kind string    `json:"kind"`
	Node string    `json:"node"`
	Text string    `json:"text"`
}

// routine excuses the warnings after a start, and also the errors after a shutdown until that server starts again.
func routine(events []logs.Event) map[logline.Level][]past.Period {
	all, nextStart := map[logline.Level][]past.Period{}, map[int]time.Time{}
	for _, e := range slices.Backward(events) {
		if e.Topic == nil || e.Topic.Name == election || e.Time.IsZero() {
			continue
		}
		p := past.Period{From: e.Time.Add(-lineDelay), To: e.Time.Add(settling)}
		if e.Topic.Name == start {
			nextStart[e.Source] = e.Time
		} else {
			if p.To = e.Time.Add(closing); !nextStart[e.Source].IsZero() {
				p.To = slices.MinFunc([]time.Time{p.To, nextStart[e.Source]}, time.Time.Compare)
			}
			all[logline.Error] = append(all[logline.Error], p)
		}
		all[logline.Warning] = append(all[logline.Warning], p)
	}
	for level, periods := range all {
		all[level] = joined(periods)
	}
	return all
}

// joined orders periods that come from the last to the first, and merges those that overlap.
func joined(periods []past.Period) (all []past.Period) {
	for _, p := range slices.Backward(periods) {
		if last := len(all) - 1; last < 0 || !logs.Overlap(all[last], p) {
			all = append(all, p)
		} else if p.To.After(all[last].To) {
			all[last].To = p.To
		}
	}
	return all
}

// elections has the latest line that has named each winner.
type elections map[string]logs.Event

// repeats reports whether a line is of an election that is listed already. fresh means that its
// server has just started, and so learns of an old one.
func (seen elections) repeats(e logs.Event, text string, fresh bool) bool {
	groups := e.Topic.Pattern.FindStringSubmatch(text)
	winner := strings.TrimSpace(strings.Join(groups[min(1, len(groups)):], " "))
	earlier, known := seen[winner]
	if known && (fresh || e.Topic.Pattern.SubexpIndex("term") >= 0 || e.Source != earlier.Source && e.Time.Sub(earlier.Time) < settling) {
		return true
	}
	if winner != "" {
		seen[winner] = e
	}
	return false
}

// events lists an election once, although every member logs it.
func (r *Result) events(d *logs.Digest, within past.Period) []Event {
	all := []Event{}
	latest, elected := map[int]Event{}, elections{}
	for _, logged := range d.Events {
		e := Event{logged.Time.In(r.zone), crash, r.sources[logged.Source], logged.Text()}
		if logged.Topic != nil {
			e.Kind = logged.Topic.Name
		}
		before, known := latest[logged.Source]
		switch {
		case e.Kind == election:
			if elected.repeats(logged, e.Text, known && before.Kind != shutdown && e.Time.Sub(before.Time) < time.Second) {
				continue
			}
		case known && before.Kind == e.Kind && e.Kind != start && e.Time.Sub(before.Time) < time.Second:
			continue // a further line of the same end
		case e.Kind != start:
		case before.Kind == shutdown || before.Kind == crash:
			e.Kind = restart
		case known || e.Time.Sub(d.Sources[logged.Source].From) > preamble:
			e.Kind = abruptRestart
		}
		if e.Kind != election {
			latest[logged.Source] = e
		}
		if logs.Overlap(past.Period{From: e.Time, To: e.Time}, within) {
			all = append(all, e)
		}
	}
	if d.Further > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("%d further lines of elections and restarts are not listed: give a part of the logs", d.Further))
	}
	return all
}
