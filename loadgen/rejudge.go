package loadgen

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"raftrig/record"
)

// Rejudge a record from elsewhere by what it holds, not by its own word: from its
// histograms, counters, seconds and hosts, and by DefaultLimits. doubts name the figures
// that contradict each other, or that a judgement wants and are not there. With doubts the
// verdict is worth nothing.
func Rejudge(run *record.Run) (v record.Verdict, doubts []string) {
	doubt := func(wrong bool, format string, args ...any) {
		if wrong {
			doubts = append(doubts, fmt.Sprintf(format, args...))
		}
	}
	r := *run
	k, m := r.Knobs, r.Measured
	open := k.Mode == Open.String()
	doubt(r.Schema < record.Schema, "schema %d leaves unanswered requests out of the percentiles: run it again", r.Schema)
	doubt(!open && k.Mode != Closed.String() || open && k.Rate <= 0 || !open && k.Threads <= 0, "mode %q with rate %d and %d threads is not a possible load", k.Mode, k.Rate, k.Threads)
	doubt(!(r.MeasuredS > 0) || r.Script == "" && r.MeasuredS > k.MeasureS+1, "measured for %v s of %v s", r.MeasuredS, k.MeasureS)
	for _, w := range []struct {
		name string
		record.Counters
	}{{"warm-up", r.Warmup}, {"measured window", m}} {
		least := min(w.Offered, w.OK, w.Failed, w.NoReply, w.Lost, w.DroppedCap, w.DroppedNoLeader)
		doubt(least < 0 || !w.Balanced(), "the counters of the %s do not add up: offered %d, ok %d, failed %d, unanswered %d, dropped %d",
			w.name, w.Offered, w.OK, w.Failed, w.Unanswered, w.Dropped())
	}
	if due := dueIn(&r); open {
		slack := 0.01*due + float64(max(1, k.Burst))
		if k.Arrival == Poisson.String() {
			slack += 6 * math.Sqrt(due*float64(max(1, k.Burst)))
		}
		doubt(math.Abs(float64(m.Offered)-due) > slack, "offered %d in %v s, but %d/s schedules %.0f", m.Offered, r.MeasuredS, k.Rate, due)
	}

	again := func(name string, d *record.Distribution, count, beyond int64) {
		doubt(d.Count != count || d.Beyond != beyond, "%s has %d values and %d unacknowledged requests, but the counters have %d and %d", name, d.Count, d.Beyond, count, beyond)
		new, err := recomputed(*d, r.Rig.OutOfRange)
		if err != nil {
			doubt(true, "%s: %v", name, err)
			return
		}
		differs := func(a, b float64) bool { return math.Abs(a-b) > 1e-6*math.Abs(b)+1e-3 }
		doubt(differs(d.MeanUS, new.MeanUS), "%s: the mean is %s, but its histogram gives %s", name, human(d.MeanUS), human(new.MeanUS))
		doubt(len(d.Percentiles) != len(new.Percentiles), "%s has %d percentiles, but its histogram gives %d", name, len(d.Percentiles), len(new.Percentiles))
		for i, p := range new.Percentiles {
			if i >= len(d.Percentiles) {
				break
			}
			q := d.Percentiles[i]
			doubt(q.Rank != p.Rank || q.AtLeast != p.AtLeast || differs(q.US, p.US), "%s: p%v is %s%s, but its histogram gives p%v %s%s",
				name, q.Rank, q.Bound(), human(q.US), p.Rank, p.Bound(), human(p.US))
			new.Percentiles[i].AtMost = q.AtMost
		}
		*d = new
	}
	again("latency", &r.Latency, m.OK, m.Offered-m.OK)
	if r.Served != nil {
		d := *r.Served
		d.Histogram = r.Latency.Histogram
		again("latency of the served requests", &d, m.OK, 0)
	}
	again("service time", &r.Service, m.OK, m.Offered-m.OK)
	again("lag", &r.Lag, r.Lag.Count, 0)
	for _, x := range r.Operations {
		again("latency of "+x.Name, &x.Latency, x.OK, x.Unserved+x.Dropped)
	}
	if r.Upkeep != nil {
		u := *r.Upkeep
		again("latency during snapshots", &u.During, m.OK-u.Otherwise.Count, u.During.Beyond)
		again("latency between snapshots", &u.Otherwise, u.Otherwise.Count, m.Offered-m.OK-u.During.Beyond)
	}
	for _, x := range r.Sizes {
		again(fmt.Sprintf("latency of %d-byte writes", x.Bytes), &x.Latency, x.Latency.Count, x.Latency.Beyond)
	}
	for _, x := range r.Readers {
		if x.Latency != nil {
			d := *x.Latency
			again(fmt.Sprint("latency of reads on node ", x.Node), &d, x.Served, 0)
		}
	}
	r.Kinds = maps.Clone(r.Kinds)
	var kinds, dropped int64
	for _, name := range slices.Sorted(maps.Keys(r.Kinds)) {
		kind := r.Kinds[name]
		kinds, dropped = kinds+kind.OK, dropped+kind.Dropped
		again("latency of "+name, &kind.Latency, kind.OK, kind.Unserved+kind.Dropped)
		again("service time of "+name, &kind.Service, kind.OK, kind.Unserved+kind.Dropped)
		r.Kinds[name] = kind
	}
	doubt(len(r.Kinds) > 0 && kinds != m.OK, "%d requests of all kinds were answered, but the counters have %d", kinds, m.OK)
	// Older records leave dropped requests out of the kinds.
	doubt(dropped != 0 && dropped != m.Dropped(), "%d requests of all kinds were dropped, but the counters have %d", dropped, m.Dropped())
	if open && r.Lag.Count == m.OK && m.OK > 0 {
		sum := r.Service.MeanUS + r.Lag.MeanUS
		doubt(math.Abs(r.Latency.MeanUS-sum) > 0.01*sum+1, "the mean latency is %s, but service time and lag add up to %s", human(r.Latency.MeanUS), human(sum))
	}
	if !open && r.MeasuredS > 0 && k.Threads > 0 {
		// Little's ratio leaves out the drain. Unlike the histogram, it includes unanswered requests,
		// and each thread's last request of the warm-up.
		little := r.Latency.MeanUS / 1e6 * float64(m.OK) / r.MeasuredS / float64(k.Threads)
		slowestS := 0.0
		for _, s := range r.Series {
			slowestS = max(slowestS, s.MaxUS/1e6)
		}
		edge, answered := 0.01+slowestS/r.MeasuredS, m.OK == m.Offered && r.Warmup.OK == r.Warmup.Offered
		doubt(r.Little < little-edge || answered && r.Little > little+edge, "Little's ratio is %.3f, but its figures give %.3f", r.Little, little)
	}
	// It would excuse errors, drops, queues and new leaders.
	doubt(r.Script != "" && (len(r.Tenths) == 0 || len(r.Faults)+len(r.Spikes) == 0), "it has a fault script but no fault results")
	doubts = append(doubts, doubtRamp(&r)...)
	doubts = append(doubts, doubtSeries(&r)...)
	doubts = append(doubts, doubtHosts(&r)...)
	doubts = append(doubts, doubtClients(&r)...)
	doubt(r.Rig.AwayS < 0 || r.Rig.AwayLongestS > r.Rig.AwayS || r.Rig.AwayS > r.MeasuredS+1, "the client's stalls are impossible: %v s of %v s, the longest %v s", r.Rig.AwayS, r.MeasuredS, r.Rig.AwayLongestS)
	if len(doubts) > 0 {
		return record.Verdict{}, doubts
	}
	return Judge(&r, DefaultLimits()), nil
}

