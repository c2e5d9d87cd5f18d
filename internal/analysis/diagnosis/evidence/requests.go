package evidence

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// Requests is what the servers counted and timed of all their clients' requests. A watch has no
// other source of latencies.
type Requests struct {
	signals *Signals
	parts   Parts
	nodes   []int
}

// TimedWrites returns the writes that some members timed, for each interval that has any.
func (r Requests) TimedWrites(nodes ...int) (all Seconds) {
	for _, p := range r.signals.Intervals() {
		second := Second{At: p.From}
		var writes, time float64
		for _, n := range nodes {
			count, took := r.signals.Increase(signals.Writes, n, p), r.signals.Increase(signals.WriteTime, n, p)
			if count <= 0 || took <= 0 {
				continue
			}
			writes += count
			time += took
			if slowest := max(took/count, r.signals.longestIn(signals.WriteLongest, n, p)); slowest > second.Max {
				second.Max, second.SlowestNode = slowest, n
			}
		}
		if writes > 0 {
			second.P50, second.Mean, second.OK = time/writes, time/writes, writes/p.Length()
			all = append(all, second)
		}
	}
	return all
}

// withTimedWrites returns a latency whose figures are those of some members' writes.
func (r Requests) withTimedWrites(l Latency, nodes []int) Latency {
	l.Seconds = r.TimedWrites(nodes...)
	l.P50, l.Mean, l.P99, l.Max = l.Seconds.TypicalP50(), l.Seconds.mean(), l.Seconds.quantile(1, meanOf), l.Seconds.Max()
	return l
}

// TimedTypes returns the latency of each type of request that the members timed. Its P50 is the
// median of their readings' means within the focus, and its P99 the longest request of the window.
func (r Requests) TimedTypes(focus Period) (all []RequestType) {
	means := map[string][]float64{}
	for _, counter := range r.parts.All(signals.Requests) {
		i := slices.IndexFunc(all, func(t RequestType) bool { return t.Name == counter.Name })
		if i < 0 {
			i = len(all)
			all = append(all, RequestType{Name: counter.Name})
		}
		t, timer := &all[i], r.parts.Of(counter, signals.RequestTime)
		for step, count := range counter.Steps() {
			mean := ratio(timer.IncreaseIn(step), count)
			if mean <= 0 {
				continue
			}
			t.P99 = max(t.P99, mean)
			if step.Overlaps(focus) {
				means[t.Name] = append(means[t.Name], mean)
			}
		}
		t.P50 = results.Quantile(means[t.Name], 0.5)
		t.P99 = max(t.P99, r.parts.Of(counter, signals.RequestLongest).Max())
	}
	return all
}

// FailedWrites counts the writes that the servers failed during the window.
func (r Requests) FailedWrites() (count float64) {
	for _, n := range r.nodes {
		count += r.signals.Node(signals.FailedWrites, n).Increase()
	}
	return count
}

// ErrorCount is how often the servers returned one error for one type of request.
type ErrorCount struct {
	Name  string
	Count float64
	Nodes []int
}

// Errors pools the members' counts of a signal of errors, and returns the commonest first.
func (r Requests) Errors(signal string) (all []ErrorCount) {
	for _, counter := range r.parts.All(signal) {
		if counter.Increase() <= 0 {
			continue
		}
		i := slices.IndexFunc(all, func(c ErrorCount) bool { return c.Name == counter.Name })
		if i < 0 {
			i = len(all)
			all = append(all, ErrorCount{Name: counter.Name})
		}
		all[i].Count += counter.Increase()
		all[i].Nodes = append(all[i].Nodes, counter.Node)
	}
	slices.SortStableFunc(all, func(a, b ErrorCount) int { return cmp.Compare(b.Count, a.Count) })
	return all
}
