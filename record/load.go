package record

import "strconv"

// RateText is the offered rate as RATE accepts it: "5000", or "10000..100000" for a ramp.
func (k Knobs) RateText() string {
	text := strconv.FormatInt(k.Rate, 10)
	if k.RampTo > 0 {
		text += ".." + strconv.FormatInt(k.RampTo, 10)
	}
	return text
}

// PeakRate is the highest rate of the run's schedule; 0 in a closed loop.
func (r *Run) PeakRate() int64 {
	peak := max(r.Knobs.Rate, r.Knobs.RampTo)
	for _, s := range r.Spikes {
		peak = max(peak, s.Rate)
	}
	return peak
}

// RampBand is a slice of a ramp's window: one point of a latency-against-rate estimate. It is
// an estimate because each rate lasts only briefly and inherits the queue of the one before.
type RampBand struct {
	// AtS is its start, from the run's first instant, and ForS its length.
	AtS  float64 `json:"at_s"`
	ForS float64 `json:"for_s"`
	// Offered requests were scheduled in it, and OK of those were acknowledged at any time.
	// Answered counts the acknowledgements that arrived in it.
	Offered  int64 `json:"offered"`
	OK       int64 `json:"ok"`
	Answered int64 `json:"answered"`
	// P50 and P99 count all Offered requests; nil if these are too few.
	P50 *Percentile `json:"p50,omitempty"`
	P99 *Percentile `json:"p99,omitempty"`
	// LagMaxUS is the largest schedule lag of the seconds that it overlaps.
	LagMaxUS float64 `json:"lag_max_us"`
	// Saturated says that the run fell behind at this rate and at every higher one.
	Saturated bool `json:"saturated,omitempty"`
}

// Rate is the band's mean offered rate in requests per second.
func (b RampBand) Rate() float64 { return b.perSecond(b.Offered) }

// Throughput is the rate of acknowledgements during the band.
func (b RampBand) Throughput() float64 { return b.perSecond(b.Answered) }

func (b RampBand) perSecond(n int64) float64 {
	if b.ForS <= 0 {
		return 0
	}
	return float64(n) / b.ForS
}

// Knee gives the highest rate of a ramp that the run kept up with, and the lowest at which it
// was saturated. Either is 0 if there is none.
func (r *Run) Knee() (kept, saturated float64) {
	for _, b := range r.Ramp {
		if !b.Saturated {
			kept = max(kept, b.Rate())
		} else if saturated == 0 || b.Rate() < saturated {
			saturated = b.Rate()
		}
	}
	return kept, saturated
}

// Steady reports whether the run had a constant load and no script.
func (r *Run) Steady() bool {
	return r.Script == "" && r.Knobs.RampTo == 0 && len(r.Spikes) == 0
}

// Spike is a temporary change of the offered rate, and how latency responded.
type Spike struct {
	// AtS is its start, from the run's first instant, and ForS its length.
	AtS  float64 `json:"at_s"`
	ForS float64 `json:"for_s"`
	Rate int64   `json:"rate"`
	// BaselineP99US is the p99 of the 5 s before the first spike or fault; 0 if fewer than 100
	// requests were scheduled then, or if it is among the unacknowledged ones.
	BaselineP99US float64 `json:"baseline_p99_us,omitempty"`
	// P99 counts all requests scheduled during the spike, of which Unserved were not
	// acknowledged; nil if there were none.
	P99      *Percentile `json:"p99,omitempty"`
	Unserved int64       `json:"unserved,omitempty"`
	// RecoveredS is the time from its end to the start of the first 2 s in which every request
	// was acknowledged, with a p99 of at most twice the baseline. It is nil if that did not
	// happen in the ObservedS until the next spike or the end of the window.
	RecoveredS *float64 `json:"recovered_s,omitempty"`
	ObservedS  float64  `json:"observed_s,omitempty"`
}
