package ratesearch

import (
	"fmt"
	"math"

	"raftrig/internal/results"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Bounds that make a confirmation end on any host.
const (
	maxRates   = 8 // rates tried
	maxRepeats = 6 // runs that were neither a pass nor a miss
)

// Runs at a rate that uses most of the error budget often miss on a rerun, even after three
// passes, and a rate that uses little of it understates the system. The confirmation leaves
// either for a better one, at most twice in each direction, because some systems use the
// same share of the budget at any rate.
const (
	marginal = 0.75 // mean share of the error budget above which the rate is lowered
	easy     = 0.3  // and below which it is raised, after two passes
	maxMoves = 2
)

// passes counts the runs at one rate that did not fail.
type passes struct {
	met, limited int
	late         float64 // summed over the passes
}

// Confirmation repeats full-length runs at a candidate rate until enough have passed, and
// steps down after a miss. Pass its trials to [Confirm] for the result.
type Confirmation struct {
	runs  int
	sharp bool
	rate  int64
	// spare is the number of runs for which there is still time.
	spare float64
	// climbs allows rates above the candidate.
	climbs bool

	passes                   // of the current rate
	left    map[int64]passes // of the rates that were left without a failure
	ceiling int64            // the lowest rate that failed

	rates, failures, repeats, lowered, raised int
	done                                      bool
	why                                       string
}

// NewConfirmation starts at the given rate, rounded down, and requires the given number of
// passing runs, at least results.MinRuns. Set sharp if the candidate lies just below a hard
// capacity limit; the first step down is then small.
func NewConfirmation(rate float64, runs int, sharp bool) *Confirmation {
	return &Confirmation{
		rate: RoundDown(rate), runs: max(runs, results.MinRuns), sharp: sharp, spare: math.Inf(1),
		left: map[int64]passes{}, ceiling: math.MaxInt64, rates: 1,
	}
}

// Next returns the rate of the next run, or false when the confirmation has ended.
func (c *Confirmation) Next() (rate int64, ok bool) { return c.rate, !c.done }

// Why explains why the confirmation gave up; it is empty otherwise.
func (c *Confirmation) Why() string { return c.why }

// Add takes the result of the run that Next asked for.
func (c *Confirmation) Add(t Trial) {
	if t.Rate != c.rate { // a replay under another time limit may have stepped differently
		c.move(t.Rate)
	}
	switch {
	case t.Outcome == Violated:
		c.stop("safety violation")
	case t.Outcome == Met:
		c.pass(t)
	case t.Outcome == Missed, t.Outcome == Limited && t.Late >= 1:
		c.stepDown(t, c.step())
	default:
		c.repeat(t)
	}
	// A step up must not cost the result: without time to finish it, finish the rate below.
	if back := c.below(c.rate); back > 0 && !c.done && c.met < results.MinRuns && c.spare < float64(2*results.MinRuns-c.met-min(c.left[back].met, results.MinRuns)) {
		c.move(back)
	}
}

func (c *Confirmation) pass(t Trial) {
	c.met++
	c.late += t.Late
	c.done = c.met >= c.runs
	if c.sharp || c.rates >= maxRates {
		return
	}
	used := c.late / float64(c.met)
	switch higher := RoundDown(min(1.15*float64(c.rate), 0.9*float64(c.ceiling), record.MaxRate)); {
	case used > marginal && c.met < results.MinRuns && c.lowered < maxMoves && c.spare >= results.MinRuns+2 && c.rate > 1:
		c.lowered++
		c.descend(c.rate, 0.9)
	case used < easy && c.met >= 2 && c.climbs && c.raised < maxMoves && c.lowered == 0 && float64(higher) >= 1.08*float64(c.rate) &&
		c.spare >= float64(1+results.MinRuns+max(0, results.MinRuns-c.met)):
		c.raised++
		c.rates++
		c.move(higher)
	}
}

// move continues at another rate, with the passes that it has had.
func (c *Confirmation) move(rate int64) {
	c.left[c.rate] = c.passes
	c.rate, c.passes = rate, c.left[rate]
	c.done = c.met >= c.runs
}

// below returns the highest rate under the given one that has passed, or 0.
func (c *Confirmation) below(rate int64) (highest int64) {
	for other, p := range c.left {
		if other < rate && p.met > 0 {
			highest = max(highest, other)
		}
	}
	return highest
}

// descend returns to the highest lower rate that has passed, or else lowers the rate by a factor.
func (c *Confirmation) descend(from int64, factor float64) {
	back := c.below(from)
	if back == 0 {
		c.rates++
		back = RoundDown(factor * float64(from))
	}
	c.move(back)
}

func (c *Confirmation) repeat(t Trial) {
	if t.Outcome == Limited {
		if c.limited++; c.limited > max(1, c.met) && c.met < results.MinRuns {
			c.stepDown(t, c.step())
			return
		}
	}
	if c.repeats++; c.repeats > maxRepeats {
		todo := "use a quieter host"
		if t.Reason == "backlog" || t.Reason == record.OwnBacklog || t.Reason == "transient" {
			todo = "raise WARMUP"
		}
		c.stop(fmt.Sprintf("%d runs were INVALID (last run: %s); %s", c.repeats, t.describe(), todo))
	}
}

// step returns the factor by which the rate falls after a failure. It grows with each
// one, because repeated failures mean that the candidate was far off.
func (c *Confirmation) step() float64 {
	if c.sharp && c.rates == 1 {
		return 0.93
	}
	factor := []float64{0.85, 0.85, 0.8, 0.7, 0.6, 0.5}[min(c.failures, 5)]
	switch {
	case c.spare < results.MinRuns+1.5: // there is no time for another miss
		return min(factor, 0.65)
	case c.spare < 3*results.MinRuns:
		return min(factor, 0.8)
	}
	return factor
}

// stepDown continues below the rate of t, which has failed.
func (c *Confirmation) stepDown(t Trial, factor float64) {
	c.passes, c.ceiling = passes{}, min(c.ceiling, t.Rate)
	c.failures++
	if c.descend(t.Rate, factor); c.rates > maxRates || t.Rate <= 1 {
		c.stop(fmt.Sprintf("no rate held, down to %s req/s (last run: %s)", ladder.FormatRate(t.Rate), t.describe()))
	}
}

func (c *Confirmation) stop(why string) {
	if c.done = true; c.met < results.MinRuns {
		c.why = why
	}
}

func (t Trial) describe() string {
	if t.Reason == "" {
		return t.Outcome.String()
	}
	return t.Outcome.String() + ": " + t.Reason
}
