package faultrun

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// baselinePeriod is how long before the first fault the requests show what is usual.
	baselinePeriod = 5 * time.Second
	// fewest of them that have a p99.
	fewest = 100
	// awayMost is for how long the client may be away without a word, and as a share of
	// an outage.
	awayMost      = 100 * time.Millisecond
	awayMostShare = 10
	// tenth of a second.
	tenth = 100 * time.Millisecond
)

// Cost fills in what faults did to the requests of a run, which were sent until end, and
// gives its tenths of a second.
func Cost(faults []record.Fault, res *loadgen.Result, c loadgen.Config, end time.Duration) []record.Tenth {
	answers, series := available(res.Endings, end), tenths(res.Endings)
	var reads []time.Duration // when they were answered, if they require no leader
	for _, e := range res.Endings {
		if c.Consistency == loadgen.Local && c.ReadFrom != loadgen.FromLeader && e.Kind() == loadgen.Read && e.OK() {
			reads = append(reads, e.At())
		}
	}
	due := res.Endings // sorted in place and back, because a copy takes up to 128 MiB
	defer slices.SortFunc(due, func(a, b loadgen.Ending) int { return cmp.Compare(a.At(), b.At()) })
	slices.SortFunc(due, func(a, b loadgen.Ending) int { return cmp.Compare(a.Due(), b.Due()) })

	var made []*record.Fault
	for i := range faults {
		if faults[i].Err == "" {
			made = append(made, &faults[i])
		}
	}
	var baseline, baselineP50 record.Percentile
	var slow, quiet time.Duration // from here on an answer, or a time without one, is not as usual
	var usual refusals
	for _, s := range res.Run.Series {
		if len(made) > 0 && float64(s.Second+1) <= made[0].BegunAtS[0] && slices.Contains(res.Run.Lacked, "Inspector") { // see loadMonitor.mayRefuse
			usual.add(s)
		}
	}
	gap := time.Duration(c.Burst) * time.Second / time.Duration(c.Rate)
	var spacing time.Duration // the longest between two answers of a healthy cluster
	if len(made) > 0 {
		spacing = usualSpacing(between(due, 0, seconds(made[0].BegunAtS[0])), gap)
	}
	last := make([]int, len(made)) // each fault's figures cover those up to this one
	for i, f := range made {
		last[i] = lastOverlapping(made, i, func(at time.Duration) bool { return unavailableFor(answers, at, spacing) > 0 })
		from, next, calm := seconds(f.BegunAtS[0]), end, made[last[i]].CalmAtS
		if last[i]+1 < len(made) {
			next = min(next, seconds(made[last[i]+1].BegunAtS[0]))
		}
		if last[i] > i && calm != nil && *calm < f.UndoneAtS[0] {
			calm = nil
		}
		if i == 0 {
			slow = 2 * p99(between(due, from-baselinePeriod, from))
			if p, _ := percentileOfAll(99, between(due, from-baselinePeriod, from), 0); slow > 0 {
				baseline = *p // unknown if it is among the unacknowledged
				p, _ = percentileOfAll(50, between(due, from-baselinePeriod, from), 0)
				baselineP50 = *p
			}
			_, quiet, _ = silence(answers, from-baselinePeriod, from)
			quiet = max(2*quiet, awayMost)
		}
		to := next
		if calm != nil {
			to = min(to, seconds(*calm))
		}
		if f.Membership != nil { // a later fault may have begun during the change
			to = max(to, min(end, seconds(f.BegunAtS[1])))
		}
		f.P50BeforeUS, f.P99BeforeUS = baselineP50.US, baseline.US
		if during := between(due, from, max(from+time.Second, caughtUpAt(f, to))); len(during) >= fewest {
			p, _ := percentileOfAll(99, during, res.Run.Latency.BeyondUS)
			f.P99DuringUS, f.P99DuringAtLeast = p.US, p.AtLeast
			p, _ = percentileOfAll(50, during, res.Run.Latency.BeyondUS)
			f.P50DuringUS, f.P50DuringAtLeast = p.US, p.AtLeast
		}
		at, longest, _ := silence(answers, from, to)
		f.OutageS, f.OutageOpen = longest.Seconds(), calm == nil
		if reads != nil {
			_, unread, _ := silence(reads, from, to)
			f.ReadOutageS = new(unread.Seconds())
		}
		if f.UndoneAtS != nil {
			if undone := seconds(f.UndoneAtS[0]); undone < to {
				if _, back, open := silence(answers, undone, to); !open || calm != nil {
					f.BackS = new(back.Seconds())
				}
			}
		}
		if slow > 0 && len(f.Unrecovered) == 0 {
			back := served(due, from, next, slow, usual.tolerated())
			// It may have begun later. What is short enough to be usual, or the client's own, was
			// no part of it, and what the end of the fault has brought is in BackS.
			brought := f.UndoneAtS != nil && at >= seconds(f.UndoneAtS[0])
			if again := served(due, at, next, slow, usual.tolerated()); longest > quiet && !brought && again != at {
				back = again
			}
			if back < next {
				f.RecoveredS = new((back - from).Seconds())
			}
		}
		doubt(f, answers, res.Aways, spacing, from, to, longest)
	}

	// Each request that was lost belongs to one fault: the first in whose time it was
	// outstanding.
	lost := make([]int, len(made))
	for _, e := range due {
		if e.OK() {
			continue
		}
		for i, f := range made {
			to := end
			if f.CalmAtS != nil {
				to = seconds(*f.CalmAtS)
			} else if i+1 < len(made) {
				to = seconds(made[i+1].BegunAtS[0])
			}
			if e.Due() < to && e.At() >= seconds(f.BegunAtS[0]) {
				lost[i]++
				break
			}
		}
	}
	for i, f := range made {
		n := 0
		for _, of := range lost[i : last[i]+1] {
			n += of
		}
		f.LostS = float64(n) / float64(c.Rate)
	}
	return series
}