// recomputed from the histogram, of which the largest value is known more exactly.
func recomputed(d record.Distribution, outOfRange int64) (record.Distribution, error) {
	h, err := d.Decode()
	if err != nil {
		return d, err
	}
	ns := func(us float64) int64 { return int64(math.Round(min(us, 1e15) * 1e3)) }
	top := ns(d.MaxUS)
	if d.Count > 0 && !h.ValuesAreEquivalent(top, h.Max()) && (outOfRange == 0 || top < h.Max()) {
		return d, fmt.Errorf("the maximum is %s, but its histogram gives %s", human(d.MaxUS), human(float64(h.Max())/1e3))
	}
	if d.Beyond < 0 {
		return d, fmt.Errorf("a negative number of unacknowledged requests, %d", d.Beyond)
	}
	return record.NewDistribution(h, top, d.Beyond, ns(d.BeyondUS)), nil
}

// doubtSeries holds the seconds against the counters: how many were answered while the
// window was open is the throughput.
func doubtSeries(r *record.Run) (doubts []string) {
	var offered, ok, within, edges int64
	from, to := r.Knobs.WarmupS, r.Knobs.WarmupS+r.MeasuredS
	for i, s := range r.Series {
		if s.Second != i || min(s.Offered, s.OK, s.Failed, s.Lost, s.Dropped, s.InFlight) < 0 {
			return []string{fmt.Sprintf("second %d of its series is out of order or has a negative count", i)}
		}
		offered, ok = offered+s.Offered, ok+s.OK
		switch begin, end := float64(i), float64(i+1); {
		case begin >= from && end <= to:
			within += s.OK
		case end > from && begin < to:
			edges += s.OK
		}
	}
	if all := r.Warmup.Offered + r.Measured.Offered; offered != all {
		doubts = append(doubts, fmt.Sprintf("its series has %d offered requests, but the counters have %d", offered, all))
	}
	if all := r.Warmup.OK + r.Measured.OK; ok != all {
		doubts = append(doubts, fmt.Sprintf("its series has %d answered requests, but the counters have %d", ok, all))
	}
	if n := r.Measured.OK - r.CarriedOver; float64(n) < 0.99*float64(within)-1 || float64(n) > 1.01*float64(within+edges)+1 {
		doubts = append(doubts, fmt.Sprintf("its series has %d to %d requests answered within the window, but the counters have %d", within, within+edges, n))
	}
	return doubts
}

