package race

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"raftrig/internal/results"
)

const (
	// A later round has at most this many returning candidates, and new ones.
	survivors, newcomers = 3, 3
	// enoughRuns of every survivor end a race that has no new candidate.
	enoughRuns = 5
	// leastGain is what a change must gain even without noise.
	leastGain = 0.02
	// usualNoise counts as one observation of the noise, so that the first rounds have an estimate.
	usualNoise = 0.04
	// A run that differs from its candidate's others by more than outlier shows no drift, and counts
	// as that much noise.
	outlier = 1.1 // a factor of three
	// cliff separates scores that are not comparable, such as those of a served and an overloaded run.
	cliff = 10
)

// Race selects candidates. Its state depends only on the scores and failures that it was given.
type Race struct {
	// values has the numbers of the values to try, by setting.
	values [][]int
	budget int
	start  Candidate

	round, runs int
	pending     []Candidate
	current     []scored // of this round, not yet corrected for drift

	order  []Candidate // by their first run
	scores map[Candidate][]float64
	failed []Candidate
	// squares and freedom pool the variance of equal runs.
	squares float64
	freedom int
}

type scored struct {
	Candidate
	score float64
}

// New returns a race of at most budget runs. values has, for each setting, the numbers of the values
// that differ from its starting one. first is the score of the starting point's first run.
func New(values [][]int, budget int, first float64) *Race {
	r := &Race{values: values, budget: budget, start: Start(len(values)), scores: map[Candidate][]float64{}}
	r.current, r.runs = []scored{{r.start, first}}, 1
	r.begin(Opening(values))
	// The starting point also comes last, so that a failure of the host cannot pass for the last candidates'.
	r.pending = append(r.pending, r.start)
	return r
}

