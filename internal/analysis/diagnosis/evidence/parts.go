package evidence

import (
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// Part is a signal about something named: a type of request, a thread, a stream, a consumer or a limit.
type Part struct {
	Series
	// Node is 0 for a part of the whole cluster.
	Node int
	Name string
}

// Parts holds the signals about parts. Many come from a survey, in which a watch lists all Raft
// groups, consumers and servers of a cluster. A surveyed part has a reading from before the window
// and one from after it, unless it is new.
type Parts struct{ bySignal map[string][]Part }

// All returns the parts that have a signal.
func (ps Parts) All(signal string) []Part { return slices.Clone(ps.bySignal[signal]) }

// Of returns another signal of the same part and node.
func (ps Parts) Of(p Part, signal string) Series {
	for _, other := range ps.bySignal[signal] {
		if other.Node == p.Node && other.Name == p.Name {
			return other.Series
		}
	}
	return Series{}
}

// Increase adds up a counter of all parts.
func (ps Parts) Increase(signal string) (sum float64) {
	for _, p := range ps.bySignal[signal] {
		sum += p.Increase()
	}
	return sum
}

// Surveyed reports whether a survey was made.
func (ps Parts) Surveyed() bool { return len(ps.bySignal[signals.PartsRead]) > 0 }

// Limit is one that a survey reports.
type Limit struct {
	record.LimitUse
	// Reached is a flag.
	Reached Series
}

// Limits returns the limits of one kind, such as signals.WriteLimit.
func (ps Parts) Limits(signal string) []Limit {
	return results.Map(ps.bySignal[signal], func(p Part) Limit {
		setting, of, _ := strings.Cut(p.Name, signals.LimitOf)
		use := record.LimitUse{Setting: setting, Node: p.Node, Of: of, Used: ps.Of(p, signals.LimitUsed).Max(), Limit: p.Last()}
		return Limit{use, ps.Of(p, signals.LimitReached)}
	})
}

// Consumer is what the consumer of a stream did during the window.
type Consumer struct {
	// Backlog counts the messages that wait for it.
	Backlog Series
	// Delivered is by how many messages it advanced in its stream, and Repeated how many more
	// deliveries it made. A filter makes the former too high and the latter too low.
	Delivered, Repeated float64
	// HasReaders and AtLimit, which is about its limit of unacknowledged messages, held at both readings.
	HasReaders, AtLimit bool
	Paused              bool
}

// Consumer returns the consumer of a name.
func (ps Parts) Consumer(name string) Consumer {
	read := func(signal string) Series { return ps.Of(Part{Name: name}, signal) }
	delivered := read(signals.Position).Increase()
	return Consumer{
		Backlog:    read(signals.Backlog),
		Delivered:  delivered,
		Repeated:   max(0, read(signals.Deliveries).Increase()-delivered),
		HasReaders: read(signals.Readers).AlwaysSet(),
		Paused:     read(signals.DeliveryPaused).Max() > 0,
		AtLimit: slices.ContainsFunc(ps.bySignal[signals.DeliveryLimit], func(limit Part) bool {
			return strings.HasSuffix(limit.Name, signals.LimitOf+name) && ps.Of(limit, signals.LimitReached).AlwaysSet()
		}),
	}
}

// Waiting reports whether messages waited for the whole window, and none of them was delivered.
func (c Consumer) Waiting() bool { return c.Backlog.AlwaysSet() && c.Delivered == 0 }

// Stuck reports whether it is waiting although nobody has paused it.
func (c Consumer) Stuck() bool { return c.Waiting() && !c.Paused }

// FallsBehind reports whether it delivered less than half of what arrived.
func (c Consumer) FallsBehind() bool {
	return c.Delivered > 0 && c.Backlog.AlwaysSet() && c.Backlog.Increase() > max(FewEntries, c.Delivered)
}
