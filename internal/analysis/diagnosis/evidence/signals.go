package evidence

import (
	"slices"
	"sort"

	"raftrig/internal/results/signals"
)

// key identifies a signal of a node, or with a peer one of the connection from the node to that peer.
type key struct {
	name       string
	node, peer int
}

// Signals holds everything that was read from the nodes during the window. Package signals has the names.
type Signals struct {
	duration, interval float64
	scraped            bool
	// began is when the run started, in Unix time.
	began  float64
	series map[key]Series
	// before has the values of counters when the window opened.
	before map[key]float64
	// unsupported are the names that this cluster never reports.
	unsupported []string
	// missing describes the sources that could not be read.
	missing []string
}

// Duration is the length of the window.
func (s *Signals) Duration() float64 { return s.duration }

// Window is the whole measured time.
func (s *Signals) Window() Period { return Period{0, s.duration} }

// End is the part of the window that its last two readings cover.
func (s *Signals) End() Period { return Period{s.duration - 2*s.interval, s.duration} }

// Interval is the time between readings.
func (s *Signals) Interval() float64 { return s.interval }

// Scraped reports whether the readings are those of a monitoring system.
func (s *Signals) Scraped() bool { return s.scraped }

// Node returns a node's signal.
func (s *Signals) Node(name string, node int) Series { return s.Link(name, node, 0) }

// Link returns a signal of the connection from one node to another.
func (s *Signals) Link(name string, from, to int) Series { return s.series[key{name, from, to}] }

// Increase is that of a node's counter within a period.
func (s *Signals) Increase(name string, node int, p Period) float64 {
	return s.Node(name, node).IncreaseIn(p)
}

// Before is what a node had counted when the window opened.
func (s *Signals) Before(name string, node int) float64 { return s.before[key{name, node, 0}] }

// UptimeBefore is for how long a node had been running when the run started, or 0 if that is unknown.
func (s *Signals) UptimeBefore(node int) float64 {
	start := s.Node(signals.StartTime, node)
	if !start.Known() {
		return 0
	}
	return max(0, s.began-start.First())
}

// longestIn returns the highest value that a signal of maxima has for a period. Each of its readings
// is dated by the end of the interval that it covers.
func (s *Signals) longestIn(name string, node int, p Period) (longest float64) {
	maxima := s.Node(name, node)
	from, to := p.From+s.interval/2, p.To+s.interval/2
	for i := sort.SearchFloat64s(maxima.at, from); i < len(maxima.at) && maxima.at[i] < to; i++ {
		longest = max(longest, maxima.values[i])
	}
	return longest
}

// maxIntervals bounds the work for a window of any length.
const maxIntervals = 20_000

// Intervals divides the window by the time between readings. It omits a last part of under half of that.
func (s *Signals) Intervals() (all []Period) {
	step := max(s.interval, s.duration/maxIntervals)
	for at := 0.0; at+step/2 < s.duration; at += step {
		all = append(all, Period{at, min(at+step, s.duration)})
	}
	return all
}

// A query takes a missing signal for 0, so that a rule finds nothing. The following methods tell
// that from a signal that was read and showed nothing.

const (
	// ToleratedGap is the longest time between two readings of a signal that still counts as read,
	// in intervals. It allows for one missed reading, and for the next to be late.
	ToleratedGap = 2.5
	// The record of a window with more than thinnedFrom readings may keep as few as thinnedTo of them.
	thinnedFrom, thinnedTo = 60, 16
)

// Supports is false for a signal that this cluster never reports.
func (s *Signals) Supports(name string) bool { return !slices.Contains(s.unsupported, name) }

// Missing describes the sources that could not be read.
func (s *Signals) Missing() []string { return slices.Clone(s.missing) }

// MaxGap is ToleratedGap in seconds.
func (s *Signals) MaxGap() float64 { return ToleratedGap * s.interval }

// Current reports whether a signal was still being read when the window closed.
func (s *Signals) Current(series Series) bool {
	return series.Known() && series.Span().To >= s.duration-s.MaxGap()
}

// AtBothEnds reports whether a signal was read as the window opened and as it closed.
func (s *Signals) AtBothEnds(series Series) bool {
	return s.Current(series) && series.Span().From <= s.MaxGap()
}

// Throughout reports whether a node's signal was read for the whole window.
func (s *Signals) Throughout(name string, node int) bool {
	series, maxGap := s.Node(name, node), s.MaxGap()
	if s.duration > thinnedFrom*s.interval {
		maxGap += s.duration / thinnedTo
	}
	for p, increase := range series.Steps() {
		omittedAsUnchanged := increase == 0 && signals.KeepsOnlyEnds(name)
		if p.Length() > maxGap && !omittedAsUnchanged {
			return false
		}
	}
	return s.AtBothEnds(series)
}

// ReadThroughout reports whether all of some nodes' signals were read for the whole window, as far
// as this cluster supports them. It is false without nodes.
func (s *Signals) ReadThroughout(nodes []int, names ...string) bool {
	return s.read(nodes, names, s.Throughout)
}

// ReadAtBothEnds is like ReadThroughout for counters of which only the total matters.
func (s *Signals) ReadAtBothEnds(nodes []int, names ...string) bool {
	return s.read(nodes, names, func(name string, node int) bool { return s.AtBothEnds(s.Node(name, node)) })
}

func (s *Signals) read(nodes []int, names []string, covered func(name string, node int) bool) bool {
	return len(nodes) > 0 && every(names, func(name string) bool {
		return !s.Supports(name) || every(nodes, func(n int) bool { return covered(name, n) })
	})
}
