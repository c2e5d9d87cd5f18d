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
	abruptRestart = "restart without a shutdown"
	crash         = "crash"
)

const (
	// settling is for how long a start causes warnings by itself, and members report one election.
	settling = 5 * time.Second
	// closing is how long a shutdown takes if it waits in vain for its peers.
	closing = 10 * time.Second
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

func inOrder(d *logs.Digest) []logs.Event {
	return slices.SortedStableFunc(slices.Values(d.Events), func(a, b logs.Event) int { return a.Time.Compare(b.Time) })
}

// routine excuses the warnings around a start, and also the errors after a shutdown.
func routine(d *logs.Digest) map[logline.Level][]past.Period {
	all := map[logline.Level][]past.Period{}
	add := func(level logline.Level, p past.Period) {
		if last := len(all[level]) - 1; last >= 0 && logs.Overlap(all[level][last], p) {
			if p.To.After(all[level][last].To) {
				all[level][last].To = p.To
			}
			return
		}
		all[level] = append(all[level], p)
	}
	for _, e := range inOrder(d) {
		if e.Topic == nil || e.Topic.Name == election || e.Time.IsZero() {
			continue
		}
		p := past.Period{From: e.Time.Add(-lineDelay), To: e.Time.Add(settling)}
		if e.Topic.Name == shutdown {
			p.To = e.Time.Add(closing)
			add(logline.Error, p)
		}
		add(logline.Warning, p)
	}
	return all
}

// events lists an election once, although every member logs it.
func (r *Result) events(d *logs.Digest, within past.Period) []Event {
	all := []Event{}
	latest, elected := map[int]Event{}, map[string]time.Time{}
	for _, logged := range inOrder(d) {
		e := Event{logged.Time.In(r.zone), crash, r.sources[logged.Source], logged.Text()}
		if logged.Topic != nil {
			e.Kind = logged.Topic.Name
		}
		before, known := latest[logged.Source]
		switch {
		case e.Kind == election:
			result := e.Text
			if m := logged.Topic.Pattern.FindStringSubmatch(e.Text); len(m) > 1 {
				result = strings.Join(m[1:], " ")
			}
			unique, catchesUp := logged.Topic.Pattern.SubexpIndex("term") >= 0, known && e.Time.Sub(before.Time) < time.Second && before.Kind != shutdown
			if at, repeated := elected[result]; repeated && (unique || catchesUp || e.Time.Sub(at) < settling) {
				continue
			}
			elected[result] = e.Time
		case known && before.Kind == e.Kind && e.Kind != start && e.Time.Sub(before.Time) < time.Second:
			continue // a further line of the same end
		case e.Kind != start:
		case before.Kind == shutdown || before.Kind == crash:
			e.Kind = restart
		case known || e.Time.Sub(d.Sources[logged.Source].From) > time.Second:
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
