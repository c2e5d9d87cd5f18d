package ab

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/analysis/effect"
	"raftrig/internal/analysis/stats"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/results"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/typed"
)

// threshold is the slowdown that ab tolerates, in percent: a fall of throughput, or a rise of latency.
//
// It is compared with the confidence intervals and not with the estimates, which exceed it half of
// the time if the true slowdown equals it. That amounts to the signed-rank test with its null
// hypothesis moved to the threshold, so the comparison's false-positive rate still holds.
type threshold float64

func parseThreshold(text string) (*threshold, error) {
	share, err := typed.Share(text)
	if err != nil || share == 1 { // 100% would pass a build that serves nothing
		return nil, errors.New("expected a percentage below 100%, such as 10%")
	}
	return new(threshold(math.Round(share*1e8) / 1e6)), nil
}

func (t threshold) String() string { return fmt.Sprintf("%g%%", float64(t)) }

// The results of a comparison with a threshold.
const (
	exceeded  = "exceeded"
	within    = "within"
	undecided = "undecided"
)

// thresholdResult has the result of all figures together, and the figures by their own results.
type thresholdResult struct {
	Percent   threshold `json:"percent"`
	Result    string    `json:"result"`
	Exceeded  []string  `json:"exceeded,omitempty"`
	Within    []string  `json:"within,omitempty"`
	Undecided []string  `json:"undecided,omitempty"`
	// PairsNeeded estimates the pairs that would decide it. It is absent if no number of pairs would.
	PairsNeeded int `json:"pairs_needed,omitempty"`

	remedy string
}

func (t threshold) judge(differences []stats.Difference, runs ...stats.Run) *thresholdResult {
	figures := map[string][]string{}
	for _, m := range stats.Tested() {
		result := undecided // if too few runs have the figure
		for _, d := range differences {
			if d.Figure == m.Name {
				result = t.judgeFigure(d)
			}
		}
		if result == within && understated(m, runs) {
			result = undecided
		}
		figures[result] = append(figures[result], m.Name)
	}
	r := &thresholdResult{Percent: t, Result: within, Exceeded: figures[exceeded], Within: figures[within], Undecided: figures[undecided]}
	if r.Exceeded != nil {
		r.Result = exceeded
	} else if r.Undecided != nil {
		r.Result = undecided
	}
	return r
}

// advise says what would decide an undecided result. One figure is enough to exceed the threshold,
// but all must be within it.
func (r *thresholdResult) advise(differences []stats.Difference, runs []stats.Run) {
	const never = stats.MaxPairs + 1
	toExceed, toPass, lacking := never, 0, []string(nil)
	for i, m := range stats.Tested() {
		j := slices.IndexFunc(differences, func(d stats.Difference) bool { return d.Figure == m.Name })
		if j < 0 || understated(m, runs) {
			toPass, lacking = never, append(lacking, m.Name)
		}
		if j < 0 {
			continue
		}
		worse := 1.0
		if isThroughput := i == 0; isThroughput {
			worse = -1
		}
		needed := effect.PairsToExclude(worse*float64(r.Percent), m, differences[j], runs)
		if toPass = max(toPass, needed); worse*differences[j].Percent > float64(r.Percent) {
			toExceed, toPass = min(toExceed, needed), never
		}
	}
	switch needed := min(toExceed, toPass); {
	case needed < never:
		r.PairsNeeded, r.remedy = needed, fmt.Sprintf("about %d pairs would decide it: use PAIRS=%[1]d", needed)
	case lacking != nil:
		r.remedy = fmt.Sprintf("no number of pairs would decide it while %s is missing or only a lower bound: use a longer MEASURE, or a load that both sides sustain", listing.JoinFunc(lacking, " or ", readable))
	default:
		r.remedy = fmt.Sprintf("over %d pairs would be needed, because the change is too close to it for this noise: use a quieter host, a longer MEASURE or another THRESHOLD", stats.MaxPairs)
	}
}

// understated reports whether B's true latency may be any higher than a run has measured.
func understated(m stats.Metric, runs []stats.Run) bool {
	return m.Rank > 0 && slices.ContainsFunc(runs, func(r stats.Run) bool {
		bound := swept.Latency(m.Rank, r.Row).Bound
		return r.B && bound != results.Exact && bound != results.AtMost
	})
}

func (t threshold) judgeFigure(d stats.Difference) string {
	least, most := d.From, d.To
	if isThroughput := d.Figure == stats.Metrics[0].Name; isThroughput {
		least, most = -d.To, -d.From
	}
	const rounding = 1e-9 // of the logarithms
	switch limit := float64(t) + rounding; {
	case least > limit:
		return exceeded
	case most <= limit:
		return within
	}
	return undecided
}

// done replaces stats.Sequential.Done. Halfway, a significant difference is not enough to end the
// comparison: the threshold must be decided.
func (t threshold) done(plan stats.Sequential, runs []stats.Run) bool {
	if hasInterim := plan.Alpha() < stats.Alpha; hasInterim && len(runs) == 2*((plan.Pairs+1)/2) {
		differences, _, _ := stats.Compare(runs, plan.Alpha())
		return t.judge(differences, runs...).Result != undecided
	}
	return len(runs) >= 2*plan.Pairs
}

// conclusion states the result with its rule. Without a threshold there is none.
func (r *thresholdResult) conclusion() []string {
	switch {
	case r == nil:
		return nil
	case r.Result == exceeded:
		return []string{fmt.Sprintf("B exceeds the threshold of %v: the whole confidence interval lies beyond it for %s", r.Percent, listing.JoinFunc(r.Exceeded, ", ", readable))}
	case r.Result == within:
		return []string{fmt.Sprintf("B is within the threshold of %v: the confidence intervals of throughput, p50 and p99 exclude a larger slowdown", r.Percent)}
	}
	return []string{fmt.Sprintf("The threshold of %v is undecided for %s; %s", r.Percent, listing.JoinFunc(r.Undecided, ", ", readable), r.remedy)}
}

// readable is a metric's name in a sentence, which has no use for its unit.
func readable(metric string) string {
	name := effect.Readable(metric)
	return name
}
