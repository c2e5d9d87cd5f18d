package evidence

import (
	"iter"
	"sort"

	"raftrig/internal/results"
)

// Period is a span of time, in seconds from the start of the window.
type Period struct{ From, To float64 }

// Length is in seconds.
func (p Period) Length() float64 { return p.To - p.From }

// Overlaps is false for periods that merely touch.
func (p Period) Overlaps(o Period) bool { return p.From < o.To && o.From < p.To }

// Widened returns the period with a margin on both sides.
func (p Period) Widened(margin float64) Period { return Period{p.From - margin, p.To + margin} }

const (
	// pollInterval is the time between raftrig's own readings of a signal.
	pollInterval = 1.0
	// PollSlack is how far a reading may be from the instant that it stands for.
	PollSlack = pollInterval / 2
)

// Series holds the readings of one signal, in the order of time. Every figure of a signal that was
// never read is 0.
type Series struct{ at, values []float64 }

// Known reports whether the signal was read at all.
func (s Series) Known() bool { return len(s.at) > 0 }

// Len is the number of readings.
func (s Series) Len() int { return len(s.at) }

// All yields the time and the value of each reading.
func (s Series) All() iter.Seq2[float64, float64] {
	return func(yield func(float64, float64) bool) {
		for i, at := range s.at {
			if !yield(at, s.values[i]) {
				return
			}
		}
	}
}

// Steps yields each period between two readings, with the increase in it.
func (s Series) Steps() iter.Seq2[Period, float64] {
	return func(yield func(Period, float64) bool) {
		for i := 1; i < len(s.at); i++ {
			if !yield(Period{s.at[i-1], s.at[i]}, s.values[i]-s.values[i-1]) {
				return
			}
		}
	}
}

// Span is the time from the first reading to the last.
func (s Series) Span() Period {
	if !s.Known() {
		return Period{}
	}
	return Period{s.at[0], s.at[len(s.at)-1]}
}

// Within keeps the readings of a period, give or take PollSlack. A signal that was read only at the
// window's ends stands for any period between them.
func (s Series) Within(p Period) Series {
	i := sort.SearchFloat64s(s.at, p.From-PollSlack)
	j := max(i, sort.SearchFloat64s(s.at, p.To+PollSlack))
	onlyAtEnds := s.Len() == 2 && s.Span().Length() > 2*pollInterval
	if onlyAtEnds && j-i < s.Len() && p.Overlaps(s.Span()) {
		return s
	}
	return Series{s.at[i:j], s.values[i:j]}
}

// First is the value of the first reading.
func (s Series) First() float64 {
	if !s.Known() {
		return 0
	}
	return s.values[0]
}

// Last is the value of the last reading.
func (s Series) Last() float64 {
	if !s.Known() {
		return 0
	}
	return s.values[len(s.values)-1]
}

// Min is the lowest reading.
func (s Series) Min() float64 { return s.Quantile(0) }

// Median is the middle reading, or the lower of the two in the middle.
func (s Series) Median() float64 { return s.Quantile(0.5) }

// Max is the highest reading.
func (s Series) Max() float64 { return s.Quantile(1) }

// Quantile is the reading at or below the fraction q of the sorted readings.
func (s Series) Quantile(q float64) float64 { return results.Quantile(s.values, q) }

// At interpolates between readings, and holds the first and the last beyond them.
func (s Series) At(time float64) float64 {
	i := sort.SearchFloat64s(s.at, time)
	switch i {
	case len(s.at):
		return s.Last()
	case 0:
		return s.values[0]
	}
	return s.values[i] - (s.values[i]-s.values[i-1])*ratio(s.at[i]-time, s.at[i]-s.at[i-1])
}

// Increase is that of a counter from the first reading to the last.
func (s Series) Increase() float64 { return s.Last() - s.First() }

// IncreaseIn is that of a counter within a period, by interpolation.
func (s Series) IncreaseIn(p Period) float64 { return s.At(p.To) - s.At(p.From) }

// Rate is the mean increase per second.
func (s Series) Rate() float64 { return ratio(s.Increase(), s.Span().Length()) }

// MedianRate is the median increase per second, which single stalls do not move.
func (s Series) MedianRate() float64 {
	var rates []float64
	for p, increase := range s.Steps() {
		rates = append(rates, ratio(increase, p.Length()))
	}
	return results.Quantile(rates, 0.5)
}

// Rises counts the readings that are higher than the one before.
func (s Series) Rises() (count int) {
	for _, increase := range s.Steps() {
		if increase > 0 {
			count++
		}
	}
	return count
}

// AlwaysSet reports whether a flag was read more than once, and was set each time.
func (s Series) AlwaysSet() bool { return s.Len() > 1 && s.Min() > 0 }

// AlwaysZero reports whether a flag was read, and was never set.
func (s Series) AlwaysZero() bool { return s.Known() && s.Max() == 0 }

// EverZero reports whether a flag was unset in some reading.
func (s Series) EverZero() bool { return s.Known() && s.Min() == 0 }

// Frozen reports whether a counter was read more than once, and did not advance.
func (s Series) Frozen() bool { return s.Len() > 1 && s.Increase() == 0 }

// lastSet returns the last consecutive readings in which a flag was set.
func (s Series) lastSet() (p Period, ok bool) {
	for i := len(s.at) - 1; i >= 0; i-- {
		if s.values[i] > 0 {
			p, ok = Period{s.at[i], max(p.To, s.at[i])}, true
		} else if ok {
			break
		}
	}
	return p, ok
}
