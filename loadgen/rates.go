package loadgen

import (
	"time"

	"raftrig/internal/text/about"
	"raftrig/record"
)

// RateChange varies the offered rate of an open loop within the measured window. Like a
// constant schedule, it is fixed before the run.
type RateChange struct {
	// RampTo is the rate at the end of the window, which begins at Config.Rate; 0 for no ramp.
	RampTo int64
	// Spikes are in order and do not overlap. A ramp has none.
	Spikes []Spike
}

// Spike replaces Config.Rate with Rate for a while. At counts from the start of the window.
type Spike struct {
	At, For time.Duration
	Rate    int64
}

// rampSteps is the largest number of constant rates that make up a ramp.
const rampSteps = 1000

// segment of a schedule: a constant rate until end, in nanoseconds from the first instant.
type segment struct{ end, rate int64 }

func (c Config) change() RateChange {
	if c.Change == nil || c.Mode != Open {
		return RateChange{}
	}
	return *c.Change
}

// segments is the offered rate over time. The last one never ends.
func (c Config) segments() []segment {
	change, opens := c.change(), c.Warmup.Nanoseconds()
	var all []segment
	if change.RampTo > 0 {
		rise := change.RampTo - c.Rate
		steps := min(rampSteps, max(rise, -rise, 1)+1)
		for i := range steps {
			// Rounded to the nearest: truncation would lower the mean of a rising ramp.
			rate := (2*(c.Rate*(steps-1)+rise*i) + steps - 1) / (2 * (steps - 1))
			all = append(all, segment{opens + c.Measure.Nanoseconds()*(i+1)/steps, rate})
		}
		all[steps-1].end = never
		return all
	}
	for _, s := range change.Spikes {
		at := opens + s.At.Nanoseconds()
		all = append(all, segment{at, c.Rate}, segment{at + s.For.Nanoseconds(), s.Rate})
	}
	return append(all, segment{never, c.Rate})
}

// advance makes segments end that many nanoseconds earlier.
func advance(segments []segment, by int64) {
	for i := range segments {
		if segments[i].end != never {
			segments[i].end -= by
		}
	}
}

// Scheduled is the expected number of requests of an open loop between two times, which count
// from the run's first instant.
func (c Config) Scheduled(from, to time.Duration) float64 {
	return scheduled(c.segments(), from.Nanoseconds(), to.Nanoseconds())
}

func scheduled(segments []segment, from, to int64) (n float64) {
	for _, s := range segments {
		if end := min(s.end, to); end > from {
			n += float64(end-from) * float64(s.rate)
			from = end
		}
	}
	return n / 1e9
}

// PeakRate is the highest offered rate of an open loop.
func (c Config) PeakRate() int64 {
	peak := max(c.Rate, c.change().RampTo)
	for _, s := range c.change().Spikes {
		peak = max(peak, s.Rate)
	}
	return peak
}

func (c Config) validateChange() error {
	change := c.change()
	switch {
	case change.RampTo < 0 || change.RampTo > MaxRate:
		return about.Option("RATE", Usagef("RATE=%d..%d: expected rates from 1 to %d", c.Rate, change.RampTo, MaxRate))
	case change.RampTo > 0 && len(change.Spikes) > 0:
		return about.Option("RATE", Usagef("RATE=%d..%d: a ramp cannot have spikes; use a constant rate", c.Rate, change.RampTo))
	}
	var free time.Duration
	for _, s := range change.Spikes {
		switch {
		case s.Rate < 1 || s.Rate > MaxRate:
			return about.Option("FAULTS", Usagef("FAULTS: the spike at %v has a rate of %d; expected 1 to %d", s.At, s.Rate, MaxRate))
		case s.At < free:
			return about.Option("FAULTS", Usagef("FAULTS: the spike at %v overlaps the previous one; start it at %v or later", s.At, free))
		case s.For <= 0 || s.At > MaxDuration || s.For > MaxDuration:
			return about.Option("FAULTS", Usagef("FAULTS: the spike at %v lasts %v; expected a positive duration within %v", s.At, s.For, MaxDuration))
		}
		free = s.At + s.For
	}
	return nil
}

// spikes as the record has them before they are analyzed.
func (c Config) spikes() (all []record.Spike) {
	for _, s := range c.change().Spikes {
		all = append(all, record.Spike{AtS: (c.Warmup + s.At).Seconds(), ForS: s.For.Seconds(), Rate: s.Rate})
	}
	return all
}

// dueIn is the number of requests that a record's knobs schedule in its measured window.
func dueIn(r *record.Run) float64 {
	k, t := r.Knobs, r.MeasuredS
	due := float64(k.Rate) * t
	if k.RampTo > 0 && k.MeasureS > 0 {
		due += float64(k.RampTo-k.Rate) * t * t / (2 * k.MeasureS)
	}
	for _, s := range r.Spikes {
		due += float64(s.Rate-k.Rate) * max(0, min(s.ForS, k.WarmupS+t-s.AtS))
	}
	return due
}