// caughtUpAt is when the nodes of a fault had caught up, or else otherwise.
func caughtUpAt(f *record.Fault, otherwise time.Duration) time.Duration {
	switch {
	case f.Membership != nil && f.Membership.RedundantS != nil:
		return seconds(f.BegunAtS[0] + *f.Membership.RedundantS)
	case f.Membership != nil:
		return seconds(f.BegunAtS[1])
	case f.UndoneAtS != nil && f.CaughtUpS != nil:
		return seconds(f.UndoneAtS[0] + *f.CaughtUpS)
	}
	return otherwise
}

// available returns the instants up to end at which the system was seen to be available,
// given the endings in the order in which they ended. Every acknowledged write counts. A
// read counts only if no write has been waiting or lost since the last acknowledged one:
// a node that cannot commit may still serve reads, and where writes are rare the gaps
// between them are no outage.
func available(endings []loadgen.Ending, end time.Duration) (answers []time.Duration) {
	answers = make([]time.Duration, 0, len(endings))
	oldest := never // the first instant of the writes that end later
	final := 0      // answers[final:] are reads that may not count
	flush := func() {
		final += len(slices.DeleteFunc(answers[final:], func(at time.Duration) bool { return at > oldest }))
		answers = answers[:final]
	}
	for _, e := range slices.Backward(endings) {
		counts := e.OK() && e.At() <= end
		if e.Kind() == loadgen.Read {
			if counts {
				answers = append(answers, e.At())
			}
			continue
		}
		if counts {
			flush()
			answers, final = append(answers, e.At()), final+1
		}
		oldest = min(oldest, e.Due())
	}
	flush()
	slices.Reverse(answers)
	return answers
}

// usualSpacing returns the longest time between two answers that is no outage. gap is the time between
// requests. A cluster that does not pipeline answers once per replication step, which even the
// quickest of the writes before the first fault has taken.
func usualSpacing(before []loadgen.Ending, gap time.Duration) time.Duration {
	var step time.Duration
	for _, e := range before {
		if e.OK() && e.Kind() == loadgen.Write {
			step = min(cmp.Or(step, e.Latency()), e.Latency())
		}
	}
	return max(2*awayMost, 10*gap, stepsBehind*step)
}

// unavailableFor returns how long an outage had lasted at a time, or 0 if there was none.
func unavailableFor(answers []time.Duration, at, spacing time.Duration) time.Duration {
	if i, _ := slices.BinarySearch(answers, at); i > 0 && at-answers[i-1] > spacing {
		return at - answers[i-1]
	}
	return 0
}

