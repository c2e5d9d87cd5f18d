package ratesearch

import (
	"fmt"
	"math"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/text/about"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Edge searches for the upper edge of the comfort zone in few runs. Its result is a
// candidate for a [Confirmation].
//
// It doubles the rate until one fails, or halves it until one passes, and then bisects by
// the geometric mean down to the resolution. Both ends are repeated, because a single run
// can be an outlier. A rate is judged by the majority of its runs, and a tie gets another
// run. If a repeat overturns an end, the search continues from there.
//
// In overload, the achieved rate approximates the capacity. The search therefore tries that
// rate before it bisects, and repeats a failing rate that another run has achieved.
type Edge struct {
	// Start is the first rate and Max the highest, in requests per second.
	Start, Max int64
	// Resolution is the largest distance between the ends, as a share of the lower one.
	Resolution float64
	// Repeats is the number of runs at each end; Runs bounds the total.
	Repeats, Runs int
}

// Validate reports a setting that is out of range, by the name of its flag.
func (s Edge) Validate() error {
	switch {
	case s.Start < 1 || s.Start > s.Max:
		return about.Option("START", fmt.Errorf("START=%d: expected a rate from 1 to %d", s.Start, s.Max))
	case !(s.Resolution >= 0.005 && s.Resolution <= 1):
		return about.Option("RESOLUTION", fmt.Errorf("RESOLUTION=%v: expected 0.005 to 1, a share of the rate", s.Resolution))
	case s.Repeats < 1 || s.Repeats > 100:
		return about.Option("REPEATS", fmt.Errorf("REPEATS=%d: expected 1 to 100", s.Repeats))
	case s.Runs < 1 || s.Runs > 1000:
		return about.Option("RUNS", fmt.Errorf("RUNS=%d: expected 1 to 1000", s.Runs))
	}
	return nil
}

// EdgeState is what the runs of an edge search show so far.
type EdgeState struct {
	Edge
	at map[int64]*tally
	// Passing is the highest rate that passed with no failing rate below it, and Failing the
	// lowest rate that failed; each is 0 if there is none.
	Passing, Failing int64
	// Next is the rate to run, or 0 when the search has ended. Why is set if it ended before
	// both ends were within the resolution and repeated.
	Next int64
	Why  string
	// Points are the runs, each judged alone, and Limits what they were judged by.
	Points []zone.Point
	Limits zone.Limits
}

// tally of one rate's runs.
type tally struct {
	pass, fail int
	achieved   float64 // most of any run: a fault of the moment lowers it
}

func (t *tally) runs() int { return t.pass + t.fail }

// After returns the state after the given runs. Each is judged against the tail of the
// lowest rate. If that tail is long, a much lower rate is run next as the baseline.
func (s Edge) After(runs []ladder.Row, l zone.Limits) *EdgeState {
	byRate := (ladder.Ladder{Rows: runs}).Rungs()
	if len(byRate) > 0 && runs[0].SLO == "" { // which needs no other measure of the tail
		l = l.Against(zone.Baseline(byRate, l))
	}
	var points []zone.Point
	for _, r := range runs {
		points = append(points, zone.Judge(r.Offered, []ladder.Row{r}, l))
	}
	now := s.look(points)
	if now.Limits = l; l.TailUS > 0 && now.Next > 0 {
		// The baseline needs enough requests for a p99, also with random arrivals.
		enough := 1.2 * float64(record.RequestsFor(99)) / runs[0].MeasureS
		if low := max(1, round(max(enough, float64(byRate[len(byRate)-1].Rate)/10))); byRate[0].Rate > low {
			now.Next = low
		}
	}
	return now
}

// look at the runs that there are, each judged by itself.
func (s Edge) look(runs []zone.Point) *EdgeState {
	now := &EdgeState{Edge: s, Points: runs, at: map[int64]*tally{}}
	undecided := map[int64]string{}
	for _, p := range runs {
		if p.Undecided != "" {
			undecided[p.Rate] = p.Why()
			continue
		}
		t := now.at[p.Rate]
		if t == nil {
			t = &tally{}
			now.at[p.Rate] = t
		}
		t.achieved = max(t.achieved, p.Achieved)
		if p.Passes() {
			t.pass++
		} else {
			t.fail++
		}
	}
	for rate, t := range now.at {
		if t.fail > t.pass && (now.Failing == 0 || rate < now.Failing) {
			now.Failing = rate
		}
	}
	for rate, t := range now.at {
		if t.pass > t.fail && (now.Failing == 0 || rate < now.Failing) {
			now.Passing = max(now.Passing, rate)
		}
	}
	now.Next, now.Why = now.choose()
	// A repeat would be undecided again. Only a higher rate has more requests.
	for undecided[now.Next] != "" && now.Failing == 0 && now.Next < s.Max {
		now.Next = min(2*now.Next, s.Max)
	}
	if why := undecided[now.Next]; why != "" {
		now.Next, now.Why = 0, fmt.Sprintf("%s req/s is %s", ladder.FormatRate(now.Next), why)
	}
	if now.Next > 0 && len(runs) >= s.Runs {
		now.Next, now.Why = 0, fmt.Sprintf("%d runs were not enough", s.Runs)
	}
	return now
}

// choose the next rate to run; 0 ends the search, for a reason or because all is
// known.
func (s *EdgeState) choose() (rate int64, why string) {
	for rate, t := range s.at {
		if t.pass == t.fail {
			return rate, ""
		}
	}
	lo, hi := s.Passing, s.Failing
	switch {
	case lo == 0 && hi == 0:
		return s.Start, ""
	case hi == 0 && lo == s.Max:
		return 0, fmt.Sprintf("%d, the highest rate to try, passes", s.Max)
	case hi == 0:
		return min(2*lo, s.Max), ""
	case lo == 0 && hi == 1:
		return 0, "no rate passes"
	case lo == 0:
		return s.below(hi), ""
	}
	if s.doubtful(hi) && s.at[hi].runs() < s.Repeats {
		return hi, ""
	}
	if mid := s.between(lo, hi); mid > lo && mid < hi {
		return mid, ""
	}
	// The failing end first: when it passes after all, the other one moves.
	for _, end := range []int64{hi, lo} {
		if s.at[end].runs() < s.Repeats {
			return end, ""
		}
	}
	return 0, ""
}

// below a rate that fails, when none has passed: where it achieved something,
// just below that, else at half.
func (s *EdgeState) below(hi int64) int64 {
	achieved := s.at[hi].achieved
	guess := achieved * (1 - s.Resolution/2)
	if achieved < float64(hi)/8 || achieved >= float64(hi)/(1+s.Resolution) {
		guess = float64(hi) / 2
	}
	return max(1, min(round(guess), hi-1))
}

// doubtful is a failing rate that a run of another rate has achieved: where it was
// clearly not achieved itself, as by a system that breaks down, or is close to what
// that other run says the capacity is, it may be a fault of the moment.
func (s *EdgeState) doubtful(hi int64) bool {
	missed := s.at[hi].achieved < float64(hi)*(1-s.Resolution/4)
	for rate, t := range s.at {
		if rate != hi && t.achieved >= float64(hi) && (missed || t.achieved < 1.1*float64(hi)) {
			return true
		}
	}
	return false
}

// between the ends; lo when they lie within the resolution.
func (s *EdgeState) between(lo, hi int64) int64 {
	from, to := float64(lo), float64(hi)
	if to <= from*(1+s.Resolution) || hi-lo < 2 {
		return lo
	}
	step := from * (1 + 0.9*s.Resolution) // round may go up
	achieved := s.at[hi].achieved
	guess := achieved * (1 - s.Resolution/2)
	switch {
	case achieved >= to/(1+s.Resolution):
		// It failed by its latency, and says nothing of the capacity.
		guess = math.Sqrt(from * to)
	case achieved < from:
		guess = math.Sqrt(from * to)
	default:
		guess = max(guess, step) // the edge is expected there, or right above lo
	}
	return max(lo+1, min(round(guess), hi-1))
}
