package results

import (
	"fmt"
	"time"
)

// A published rate needs at least MinRuns runs with a window of at least MinWindow.
const (
	MinRuns   = 3
	MinWindow = 30 * time.Second
)

// MinCrashes is the number of leader crashes that a published failover time needs, because
// it scatters with the phase of the election timers.
const MinCrashes = 9

// Confirmed is a rate that held in repeated runs.
type Confirmed struct {
	// Rate is in requests per second; 0 if no rate is confirmed.
	Rate int64 `json:"rate"`
	// Runs is the number of VALID runs at that rate, all of which met the objective.
	// WindowS is the shortest of their windows, in seconds.
	Runs    int     `json:"runs"`
	WindowS float64 `json:"window_s"`
	// LowestFailed is the lowest rate at which a run of any length missed; 0 if none did.
	// Only a short run can have missed below Rate.
	LowestFailed int64 `json:"lowest_failed"`
	// AtLeast explains why Rate is only a lower bound; empty if it is not.
	AtLeast string `json:"at_least,omitempty"`
}

// Value is the rate with its bound. It is unknown if no rate is confirmed.
func (c Confirmed) Value() Value {
	if c.Rate == 0 {
		return Value{}
	}
	return Value{Samples: []float64{float64(c.Rate)}, Bound: AtLeast.If(c.AtLeast != "")}
}

// Publishable reports whether a rate is confirmed with windows of the normal length.
func (c Confirmed) Publishable() bool {
	return c.Rate > 0 && c.Runs >= MinRuns && c.WindowS >= MinWindow.Seconds()
}

// Evidence says what the rate rests on: "met in 3 of 3 runs of 30 s".
func (c Confirmed) Evidence() string {
	return fmt.Sprintf("met in %d of %d runs of %g s", c.Runs, c.Runs, c.WindowS)
}

// RateReview is what the stored open-loop runs of one build and one SLO show.
type RateReview struct {
	Confirmed
	// Confirming has the indexes of the runs that confirm the rate.
	Confirming []int
	// Disputed is set if a later run at half the rate missed the SLO. The rate must then be withheld.
	Disputed bool
	// Doubt names a miss up to LowestFailed that is not the product's own.
	Doubt string
	// Candidate describes what the runs show if they confirm nothing.
	Candidate string
}