// Opening returns the first round's candidates, other than the starting point.
func Opening(values [][]int) (all []Candidate) {
	start := Start(len(values))
	combined := [...]Candidate{start, start, start}
	for setting, numbers := range values {
		for _, value := range numbers {
			all = append(all, start.With(setting, value))
		}
		for i := 0; i < len(combined) && len(numbers) > 0; i++ { // the first, the middle and the last
			combined[i] = combined[i].With(setting, numbers[i*(len(numbers)-1)/2])
		}
	}
	for _, c := range combined {
		if c != start && !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	return all
}

// begin starts a round. Its order is the same on every replay.
func (r *Race) begin(candidates []Candidate) {
	r.round++
	rand.New(rand.NewPCG(uint64(r.round), uint64(len(candidates)))).Shuffle(len(candidates), func(i, j int) {
		candidates[i], candidates[j] = candidates[j], candidates[i]
	})
	r.pending = candidates
}

// Round returns the number of the current round, from 1.
func (r *Race) Round() int { return r.round }

// Pending returns the rest of the current round in order. It is empty once the race has ended.
func (r *Race) Pending() []Candidate { return r.pending }

// Runs counts the runs so far, including those that failed.
func (r *Race) Runs() int { return r.runs }

// Add takes the score of a pending candidate.
func (r *Race) Add(c Candidate, score float64) {
	r.current = append(r.current, scored{c, score})
	r.runs++
	r.advance(func(other Candidate) bool { return other == c })
}

// Fail removes a pending candidate that did not start or that crashed, and all that include its changes.
func (r *Race) Fail(c Candidate) {
	r.runs++
	r.failed = append(r.failed, c)
	r.advance(r.excluded)
}

// Disqualify removes the leader of a race that has ended, so that the next one leads.
func (r *Race) Disqualify() { r.failed = append(r.failed, r.Leader()) }

// Stop ends the race with the runs that it has.
func (r *Race) Stop() {
	r.settle()
	r.pending = nil
}

func (r *Race) excluded(c Candidate) bool { return slices.ContainsFunc(r.failed, c.includes) }

func (r *Race) advance(done func(Candidate) bool) {
	if r.pending = slices.DeleteFunc(slices.Clone(r.pending), done); len(r.pending) > 0 {
		return
	}
	r.settle()
	returning, fresh := r.contenders(), r.neighbors()
	left := r.budget - r.runs
	fresh = fresh[:min(len(fresh), newcomers, max(0, left-len(returning)))]
	wantsRuns := func(c Candidate) bool { return len(r.scores[c]) < enoughRuns }
	if len(returning) <= left && (len(fresh) > 0 || len(returning) > 1 && slices.ContainsFunc(returning, wantsRuns)) {
		r.begin(slices.Concat(returning, fresh))
	}
}

// settle corrects the current round's scores for drift, and learns the noise from them.
func (r *Race) settle() {
	var shifts []float64
	for _, run := range r.current {
		if r.scores[run.Candidate] != nil && math.Abs(run.score-r.estimate(run.Candidate)) < outlier {
			shifts = append(shifts, run.score-r.estimate(run.Candidate))
		}
	}
	drift := results.Median(shifts)
	for _, run := range r.current {
		c, score := run.Candidate, run.score-drift
		if n := float64(len(r.scores[c])); n == 0 {
			r.order = append(r.order, c)
		} else if residual := score - r.estimate(c); math.Abs(residual) < cliff {
			r.squares, r.freedom = r.squares+min(residual*residual, outlier*outlier)*n/(n+1), r.freedom+1
		}
		r.scores[c] = append(r.scores[c], score)
		slices.Sort(r.scores[c])
	}
	if r.current = nil; len(shifts) > 0 && r.freedom > 0 {
		r.freedom-- // for the drift
	}
}

func (r *Race) estimate(c Candidate) float64 { return results.Median(r.scores[c]) }

// noise is the standard deviation of one run's score.
func (r *Race) noise() float64 {
	return math.Sqrt((r.squares + usualNoise*usualNoise) / float64(r.freedom+1))
}

// price is what each further change must gain. The first one costs less, because the confirmation tests it.
func (r *Race) price() float64 { return max(leastGain, 1.5*r.noise()) }

// doubt is the standard error of a candidate's estimate.
func (r *Race) doubt(c Candidate) float64 { return r.noise() / math.Sqrt(float64(len(r.scores[c]))) }

func (r *Race) merit(c Candidate) float64 {
	merit := r.estimate(c) - r.doubt(c)/2
	if c != r.start {
		merit -= leastGain + r.price()*float64(c.Changes()-1)
	}
	return merit
}

// ranking returns the candidates of the finished rounds that have not failed, the best first.
func (r *Race) ranking() []Candidate {
	var all []scored
	for _, c := range r.order {
		if !r.excluded(c) {
			all = append(all, scored{c, r.merit(c)})
		}
	}
	slices.SortStableFunc(all, func(a, b scored) int { return cmp.Compare(b.score, a.score) })
	return results.Map(all, func(s scored) Candidate { return s.Candidate })
}

// Leader returns the best candidate of the finished rounds, which may be the starting point.
func (r *Race) Leader() Candidate { return cmp.Or(append(r.ranking(), r.start)...) }

// contenders returns the candidates that may still be the best. There are two if possible, because one
// alone could not tell its own noise from drift.
func (r *Race) contenders() []Candidate {
	all := r.ranking()
	// The best that has only some of the leader's changes comes second, so that one bad run cannot keep it out.
	if i := slices.IndexFunc(all, func(c Candidate) bool { return c != all[0] && c != r.start && all[0].includes(c) }); i > 1 {
		all = slices.Concat(all[:1], all[i:i+1], all[1:i], all[i+1:])
	}
	n := min(2, len(all))
	for n < min(survivors, len(all)) && r.merit(all[0])-r.merit(all[n]) < 2*math.Hypot(r.doubt(all[0]), r.doubt(all[n])) {
		n++
	}
	return all[:n]
}