// doubt says of a fault why its figures are none.
func doubt(f *record.Fault, answers []time.Duration, aways []loadgen.Away, spacing, from, to, outage time.Duration) {
	if already := unavailableFor(answers, from, spacing); already > 0 {
		f.StoredStatus = record.FaultDuringOutage
		f.Err = fmt.Sprintf("the system had already been unavailable for %.1f s when it began", already.Seconds())
		return
	}
	var away time.Duration
	for _, a := range aways {
		away = max(away, min(a.To, to)-max(a.From, from))
	}
	if away > max(awayMost, outage/awayMostShare) {
		f.StoredStatus = record.FaultClientStalled
		f.Err = fmt.Sprintf("the client itself stalled for %.1f s of it: it was suspended or starved of CPU", away.Seconds())
	}
}

func seconds(s float64) time.Duration { return time.Duration(s * 1e9) }

// silence is the longest time between two answers from one time to another, and when it
// began; open says that it went on to the end.
func silence(answers []time.Duration, from, to time.Duration) (began, longest time.Duration, open bool) {
	i, _ := slices.BinarySearch(answers, from)
	at, last := from, from
	for ; i < len(answers) && answers[i] < to; i++ {
		if answers[i]-last > longest {
			at, longest = last, answers[i]-last
		}
		last = answers[i]
	}
	if to-last > longest {
		return last, to - last, true
	}
	return at, longest, false
}

// between are the requests that were due from one time until another.
func between(due []loadgen.Ending, from, to time.Duration) []loadgen.Ending {
	at := func(t time.Duration) int {
		i, _ := slices.BinarySearchFunc(due, t, func(e loadgen.Ending, t time.Duration) int { return cmp.Compare(e.Due(), t) })
		return i
	}
	return due[at(from):max(at(from), at(to))]
}

// p99 of those that were acknowledged; 0 when they are too few.
func p99(some []loadgen.Ending) time.Duration {
	var all []time.Duration
	for _, e := range some {
		if e.OK() {
			all = append(all, e.Latency())
		}
	}
	if len(all) < fewest {
		return 0
	}
	return rank(all, 99)
}

// rank of some latencies, in percent. It sorts them.
func rank(all []time.Duration, percent int) time.Duration {
	slices.Sort(all)
	return all[(len(all)*percent+99)/100-1]
}

// served is the beginning of the first 2 s in which all but a tolerated share were acknowledged,
// 99 % of them not slower than slow; to when there are none before that.
func served(due []loadgen.Ending, from, to time.Duration, slow time.Duration, tolerated float64) time.Duration {
	some := between(due, from, to)
	n, lost, late := 0, 0, 0 // of some[i:i+n]
	count := func(e loadgen.Ending, by int) {
		n += by
		if !e.OK() {
			lost += by
		} else if e.Latency() > slow {
			late += by
		}
	}
	begins := from
	for i := range some {
		if i > 0 {
			count(some[i-1], -1)
			begins = some[i].Due()
		}
		if begins+steadyPeriod > to {
			break
		}
		for i+n < len(some) && some[i+n].Due() < begins+steadyPeriod {
			count(some[i+n], 1)
		}
		if n > 0 && float64(lost) <= tolerated*float64(n) && some[i].OK() && late*100 <= n {
			return begins
		}
	}
	return to
}

// tenths of a second, up to the last in which a request ended.
func tenths(endings []loadgen.Ending) (all []record.Tenth) {
	var ok []time.Duration
	for i, e := range endings {
		for len(all) <= int(e.At()/tenth) {
			all, ok = append(all, record.Tenth{}), ok[:0]
		}
		t := &all[len(all)-1]
		if e.OK() {
			t.OK++
			ok = append(ok, e.Latency())
		} else {
			t.Errors++
		}
		if last := i+1 == len(endings) || endings[i+1].At()/tenth != e.At()/tenth; last && len(ok) > 0 {
			t.P50US, t.P99US = float64(rank(ok, 50))/1e3, float64(rank(ok, 99))/1e3
		}
	}
	return all
}
