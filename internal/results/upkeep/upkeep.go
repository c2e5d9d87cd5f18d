// Package upkeep separates the latency of the seconds in which a node took a snapshot or
// compacted its log from that of a run's other seconds.
package upkeep

import (
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/hdr"
	"raftrig/record"
)

// PollEvery is how often the nodes are polled in a run of that length: once per second, and at
// most 600 times, to bound the events and the garbage of a long run.
func PollEvery(run time.Duration) time.Duration { return max(time.Second, run/600) }

// lead is how long a snapshot is assumed to take, because a node reports only its completion.
const lead = time.Second

// Overlaps reports whether a snapshot or compaction may have happened between two times of a
// run. An event has the time of the poll that saw it, so it may be one poll older.
func Overlaps(events []record.Event, poll, from, to time.Duration) bool {
	return slices.ContainsFunc(events, func(e record.Event) bool {
		return (e.Kind == record.Snapshot || e.Kind == record.LogCut) && from.Seconds() <= e.AtS && e.AtS < (to+poll+lead).Seconds()
	})
}

// lateReport is how much longer than one poll a Splitter waits for an event, because a busy node
// can miss several polls.
const lateReport = 10 * time.Second

// Splitter sorts the reporter's interval histograms into the two parts. It holds each one until
// the polls have covered its time, so its memory does not grow during a run.
type Splitter struct {
	poll              time.Duration
	pending           []interval
	spare             []hdr.Bucket
	during, otherwise *hdrhistogram.Histogram
}

type interval struct {
	from, to time.Duration
	buckets  []hdr.Bucket
}

// NewSplitter returns a Splitter for nodes that are polled at that interval.
func NewSplitter(poll time.Duration) *Splitter { return &Splitter{poll: poll} }

// Add takes the latencies of the requests that were acknowledged between two times of the run,
// and the events so far.
func (s *Splitter) Add(from, to time.Duration, latency *hdrhistogram.Histogram, events []record.Event) {
	if s.during == nil {
		s.during = latency.Clone()
		s.during.Reset()
		s.otherwise = s.during.Clone()
	}
	s.pending, s.spare = append(s.pending, interval{from, to, slices.AppendSeq(s.spare, hdr.Buckets(latency))}), nil
	for s.pending[0].to+s.poll+lateReport < to {
		s.sortOldest(events)
	}
}

func (s *Splitter) sortOldest(events []record.Event) {
	oldest, part := s.pending[0], s.otherwise
	if Overlaps(events, s.poll, oldest.from, oldest.to) {
		part = s.during
	}
	for _, b := range oldest.buckets {
		_ = part.RecordValues(b.To, b.Count) // it is from a histogram of the same layout
	}
	s.pending, s.spare = slices.Delete(s.pending, 0, 1), oldest.buckets[:0]
}

// Result returns the parts of a finished run. It is nil if the measured window had no upkeep, or
// if faults or a changing load would be mistaken for its cost.
func (s *Splitter) Result(r *record.Run) *record.Upkeep {
	for len(s.pending) > 0 {
		s.sortOldest(r.Events)
	}
	if s.during == nil || !r.Steady() {
		return nil
	}
	var unserved int64
	for _, x := range r.Series {
		if x.Phase != "warmup" && Busy(r.Events, s.poll, x) {
			unserved += x.Failed + x.Lost + x.Dropped
		}
	}
	all := r.Latency
	unserved = min(unserved, all.Beyond) // the seconds also count late requests of the warm-up
	if s.during.TotalCount()+unserved == 0 {
		return nil
	}
	part := func(h *hdrhistogram.Histogram, unserved int64) record.Distribution {
		d := record.NewDistribution(h, min(h.Max(), int64(1e3*all.MaxUS)), unserved, int64(1e3*all.BeyondUS))
		for i, p := range d.Percentiles {
			whole, _ := all.At(p.Rank)
			d.Percentiles[i].AtMost = whole.AtMost && !p.AtLeast // the client's stalls may be in either part
		}
		return d
	}
	return &record.Upkeep{During: part(s.during, unserved), Otherwise: part(s.otherwise, all.Beyond-unserved)}
}

// Busy is Overlaps for one second of a run.
func Busy(events []record.Event, poll time.Duration, s record.Second) bool {
	from := time.Duration(s.Second) * time.Second
	return Overlaps(events, poll, from, from+time.Second)
}
