package tune

import (
	"time"

	"raftrig/internal/analysis/stats"
	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
)

// A time limit ends the race early, and lowers the number of pairs before the first one is made. It never
// interrupts the first round or the confirmation. These decisions use only the logged times, so a resumed plan repeats them.

// checkLimit refuses a limit that leaves no time to try each value and to confirm one.
func (y *Strategy) checkLimit(cold time.Duration) error {
	timing := study.Timing{Cluster: study.PerRun, Cold: cold, JIT: y.jit, Product: y.subject.Product, Options: y.subject.Options()}
	least := timing.Of(append(y.afterRace(stats.MinPairs), y.work(racing, y.firstRound()))...)
	if y.Limit > 0 && y.Limit < least {
		remedy := "try fewer values"
		if !y.Quick {
			remedy = "add QUICK=1"
		}
		return option.About(option.TIME_LIMIT, exit.Usagef("TIME_LIMIT=%v: trying each value once and confirming the best takes about %v: raise it, or %s", y.Limit, least.Round(time.Second), remedy))
	}
	return nil
}

// afterRace is the work that follows the race if its leader is confirmed.
func (y *Strategy) afterRace(pairs int) []study.Work {
	return []study.Work{
		y.work(confirming, 2*pairs-len(y.in(confirming))), y.work(light, 2*y.size.lightPairs-len(y.in(light))), y.work(crashing, 1),
	}
}

// seconds is the time of a run, without any wait for the host's lock.
func (t trial) seconds() float64 {
	if t.Run != nil && t.JIT != nil {
		return t.Took.Seconds() + t.JIT.WarmupS
	}
	return t.Took.Seconds()
}

func (y *Strategy) spent() (total time.Duration) {
	for _, t := range y.trials {
		total += time.Duration(t.seconds() * float64(time.Second))
	}
	return total
}

// cost estimates work from the race's runs so far.
func (y *Strategy) cost(work ...study.Work) (total time.Duration) {
	raced, usual := y.work(racing, 1), results.Median(results.Map(y.in(racing), trial.seconds))
	overhead := max(0, time.Duration(usual*float64(time.Second))-raced.Warmup-raced.Length)
	for _, w := range work {
		total += time.Duration(w.Runs) * (overhead + w.Warmup + w.Length)
	}
	return total
}

// pairsWithin returns the pairs that fit into a part of the limit, but enough to show a gain.
func (y *Strategy) pairsWithin(part time.Duration) int {
	if y.Limit == 0 {
		return y.Pairs
	}
	return min(y.Pairs, max(stats.MinPairs, int(part/y.cost(y.work(confirming, 2)))))
}

// outOfTime reports whether a further run of the race would take from the confirmation's half of the limit.
func (y *Strategy) outOfTime() bool {
	return y.Limit > 0 && y.spent()+y.cost(append(y.afterRace(y.pairsWithin(y.Limit/2)), y.work(racing, 1))...) > y.Limit
}

// Ahead implements study.Strategy. It assumes that a gain is confirmed, by all pairs.
func (y *Strategy) Ahead(*study.Subject) []study.Work {
	pairs, runs := y.Pairs, y.Runs
	if y.race != nil {
		pairs, runs = y.confirmation.Pairs, y.Runs-y.race.Runs()
	}
	work := y.afterRace(pairs)
	switch y.pending()[0].phase {
	case racing:
		if y.Limit > 0 {
			runs = min(runs, y.runsWithinLimit(work))
		}
		return append([]study.Work{y.work(racing, max(1, runs))}, work...)
	case confirming:
		return work
	case light:
		return work[1:]
	}
	return work[2:]
}

func (y *Strategy) runsWithinLimit(later []study.Work) int {
	if y.trials == nil {
		timing := study.Timing{Cluster: study.PerRun, Product: y.subject.Product, Options: y.subject.Options()}
		return max(y.firstRound(), int((y.Limit-timing.Of(later...))/(timing.Of(y.work(racing, 1))+y.jit)))
	}
	return int((y.Limit - y.spent() - y.cost(later...)) / y.cost(y.work(racing, 1)))
}
