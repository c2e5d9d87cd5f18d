package evidence

import (
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// Observations is what a record says was observed, before anything is derived from it.
type Observations struct {
	// Load is that of the whole window.
	Load Load

	setup   Setup
	client  Client
	latency Latency
	events  Events
	signals *Signals
	parts   Parts

	nodes, voters, unaddressed []int
	before, after              Term
	groupChanges               int

	hosts   []record.HostShare
	coldJIT string
	// synced is what the cluster's durability setting promises.
	synced bool
	// idleSyncs has each node's sync time from before the run, or from an older record's totals.
	idleSyncs map[int]float64

	// allRequests includes the reads, unlike latency.
	allRequests Percentiles
	// lighter is the usual latency of writes at the lighter loads of a sweep, or zero.
	lighter Percentiles
}

// Duration is the length of the window.
func (o Observations) Duration() float64 { return o.signals.duration }

// Against returns the observations of a run of a sweep, given the usual latency of all requests at
// its lighter loads. That includes the reads, so only its ratio to this run's carries over to the writes.
func (o Observations) Against(lighter Percentiles) Observations {
	o.lighter = Percentiles{
		P50: o.latency.P50 * ratio(lighter.P50, o.allRequests.P50),
		P99: o.latency.P99 * ratio(lighter.P99, o.allRequests.P99),
	}
	return o
}

// Cropped returns the observations of a part of a run's window, as if that had been the whole run.
// They lack the figures that exist only for the whole run, such as the SLO.
func (o Observations) Cropped(p Period) Observations {
	for _, t := range findElections(o).Terms {
		if t.SeenAt <= p.From {
			o.before = Term{0, t.Leader, t.Number}
		}
		if t.SeenAt <= p.To {
			o.after = Term{p.Length(), t.Leader, t.Number}
		}
	}
	o.signals, o.parts, o.events = o.signals.cropped(p), Parts{}, Events{}
	o.latency = o.latency.cropped(p)
	o.Load = o.Load.during(o.latency.Seconds, p.Length())
	o.client = Client{duration: p.Length()}
	return o
}

func (s *Signals) cropped(p Period) *Signals {
	c := *s
	c.duration, c.began, c.series = p.Length(), s.began+p.From, map[key]Series{}
	for k, series := range s.series {
		// A signal with only its two ends has either never changed, or is a total that includes the rest of the window.
		if series.Len() > 2 {
			inside := series.Within(p)
			c.series[k] = Series{results.Map(inside.at, func(at float64) float64 { return at - p.From }), inside.values}
		} else if series.Increase() == 0 && signals.KeepsOnlyEnds(k.name) {
			c.series[k] = Series{[]float64{0, c.duration}, []float64{series.Last(), series.Last()}}
		}
	}
	return &c
}

// p99Quantile picks the second whose p99 stands for that of a cropped window. Empirical.
const p99Quantile = 0.75

// cropped estimates the percentiles from those of the seconds, so no text may state them as percentiles.
func (l Latency) cropped(p Period) Latency {
	c := Latency{FewForP50: true, FewForP99: true, duration: p.Length(), interval: l.interval}
	if gap := min(p.To, l.longestGap().To) - l.LongestGapAt; gap > 0 && l.LongestGapAt >= p.From {
		c.LongestGap, c.LongestGapAt = gap, l.LongestGapAt-p.From
	}
	for _, s := range l.Seconds {
		if s.At >= p.From && s.At < p.To {
			s.At -= p.From
			c.Seconds = append(c.Seconds, s)
		}
	}
	c.P50, c.Mean, c.P99, c.Max = c.Seconds.TypicalP50(), c.Seconds.mean(), c.Seconds.quantile(p99Quantile, p99Of), c.Seconds.Max()
	return c
}

// during returns the same kind of load, with the rates of some seconds that last so long together.
func (l Load) during(seconds Seconds, duration float64) Load {
	l.Watch, l.Outpaced, l.Capped, l.Rate, l.Offered = false, false, 0, 0, 0
	for _, s := range seconds {
		l.Rate += s.OK / duration
		l.Offered += (s.OK + s.Failed) / duration
	}
	l.Unserved = ratio(l.Offered-l.Rate, l.Offered)
	return l
}
