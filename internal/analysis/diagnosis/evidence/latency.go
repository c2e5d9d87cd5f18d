package evidence

import (
	"raftrig/internal/results"
	"raftrig/record"
)

// Latency is that of the writes that are diagnosed: in a run the client's, and in a watch those that
// the servers have timed. If a run has no writes, it is that of its reads.
type Latency struct {
	// P50 and Mean are those of the focus, and P99 and Max those of the window. A watch has no
	// percentiles, so its P50 is the median and its P99 the highest of the readings' means.
	P50, Mean, P99, Max float64
	// FewForP50 and FewForP99 mean that the summary withholds that percentile, so no text may state it.
	FewForP50, FewForP99 bool
	// LongestGap is the longest time in which requests were due and none was served. It began at LongestGapAt.
	LongestGap, LongestGapAt float64
	Seconds                  Seconds
	// MedianStages and TailStages are the times that the leader measured for the stages of the writes
	// near p50 and near p99, by the names in record.StageNames.
	MedianStages, TailStages map[string]float64
	// Types has the latency of each type of request.
	Types []RequestType
	// Reads has the latency of the reads by the node that served them, and that of all reads under 0.
	Reads map[int]Percentiles
	// MissedSLO names the bounds that were missed, and MissedBound is the lowest latency among them.
	MissedSLO   string
	MissedBound float64

	// duration is that of the window, and interval that of one of Seconds.
	duration, interval float64
}

// Percentiles has 0 for a percentile that is unknown.
type Percentiles struct{ P50, P99 float64 }

// percentilesOf leaves out a percentile that is only a lower bound.
func percentilesOf(d record.Distribution) Percentiles {
	at := func(rank float64) float64 {
		if p, ok := d.Figure(rank); ok && !p.AtLeast {
			return p.US / 1e6
		}
		return 0
	}
	return Percentiles{at(50), at(99)}
}

// RequestType is the latency of one type of request. It has either a name, or the size of its writes in bytes.
type RequestType struct {
	Name      string
	WriteSize float64
	BySize    bool
	Percentiles
}

func (l Latency) longestGap() Period { return Period{l.LongestGapAt, l.LongestGapAt + l.LongestGap} }

// SlowestAround is the highest latency of the requests that something within a period can have
// delayed. Those may have ended up to an interval after it.
func (l Latency) SlowestAround(p Period) (slowest float64) {
	if p.To+l.interval > l.duration { // they may have ended after the last second
		return max(l.Max, l.LongestGap)
	}
	if p.Overlaps(l.longestGap()) {
		slowest = l.LongestGap
	}
	for _, s := range l.Seconds {
		if s.At+l.interval <= p.From || s.At > p.To+l.interval {
			continue
		}
		slowest = max(slowest, s.Max)
		if s.OK == 0 {
			slowest = max(slowest, l.LongestGap)
		}
	}
	return slowest
}

// Second describes the requests that ended in the second from At. In a watch it lasts one interval
// instead, OK is a rate, and P50 is the mean.
type Second struct {
	At                  float64
	OK, Failed          float64
	P50, Mean, P99, Max float64
	// Lag is the longest time by which the client sent a request late.
	Lag float64
	// SlowestNode received the slowest write of a watch.
	SlowestNode int
}

func p50Of(s Second) float64  { return s.P50 }
func meanOf(s Second) float64 { return s.Mean }
func p99Of(s Second) float64  { return s.P99 }
func maxOf(s Second) float64  { return s.Max }

// Seconds are in the order of time.
type Seconds []Second

// Overlapping keeps the seconds that overlap a period, given how long each lasts.
func (all Seconds) Overlapping(p Period, length float64) Seconds {
	return results.Where(all, func(s Second) bool { return p.Overlaps(Period{s.At, s.At + length}) })
}

// ServedIn keeps the seconds of a run that overlap a period, and in which requests were served.
func (all Seconds) ServedIn(p Period) Seconds { return all.served().Overlapping(p, 1) }

// TypicalP50 is the median of the seconds' p50s.
func (all Seconds) TypicalP50() float64 { return all.quantile(0.5, p50Of) }

// Max is the latency of the slowest request.
func (all Seconds) Max() float64 { return all.quantile(1, maxOf) }

func (all Seconds) served() Seconds {
	return results.Where(all, func(s Second) bool { return s.OK > 0 })
}

func (all Seconds) quantile(q float64, figure func(Second) float64) float64 {
	return results.Quantile(results.Map(all, figure), q)
}

// mean is that of all requests.
func (all Seconds) mean() float64 {
	var count, time float64
	for _, s := range all {
		count += s.OK
		time += s.OK * s.Mean
	}
	return ratio(time, count)
}