// doubtClients holds those that shared a run against the whole. Each is judged by its own
// percentiles, of which no histogram is kept: but no percentile of all of them is above the
// largest of theirs, or below the least.
func doubtClients(r *record.Run) (doubts []string) {
	if max(1, len(r.Clients)) != max(1, r.Knobs.Clients) {
		return []string{fmt.Sprintf("it has results from %d clients, but was run with %d", len(r.Clients), r.Knobs.Clients)}
	}
	if len(r.Clients) == 0 {
		return nil
	}
	var sum record.Counters
	for _, c := range r.Clients {
		sum = sum.Plus(c.Measured)
	}
	if sum != r.Measured {
		doubts = append(doubts, fmt.Sprintf("its clients offered %d requests and had %d answered, but the counters have %d and %d", sum.Offered, sum.OK, r.Measured.Offered, r.Measured.OK))
	}
	for _, rank := range []float64{50, 99} {
		lag, ok1 := r.Lag.At(rank)
		latency, ok2 := r.Latency.At(rank)
		most, least := 0.0, math.Inf(1)
		for _, c := range r.Clients {
			if p, ok := c.Lag.At(rank); ok {
				most = max(most, p.US)
			}
			if p, ok := c.Latency.At(rank); ok {
				least = min(least, p.US)
			}
		}
		if ok1 && most < 0.99*lag.US-1 || ok2 && !latency.AtLeast && least > 1.01*latency.US+1 {
			doubts = append(doubts, fmt.Sprintf("p%v of lag or latency per client contradicts the combined figure", rank))
		}
	}
	return doubts
}

// doubtHosts wants to know whose the time of each host was.
func doubtHosts(r *record.Run) (doubts []string) {
	var members []int
	for _, h := range r.Hosts {
		members = append(members, h.Members...)
		shares := []float64{h.Run, h.Kernel, h.Others, h.Stolen, h.Idle}
		sum := 0.0
		for _, s := range shares {
			sum += s
		}
		switch {
		case len(h.Members) == 0:
			return []string{"a host has neither a node nor a client"}
		case h.Cores <= 0:
			doubts = append(doubts, fmt.Sprintf("there is no CPU accounting for %s", h.Title()))
		case slices.Min(shares) < 0 || math.Abs(sum-1) > 0.05:
			doubts = append(doubts, fmt.Sprintf("the CPU time of %s adds up to %.0f %%", h.Title(), 100*sum))
		case h.SpanS < 0.9*r.MeasuredS-1:
			doubts = append(doubts, fmt.Sprintf("the CPU accounting of %s covers %.1f s of a window of %.1f s", h.Title(), h.SpanS, r.MeasuredS))
		}
	}
	if !slices.Contains(members, 0) {
		doubts = append(doubts, "there is no CPU accounting for the client's host")
	}
	return doubts
}
