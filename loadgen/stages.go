package loadgen

import (
	"cmp"
	"math"
	"slices"

	"raftrig/record"
)

// Stages are for how long the leader had a write, by its own clock, in nanoseconds: the
// parts of record.Stage behind the wire. None is negative, and their sum fits.
type Stages struct {
	Queue, Disk, Followers, Apply int64
	// Sent is when the request left, by the lane's clock, if the client has kept it or sent
	// it again; else 0.
	Sent int64
}

// Samples are acknowledged writes of the measured window whose time is known part by
// part. Which ones hangs on their numbers alone: one in 2^Thin. So those of several lanes
// can be merged.
type Samples struct {
	Thin uint
	All  []Sample

	asked int // for so many, since the window opened or they were thinned
}

// Sample is the time of one write in nanoseconds, by record.StageNames. Its parts add up
// to the latency.
type Sample struct {
	Number uint64
	Took   [len(record.StageNames)]int64
}

func (s Sample) latency() (sum int64) {
	for _, t := range s.Took {
		sum += t
	}
	return sum
}

// maxSamples of a run. There are half as many at least, if there are so many writes.
const maxSamples = 1 << 13

func newSamples(c Config) Samples { return Samples{All: make([]Sample, 0, maxSamples/c.Lanes)} }

// has says whether a write is one of them. Multiples of the golden ratio are spread
// evenly, so that no place in a burst is preferred.
func (s *Samples) has(number uint64) bool { return number*0x9e3779b97f4a7c15>>(64-s.Thin) == 0 }

// asks counts a write that the servers are asked to time. When there is room for no more,
// half of them go, and half of those to come: the warm-up finds out how many there are.
func (s *Samples) asks() {
	if s.asked++; s.asked >= cap(s.All) {
		s.asked /= 2
		s.thin(s.Thin + 1)
	}
}

func (s *Samples) thin(to uint) {
	if to > s.Thin {
		s.Thin = to
		s.All = slices.DeleteFunc(s.All, func(x Sample) bool { return !s.has(x.Number) })
	}
}

// note where the time of w went.
func (s *Samples) note(w *slot, latency int64, c Completion) {
	if !s.has(w.number) || len(s.All) == cap(s.All) {
		return
	}
	service := c.At - max(w.sentAt, c.Stages.Sent)
	x := Sample{w.number, [...]int64{latency - service, 0, c.Stages.Queue, c.Stages.Disk, c.Stages.Followers, c.Stages.Apply}}
	if over := x.latency() - latency; over > 0 { // the leader's clock is the faster one
		faster := float64(service) / float64(service+over)
		for i := 2; i < len(x.Took); i++ {
			x.Took[i] = int64(float64(x.Took[i]) * faster)
		}
	}
	x.Took[1] = latency - x.latency()
	s.All = append(s.All, x)
}

// Merge those of another lane.
func (s *Samples) Merge(from Samples) {
	s.thin(from.Thin)
	from.thin(s.Thin)
	s.All = append(s.All, from.All...)
}

// leastInBar is how many samples a bar takes.
const leastInBar = 10

// stages of a run whose counters are known.
func (s *Samples) stages(r *record.Run) *record.Stages {
	slices.SortFunc(s.All, func(a, b Sample) int { return cmp.Compare(a.latency(), b.latency()) })
	// What was not acknowledged ranks above all that was.
	served, all := r.Measured.OK, r.Measured.Offered
	if writes, both := r.Kinds["writes"]; both {
		served, all = writes.OK, writes.OK+writes.Unserved+writes.Dropped
	}
	each := float64(len(s.All)) * float64(all) / float64(max(served, 1)) / 100 // samples a percent
	bar := func(from, to float64) (bar []record.Stage) {
		first, last := int(from*each), int(math.Ceil(to*each))
		if last-first < leastInBar || last > len(s.All) {
			return nil
		}
		for i, name := range record.StageNames {
			sum := int64(0)
			for _, x := range s.All[first:last] {
				sum += x.Took[i]
			}
			bar = append(bar, record.Stage{Name: name, US: us(sum / int64(last-first))})
		}
		return bar
	}
	out := &record.Stages{Sampled: len(s.All), P50: bar(45, 55)}
	if all >= record.RequestsFor(99) {
		out.P99 = bar(98.5, 99.5)
	}
	if out.P50 == nil {
		return nil
	}
	return out
}
